// The child writes into a file in memory, so that it never waits for a reader.
#include "gateway/program/supervisor/program_check.hpp"

#include "gateway/program/supervisor/fleet.hpp"
#include "gateway/server/environment.hpp"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sstream>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace gossamer::supervisor {
namespace {

std::string file_of_program(const std::string& program) {
  if (program.contains('/')) return program;
  std::istringstream folders(detail::environment_value("PATH").value_or("/bin:/usr/bin"));
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::string file = std::filesystem::path(folder) / program;
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return program;
}

/// Returns true if the file is a program for glibc's loader, which can list its libraries in place
/// of running it.
bool has_glibc_loader(const std::string& file) {
  std::string head(4096, '\0');
  std::ifstream(file, std::ios::binary).read(head.data(), std::ssize(head));
  return head.starts_with("\177ELF") && head.contains("/ld-linux");
}

[[noreturn]] void run_check(std::vector<std::string> command, std::vector<std::string> environment,
                            bool is_gossamer) {
  const std::string file = file_of_program(command.front());
  if (is_gossamer) {
    (void)::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO);
    command.emplace_back("--print-config");
    environment.push_back(std::string(check_variable) + "=1");
  } else {
    environment.insert(environment.end(),
                       {"LD_TRACE_LOADED_OBJECTS=1", "LD_BIND_NOW=1", "LD_WARN=1"});
  }
  if (is_gossamer || has_glibc_loader(file)) {
    (void)::execve(file.c_str(), pointers_to(command).data(), pointers_to(environment).data());
  } else if (::access(file.c_str(), X_OK) == 0) {
    std::_Exit(0);
  }
  std::fprintf(stderr, "%s: %s\n", file.c_str(), std::strerror(errno));
  std::_Exit(exit_status::cannot_run);
}

}  // namespace

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (auto& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

program_check::program_check(std::vector<std::string> command, std::vector<std::string> environment,
                             bool is_gossamer, duration timeout)
    : is_gossamer_(is_gossamer), output_(::memfd_create("check", MFD_CLOEXEC)) {
  std::fflush(nullptr);
  if (!output_ || (pid_ = ::fork()) < 0)
    throw std::system_error(errno, std::system_category(), "cannot check the program");
  if (pid_ != 0) return;
  (void)::dup2(output_.get(), STDOUT_FILENO);
  (void)::dup2(output_.get(), STDERR_FILENO);
  (void)std::signal(SIGALRM, SIG_DFL);
  ::alarm(static_cast<unsigned>(std::chrono::ceil<seconds>(timeout).count()));
  run_check(std::move(command), std::move(environment), is_gossamer);
}

std::optional<std::string> program_check::problem(int wait_status) const {
  constexpr std::size_t output_bytes_max = 16U << 10U;
  std::string output(output_bytes_max, '\0');
  output.resize(static_cast<std::size_t>(
      std::max<ssize_t>(0, ::pread(output_.get(), output.data(), output.size(), 0))));
  const bool has_failed = !WIFEXITED(wait_status) || WEXITSTATUS(wait_status) != 0;
  std::string reasons;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    // The loader exits with 0 even if something is missing.
    const bool is_missing =
        !is_gossamer_ && (line.contains("not found") || line.contains("undefined symbol"));
    if (!is_missing && !has_failed) continue;
    if (reasons.size() < 500)
      reasons += (reasons.empty() ? "" : "; ") + line.substr(line.starts_with('\t') ? 1 : 0);
  }
  if (!reasons.empty()) return reasons;
  if (!has_failed) return std::nullopt;
  if (WIFSIGNALED(wait_status) && WTERMSIG(wait_status) == SIGALRM)
    return "its check has not ended in time";
  return fmt::format("its check has ended with {}",
                     text(exit_status{WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 0,
                                      WIFSIGNALED(wait_status) ? WTERMSIG(wait_status) : 0}));
}

}  // namespace gossamer::supervisor
