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
#include <vector>

namespace gossamer::cli {
namespace {

/// The options that the server has too, from the same variables.
struct redis_settings {
  std::string url = "redis://127.0.0.1:6379";
  std::string key = "socket.io";
  redis_emitter_options how;
  bool is_given = false;

  void add_to(CLI::App& app) {
    const auto add = [this, &app](std::string_view name, std::string& to, std::string_view help) {
      const auto set = detail::environment_value(variable_of(name)).value_or("");
      app.add_option(
             config::flag_of(name), to,
             fmt::format("{} ({}{}{})", help, variable_of(name), to.empty() ? "" : ", or ", to))
          ->each([this](const std::string&) { is_given = true; });
      is_given |= !stripped(set).empty();
      if (!stripped(set).empty()) to = stripped(set);
    };
    add("redis", url, "where Redis is");
    add("redis_key", key, "the option of that name of the servers");
    add("redis_ca_file", how.ca_file, "authorities that rediss:// trusts");
    add("redis_parser", how.parser, "json for Node servers whose adapter has that parser");
  }
};

int report(const redis_emitter& io, const result<std::size_t>& heard, const std::string& key) {
  if (heard && *heard != 0) {
    fmt::print("{} heard it\n",
               *heard == 1 ? "1 server has" : fmt::format("{} servers have", *heard));
    return 0;
  }
  const auto cause = io.last_failure();
  fmt::print(stderr, "gossamer: Redis: {}\n",
             heard           ? fmt::format("no server with the key {} listens there", key)
             : cause.empty() ? heard.error().message()
                             : cause);
  return 1;
}

// Earlier releases know only Redis, so without any option its default address comes first.
int send_event(const control::emit_request& what, std::size_t value_count,
               const redis_settings& where, node_request to_node, bool names_node) {
  to_node.body = to_json(what);
  if (names_node) return print(to_node, ask(to_node));
  auto io = redis_emitter(where.url, where.key, where.how).of(what.nsp);
  if (const auto ignored = redis::read_url(where.url)->ignored; !ignored.empty())
    fmt::print(stderr, "gossamer: these parameters of the URL have no effect: {}\n",
               fmt::join(ignored, ", "));
  for (const auto& one : what.to) io = io.to(one);
  for (const auto& one : what.except) io = io.except(one);
  const auto items = std::string_view(what.values).substr(1, what.values.size() - 2);
  const auto heard = io.emit_args(what.event, args(items, value_count));
  if (where.is_given || (heard && *heard != 0)) return report(io, heard, where.key);
  const auto answer = ask(to_node);
  if (!answer) (void)report(io, heard, where.key);
  return print(to_node, answer);
}

}  // namespace

std::optional<int> run_emit_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "emit") return std::nullopt;
  CLI::App app("Sends an event to clients, through a node of this machine or through Redis.",
               "gossamer emit");
  redis_settings where;
  node_request to_node{.node = "",
                       .method = "POST",
                       .target = "/emit",
                       .allows_single = true,
                       .is_repeatable = false};
  control::emit_request what;
  app.add_option("--nsp", what.nsp, "the namespace (/)");
  app.add_option("--to", what.to, "a room, or the id of a socket; may be given again")
      ->allow_extra_args(false);
  app.add_option("--except", what.except, "a room that is left out")->allow_extra_args(false);
  app.add_option("event", what.event, "its name")->required();
  app.add_option("values", what.values, "a JSON array with its values, e.g. '[\"hello\", 1]'");
  where.add_to(app);
  app.add_option("--node", to_node.node, "the node's name; otherwise the first that answers")
      ->excludes("--redis");
  app.add_option("--dir", to_node.folder, "the option cluster_control_dir of the node")
      ->excludes("--redis");
  try {
    app.parse(argc - 1, argv + 1);
    boost::json::error_code failed;
    const auto read = boost::json::parse(what.values, failed);
    if (failed || !read.is_array()) {
      fmt::print(stderr, "gossamer: {}: must be a JSON array, as '[\"hello\", 1]'\n", what.values);
      return 2;
    }
    what.values = boost::json::serialize(read);
    return send_event(what, read.as_array().size(), where, to_node,
                      app.count("--node") + app.count("--dir") != 0);
  } catch (const CLI::ParseError& wrong) {
    return refuse(app, wrong);
  } catch (const std::invalid_argument& wrong) {
    fmt::print(stderr, "gossamer: {}\n", wrong.what());
    return 2;
  }
}

}  // namespace gossamer::cli
