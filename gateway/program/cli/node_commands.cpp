// Turns commands such as `gossamer members` and `gossamer keyring` into HTTP requests for a running
// node's Unix control socket, and prints the answers.
#include "gateway/program/cli/node_commands.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/rebalance_command.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/small_file.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <iostream>
#include <iterator>
#include <string_view>
#include <thread>
#include <vector>

namespace gossamer::cli {
namespace {

int print(const node_request& request) {
  return print(request, ask(request));
}

int rebalance(node_request request, const rebalance_options& options) {
  request.method = "POST";
  request.target = "/rebalance";
  return run_rebalance(options, [&](const std::string& body) -> std::optional<std::string> {
    request.body = body;
    auto answer = ask(request);
    if (answer && answer->status == 200) return answer->body;
    (void)print(request, answer);
    return std::nullopt;
  });
}

/// Clears the screen and prints the node's answer each second, until the node has ended.
int watch(const node_request& request) {
  constexpr const char* clear_screen = "\x1b[H\x1b[2J";
  for (;;) {
    fmt::print("{}", clear_screen);
    if (const int exit_code = print(request)) return exit_code;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

std::optional<std::string> secret_from(const std::string& file) {
  const result<std::string> text = file.empty()
                                       ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                       : read_whole_file(file);
  if (!text) return std::nullopt;
  return detail::secret_in_file(*text, file).value();
}

int change_keys(node_request request, const std::string& action, const std::string& file) {
  request.target = "/keys";
  if (action.empty()) return print(request);
  const auto secret = secret_from(file);
  if (!secret) {
    fmt::print(stderr, "gossamer: {}: cannot be read\n", file);
    return 1;
  }
  request.method = "POST";
  request.target += "/" + action;
  request.body = *secret;
  return print(request);
}

}  // namespace

std::optional<node_answer> ask_node(const std::string& name, const std::string& folder,
                                    const std::string& target) {
  node_request request;
  request.node = name;
  request.folder = folder;
  request.target = target;
  return ask(request);
}

namespace {

/// The parsers of the commands, and the variables that receive their arguments.
struct command_set {
  command_set();
  [[nodiscard]] bool contains(std::string_view name) const;
  [[nodiscard]] int run();

  CLI::App app{"Asks a running node of this machine.", "gossamer"};

 private:
  CLI::App* add(const std::string& name, const std::string& help);
  int explain();
  int declare_ended();

  node_request request_;
  bool prints_json_ = false;
  bool is_watching_ = false;
  std::string action_;
  std::string file_;
  std::string nsp_ = "/";
  std::vector<std::string> rooms_;
  std::vector<std::string> except_;
  std::string sid_;
  std::vector<std::string> hosts_;
  bool is_confirmed_ = false;
  rebalance_options rebalancing_;
  CLI::App* rebalance_ = nullptr;
  CLI::App* leave_ = nullptr;
  CLI::App* ended_ = nullptr;
  CLI::App* keyring_ = nullptr;
  CLI::App* explain_ = nullptr;
};

CLI::App* command_set::add(const std::string& name, const std::string& help) {
  auto* command = app.add_subcommand(name, help);
  command->add_option("--node", request_.node, "the node's name; otherwise the first that answers");
  command->add_option("--dir", request_.folder, "the option cluster_control_dir of the node");
  return command;
}

command_set::command_set() {
  app.require_subcommand(1);
  auto* members = add("members", "who is in the cluster");
  members->add_flag("--watch", is_watching_, "print again each second");
  explain_ = add("explain", "which nodes get a broadcast, or whose a session is");
  for (auto* command :
       {members, add("counts", "how many sockets there are, by namespace"),
        add("rooms", "the largest rooms of the node"),
        add("actors", "the singletons, pools and entity types of all nodes"), explain_}) {
    command->add_flag("--json", prints_json_, "for programs");
  }
  explain_->require_subcommand(1);
  auto* emit = explain_->add_subcommand("emit", "which nodes get a broadcast, and why");
  emit->add_option("--nsp", nsp_, "the namespace (/)");
  emit->add_option("--to", rooms_, "a room; may be given again. Without it: the whole namespace");
  emit->add_option("--except", except_, "a room that is left out");
  explain_->add_subcommand("sid", "whose session that is")->add_option("sid", sid_)->required();
  // --json and --node may come last.
  for (auto* command : explain_->get_subcommands({})) command->fallthrough();
  rebalance_ = add("rebalance", "move clients from full nodes to emptier ones, in the cluster");
  rebalance_->add_option("--rate", rebalancing_.rate, "clients a second (100)")
      ->check(CLI::Range(1, 1'000'000));
  rebalance_
      ->add_option("--tolerance", rebalancing_.tolerance_percent,
                   "percent by which a node may differ from the mean (10)")
      ->check(CLI::Range(1, 100));
  leave_ = add("leave", "end the node; the others are told");
  ended_ = add("ended", "declare that missing hosts are off for good, so that this side goes on");
  ended_->add_option("hosts", hosts_, "the names that `gossamer members` lists as missing")
      ->required();
  ended_->add_flag("--yes", is_confirmed_, "do it; otherwise the command only says what it risks");
  keyring_ = add("keyring", "the node's keys; without an action: their names");
  keyring_->add_option("action", action_, "install, use or remove")
      ->check(CLI::IsMember({"install", "use", "remove"}));
  keyring_->add_option("--file", file_, "a file with the secret; otherwise stdin");
}

bool command_set::contains(std::string_view name) const {
  const auto commands = app.get_subcommands([](const CLI::App*) { return true; });
  return std::any_of(commands.begin(), commands.end(),
                     [&](const auto* command) { return command->get_name() == name; });
}

int command_set::explain() {
  if (explain_->got_subcommand("sid")) {
    request_.target = "/explain/sid/" + sid_;
    return print(request_);
  }
  std::string nsp;
  append_json_string(nsp, nsp_);
  request_.method = "POST";
  request_.target = prints_json_ ? "/explain/emit?json=1" : "/explain/emit";
  request_.body =
      fmt::format(R"({{"nsp":{},"to":{},"except":{}}})", nsp, to_json(rooms_), to_json(except_));
  return print(request_);
}

int command_set::declare_ended() {
  request_.method = "POST";
  request_.target = is_confirmed_ ? "/ended?yes=1" : "/ended";
  request_.body = to_json(hosts_);
  request_.is_repeatable = false;
  return print(request_);
}

int command_set::run() {
  if (keyring_->parsed()) return change_keys(request_, action_, file_);
  if (explain_->parsed()) return explain();
  if (rebalance_->parsed()) return rebalance(request_, rebalancing_);
  if (leave_->parsed()) {
    request_.method = "POST";
    request_.target = "/leave";
    return print(request_);
  }
  request_.is_for_current_folder = true;
  if (ended_->parsed()) return declare_ended();
  request_.allows_single = app.got_subcommand("actors");
  request_.target =
      "/" + app.get_subcommands().front()->get_name() + (prints_json_ ? "?json=1" : "");
  return is_watching_ ? watch(request_) : print(request_);
}

}  // namespace

std::optional<int> run_node_command(int argc, char** argv) {
  command_set commands;
  if (argc < 2 || !commands.contains(argv[1])) return std::nullopt;
  // A session id may begin with `-`, and would be read as a flag. So such an id moves behind `--`.
  std::vector<std::string> arguments(argv + 1, argv + argc);
  std::stable_partition(arguments.begin(), arguments.end(), [](const std::string& argument) {
    return !argument.starts_with('-') || !short_id::looks_like(argument);
  });
  const bool has_such_id =
      arguments.back().starts_with('-') && short_id::looks_like(arguments.back());
  if (has_such_id) arguments.insert(arguments.end() - 1, "--");
  std::reverse(arguments.begin(), arguments.end());  // CLI11 wants the last argument first.
  ignore_leading_zeros(commands.app);
  try {
    commands.app.parse(std::move(arguments));
  } catch (const CLI::ParseError& error) {
    return refuse(commands.app, error);
  }
  return commands.run();
}

}  // namespace gossamer::cli
