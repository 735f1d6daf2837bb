// Runs the load test or capacity search of `gossamer bench`, prints its progress and results, and
// chooses the exit code.
#include "gateway/program/cli/bench_command.hpp"

#include "gateway/program/bench/report.hpp"
#include "gateway/program/bench/test_run.hpp"
#include "gateway/program/cli/bench_options.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/stop_signals.hpp"
#include "runtime/base/small_file.hpp"

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <stdexcept>
#include <unistd.h>

namespace gossamer::cli {
namespace {

constexpr int test_failed = 1;
constexpr int test_interrupted = 130;

/// Prints progress to stderr. On a terminal, the next line replaces a line unless that `stays`.
class progress_display {
 public:
  explicit progress_display(bool is_quiet) : is_quiet_(is_quiet) {}
  progress_display(const progress_display&) = delete;
  progress_display& operator=(const progress_display&) = delete;
  ~progress_display() { print("", /*stays=*/false); }

  void print(const std::string& line, bool stays) const {
    if (is_quiet_) return;
    const bool ends_line = !line.empty() && (stays || !is_terminal_);
    const auto text = (is_terminal_ ? "\r\x1b[K" : "") + line + (ends_line ? "\n" : "");
    (void)std::fputs(text.c_str(), stderr);
  }
  [[nodiscard]] bool is_terminal() const { return is_terminal_; }

 private:
  const bool is_quiet_;
  const bool is_terminal_ = ::isatty(STDERR_FILENO) != 0;
};

std::invalid_argument cannot_write(const std::string& file, error_code error = last_error()) {
  return std::invalid_argument(fmt::format("{}: cannot be written: {}", file, error.message()));
}

/// A symbolic link, a pipe or a device must not be replaced, so it is written in place. So is a
/// file in a folder that takes no new ones.
void write_report(const std::string& file, const std::string& page) {
  std::error_code ignored;
  const auto status = std::filesystem::symlink_status(file, ignored);
  if (!exists(status) || is_regular_file(status)) {
    const error_code error = write_file(file, page).error();
    if (!error) return;
    if (error != boost::system::errc::permission_denied) throw cannot_write(file, error);
  }
  if (!(std::ofstream(file) << page).flush()) throw cannot_write(file);
}

/// Throws if the report cannot be written. This is checked before the test, so that the test's
/// result is not lost. An earlier report stays as it is.
void check_writable(const std::string& file) {
  std::error_code ignored;
  const bool existed = std::filesystem::exists(file, ignored);
  if (!std::ofstream(file, std::ios::app)) throw cannot_write(file);
  if (!existed) std::filesystem::remove(file, ignored);
}

template <class Outcome>
int print_results(const bench_options& options, const Outcome& results, bool has_passed) {
  fmt::print("{}", options.prints_json ? to_json(results) + "\n" : bench::text_report(results));
  if (!options.report_file.empty()) write_report(options.report_file, bench::html_report(results));
  if (results.interrupted) return test_interrupted;
  return has_passed ? 0 : test_failed;
}

bench::outcome run_with_progress(const bench_options& options, const bench::settings& config,
                                 const stop_signals& signals) {
  const progress_display display(options.is_quiet);
  const bool shows_samples = !options.capacity || display.is_terminal();
  const auto show = [&display, shows_samples](const bench::sample& sample) {
    if (shows_samples) display.print(bench::progress_line(sample), /*stays=*/false);
  };
  auto results = bench::run_test(config, {show, [&signals] { return signals.requested(); }});
  if (options.capacity) {
    display.print(fmt::format("{} clients, {} a second: {}", config.clients,
                              bench::number_text(results.per_second), bench::verdict_of(results)),
                  /*stays=*/true);
  }
  return results;
}

}  // namespace

std::optional<int> run_bench_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "bench") return std::nullopt;
  const auto arguments = read_bench_options(argc - 1, argv + 1);
  if (const int* const code = std::get_if<int>(&arguments)) return *code;
  const auto& options = std::get<bench_options>(arguments);
  if (!options.report_file.empty()) check_writable(options.report_file);
  const stop_signals signals;
  (void)std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL.
  const auto run = [&options, &signals](const bench::settings& config) {
    return run_with_progress(options, config, signals);
  };
  if (options.capacity) {
    const auto results = bench::find_capacity(options.test, *options.capacity, run);
    return print_results(options, results, results.ceiling != 0);
  }
  const auto results = run(options.test);
  return print_results(options, results, results.failures.empty());
}

}  // namespace gossamer::cli
