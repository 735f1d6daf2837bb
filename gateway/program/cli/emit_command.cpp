// `gossamer emit` sends one event from the shell, through the Redis adapter's channel or through
// the Unix control socket of a node on this machine.
#include "gateway/program/cli/emit_command.hpp"

#include "gateway/control/inventory.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/control_client.hpp"
#include "gateway/program/config/config.hpp"
#include "gateway/server/environment.hpp"
#include "gossamer/args.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/redis_emitter.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/redis/url.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace gossamer::cli {
namespace {

/// The options for Redis. The server has the same options, and reads the same variables.
struct redis_settings {
  std::string url = "redis://127.0.0.1:6379";
  std::string key = "socket.io";
  redis_emitter_options options;
  bool is_given = false;  // True after any of these flags, or with a URL in the environment.

  void add_to(CLI::App& app) {
    const auto add = [this, &app](std::string_view name, std::string& target,
                                  std::string_view help) {
      const auto variable = detail::environment_value(variable_of(name)).value_or("");
      const bool has_default = name != "redis" && !target.empty();
      app.add_option(
             config::flag_of(name), target,
             fmt::format("{} ({}{})", help, variable_of(name), has_default ? ", or " + target : ""))
          ->each([this](const std::string&) { is_given = true; });
      is_given |= name == "redis" && !stripped(variable).empty();
      if (!stripped(variable).empty()) target = stripped(variable);
    };
    add("redis", url, "send through the Redis server at this URL");
    add("redis_key", key, "the option of that name of the servers");
    add("redis_ca_file", options.ca_file, "authorities that rediss:// trusts");
    add("redis_parser", options.parser, "json for Node.js servers whose adapter has that parser");
  }
};

int report(const redis_emitter& emitter, const result<std::size_t>& server_count,
           const std::string& key) {
  if (server_count && *server_count != 0) {
    fmt::print("{} heard it\n",
               *server_count == 1 ? "1 server has" : fmt::format("{} servers have", *server_count));
    return 0;
  }
  const auto cause = emitter.last_failure();
  fmt::print(stderr, "gossamer: Redis: {}\n",
             server_count    ? fmt::format("no server with the key {} listens there", key)
             : cause.empty() ? server_count.error().message()
                             : cause);
  return 1;
}

int send_through_redis(const control::emit_request& event, std::size_t value_count,
                       const redis_settings& settings) {
  auto emitter = redis_emitter(settings.url, settings.key, settings.options).of(event.nsp);
  if (const auto ignored = redis::read_url(settings.url)->ignored; !ignored.empty())
    fmt::print(stderr, "gossamer: these parameters of the URL have no effect: {}\n",
               fmt::join(ignored, ", "));
  for (const auto& room : event.to) emitter = emitter.to(room);
  for (const auto& room : event.except) emitter = emitter.except(room);
  const auto items = std::string_view(event.values).substr(1, event.values.size() - 2);
  const auto server_count = emitter.emit_args(event.event, args(items, value_count));
  return report(emitter, server_count, settings.key);
}

}  // namespace

std::optional<int> run_emit_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "emit") return std::nullopt;
  CLI::App app("Sends an event to clients, through a node of this machine or through Redis.",
               "gossamer emit");
  redis_settings settings;
  node_request request{.node = "",
                       .method = "POST",
                       .target = "/emit",
                       .allows_single = true,
                       .needs_one_application = true,
                       .is_for_current_folder = true,
                       .is_repeatable = false};
  control::emit_request event;
  app.add_option("--nsp", event.nsp, "the namespace (/)");
  app.add_option("--to", event.to, "a room, or the id of a socket; may be given again")
      ->allow_extra_args(false);
  app.add_option("--except", event.except, "a room that is left out")->allow_extra_args(false);
  app.add_option("event", event.event, "its name")->required();
  app.add_option("values", event.values, "a JSON array with its values, e.g. '[\"hello\", 1]'");
  settings.add_to(app);
  app.add_option("--node", request.node,
                 "the node's name; otherwise a node of the current folder's application")
      ->excludes("--redis");
  app.add_option("--dir", request.folder, "the option cluster_control_dir of the node")
      ->excludes("--redis");
  try {
    app.parse(argc - 1, argv + 1);
    boost::system::error_code error;
    const auto values = boost::json::parse(event.values, error);
    if (error || !values.is_array()) {
      fmt::print(stderr, "gossamer: {}: must be a JSON array, as '[\"hello\", 1]'\n", event.values);
      return 2;
    }
    event.values = boost::json::serialize(values);
    const bool names_node = app.count("--node") + app.count("--dir") != 0;
    if (settings.is_given && !names_node)
      return send_through_redis(event, values.as_array().size(), settings);
    request.body = to_json(event);
    request.needs_current_folder = !names_node && ::access("package.json", F_OK) == 0;
    return print(request, ask(request));
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  } catch (const std::invalid_argument& error) {
    fmt::print(stderr, "gossamer: {}\n", error.what());
    return 2;
  }
}

}  // namespace gossamer::cli
