// `gossamer trace` polls one node of this machine for what has happened to a user, a room, a
// socket or a key in the whole cluster, and prints one line for each occurrence.
#include "gateway/program/cli/trace_command.hpp"

#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/control_client.hpp"
#include "gateway/trace/trace_filter.hpp"
#include "gossamer/json_codec.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/time.hpp"

#include <boost/json/parse.hpp>

#include <map>
#include <sstream>
#include <thread>

namespace gossamer::cli {
namespace {

std::string shown_value(const boost::json::value& value) {
  if (const auto* const text = value.if_string()) return log_field(*text);
  if (!value.is_array()) return log_field(to_json(value));
  std::string list;
  for (const auto& element : value.get_array())
    list += (list.empty() ? "" : ",") + shown_value(element);
  return list;
}

std::string shown_line(std::uint64_t time_us, const boost::json::object& fields) {
  const std::uint64_t ms = time_us / 1000;
  std::string text = fmt::format("{:02}:{:02}:{:02}.{:03}", ms / 3'600'000 % 24, ms / 60'000 % 60,
                                 ms / 1000 % 60, ms % 1000);
  for (const auto& [name, value] : fields) {
    if (name != "time_us")
      text += fmt::format(" {}{}", name == "node" || name == "kind" ? "" : log_field(name) + "=",
                          shown_value(value));
  }
  return text;
}

/// Prints the lines of a trace in the order of their times. Each line waits for one more poll, so
/// that an earlier line of another node can come before it.
class line_printer {
 public:
  explicit line_printer(bool as_json) : as_json_(as_json) {}

  /// Takes the lines of a poll, and prints the lines that have waited. Returns false if stdout has
  /// been closed.
  bool print(const std::string& new_lines) {
    const std::uint64_t until = waiting_.empty() ? 0 : waiting_.rbegin()->first;
    std::istringstream input(new_lines);
    // The answer of a node that has just died may end within a line.
    for (std::string line; std::getline(input, line) && !input.eof();) {
      const auto fields = boost::json::parse(line, {}, {.max_depth = 1024}).as_object();
      const auto time_us = fields.at("time_us").to_number<std::uint64_t>();
      waiting_.emplace(time_us, as_json_ ? without_controls(line) : shown_line(time_us, fields));
    }
    for (; !waiting_.empty() && waiting_.begin()->first <= until; waiting_.erase(waiting_.begin()))
      (void)std::puts(waiting_.begin()->second.c_str());
    return std::fflush(stdout) == 0;
  }

 private:
  const bool as_json_;
  std::multimap<std::uint64_t, std::string> waiting_;
};

// In a rolling restart, the next node of this machine continues the trace. A `length` of 0 has no
// end. It counts from the first answer, for which a frozen node may have made the command wait.
int follow_trace(node_request request, bool as_json, milliseconds length) {
  constexpr milliseconds poll_interval{100};
  constexpr seconds patience{10};
  line_printer printer(as_json);
  time_point until = time_point::max();
  for (time_point gives_up_at{}; clock::now() < until; std::this_thread::sleep_for(poll_interval)) {
    const auto answer = ask(request);
    const bool is_good = answer && answer->status == 200;
    if (!printer.print(is_good ? answer->body : "")) return 1;
    if (is_good) {
      if (request.preferred.empty() && length.count() != 0) until = clock::now() + length;
      gives_up_at = clock::now() + patience;
      if (const auto before = std::exchange(request.preferred, answer->socket);
          !before.empty() && before != answer->socket)
        fmt::print(stderr,
                   "gossamer: another node continues the trace, so some lines may be missing\n");
    }
    if (clock::now() > gives_up_at) return print(request, answer);
  }
  return printer.print("") ? 0 : 1;
}

}  // namespace

std::optional<int> run_trace_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "trace") return std::nullopt;
  CLI::App app(
      "Shows what happens to a user, a room, a socket or a key, on all nodes. Times are UTC.",
      "gossamer trace");
  tracing::trace_filter filter;
  filter.id = std::to_string(kernel_random().next());
  node_request request{.node = "",
                       .method = "POST",
                       .target = "/trace",
                       .allows_single = true,
                       .is_for_current_folder = true,
                       .timeout_seconds = 1};
  bool as_json = false;
  int duration_ms = 0;
  app.add_option("--user", filter.user, "the id of a user");
  app.add_option("--room", filter.room, "the name of a room");
  app.add_option("--socket", filter.socket, "the id of a socket");
  app.add_option_function<std::string>(
      "--key", [&filter](const std::string& key) { filter.key = key; },
      "a key of a Node.js application's affinity");
  app.add_flag("--payloads", filter.shows_payloads, "show the first KiB of each event's arguments");
  app.add_flag("--json", as_json, "one JSON object on each line");
  app.add_option("--duration", duration_ms, "end after this time, as 30s; otherwise at Ctrl-C")
      ->transform(in_milliseconds(/*needs_unit=*/true))
      ->check(CLI::Range(1, INT_MAX));
  app.add_option(
      "--node", request.node,
      "the node to ask; otherwise one of this folder's application, or the first that answers");
  app.add_option("--dir", request.folder, "the option cluster_control_dir of the node");
  ignore_leading_zeros(app);
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  if (!filter.is_valid())
    throw std::invalid_argument("give --key, --user, --room or --socket, with 1 to 1024 bytes");
  request.body = to_json(filter);
  return follow_trace(request, as_json, milliseconds(duration_ms));
}

}  // namespace gossamer::cli
