#include "gateway/program/cli/node_commands.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/rebalance_command.hpp"
#include "gossamer/ids.hpp"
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

int print(const node_request& what) {
  return print(what, ask(what));
}

int rebalance(node_request what, const rebalance_options& how) {
  what.method = "POST";
  what.target = "/rebalance";
  return run_rebalance(how, [&](const std::string& body) -> std::optional<std::string> {
    what.body = body;
    auto answer = ask(what);
    if (answer && answer->status == 200) return answer->body;
    (void)print(what, answer);
    return std::nullopt;
  });
}

/// Prints again each second, over the text before, until the node has ended.
int watch(const node_request& what) {
  constexpr const char* clear_screen = "\x1b[H\x1b[2J";
  for (;;) {
    fmt::print("{}", clear_screen);
    if (const int failed = print(what)) return failed;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

std::optional<std::string> secret_from(const std::string& file) {
  const result<std::string> text = file.empty()
                                       ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                       : read_whole_file(file);
  if (!text) return std::nullopt;
  return detail::secret_in_file(*text).value;
}

int change_keys(node_request what, const std::string& action, const std::string& file) {
  what.target = "/keys";
  if (action.empty()) return print(what);
  const auto secret = secret_from(file);
  if (!secret) {
    fmt::print(stderr, "gossamer: {}: cannot be read\n", file);
    return 1;
  }
  what.method = "POST";
  what.target += "/" + action;
  what.body = *secret;
  return print(what);
}

}  // namespace

std::optional<node_answer> ask_node(const std::string& name, const std::string& folder,
                                    const std::string& target) {
  node_request what;
  what.node = name;
  what.folder = folder;
  what.target = target;
  return ask(what);
}

namespace {

/// The commands and what their arguments are read into.
struct command_set {
  command_set();
  [[nodiscard]] bool contains(std::string_view name) const;
  [[nodiscard]] int run();

  CLI::App app{"Asks a running node of this machine.", "gossamer"};

 private:
  CLI::App* add(const std::string& name, const std::string& help);
  int explain();

  node_request what_;
  bool json_ = false;
  bool live_ = false;
  std::string action_;
  std::string file_;
  std::string nsp_ = "/";
  std::vector<std::string> to_;
  std::vector<std::string> except_;
  std::string sid_;
  rebalance_options rebalancing_;
  CLI::App* rebalance_ = nullptr;
  CLI::App* leave_ = nullptr;
  CLI::App* keyring_ = nullptr;
  CLI::App* explain_ = nullptr;
};

CLI::App* command_set::add(const std::string& name, const std::string& help) {
  auto* made = app.add_subcommand(name, help);
  made->add_option("--node", what_.node, "the node's name; otherwise the first that answers");
  made->add_option("--dir", what_.folder, "the option cluster_control_dir of the node");
  return made;
}

command_set::command_set() {
  app.require_subcommand(1);
  auto* members = add("members", "who is in the cluster");
  members->add_flag("--watch", live_, "print again each second");
  explain_ = add("explain", "which nodes get a broadcast, or whose a session is");
  for (auto* each : {members, add("counts", "how many sockets there are, by namespace"),
                     add("rooms", "the largest rooms of the node"), explain_}) {
    each->add_flag("--json", json_, "for programs");
  }
  explain_->require_subcommand(1);
  auto* emit = explain_->add_subcommand("emit", "which nodes get a broadcast, and why");
  emit->add_option("--nsp", nsp_, "the namespace (/)");
  emit->add_option("--to", to_, "a room; may be given again. Without it: the whole namespace");
  emit->add_option("--except", except_, "a room that is left out");
  explain_->add_subcommand("sid", "whose session that is")->add_option("sid", sid_)->required();
  // --json and --node may come last.
  for (auto* each : explain_->get_subcommands({})) each->fallthrough();
  rebalance_ = add("rebalance", "move clients from full nodes to emptier ones, in the cluster");
  rebalance_->add_option("--rate", rebalancing_.rate, "clients a second (100)")
      ->check(CLI::Range(1, 1'000'000));
  rebalance_
      ->add_option("--tolerance", rebalancing_.tolerance_percent,
                   "percent by which a node may differ from the mean (10)")
      ->check(CLI::Range(1, 100));
  leave_ = add("leave", "end the node; the others are told");
  keyring_ = add("keyring", "the node's keys; without an action: their names");
  keyring_->add_option("action", action_, "install, use or remove")
      ->check(CLI::IsMember({"install", "use", "remove"}));
  keyring_->add_option("--file", file_, "a file with the secret; otherwise stdin");
}

bool command_set::contains(std::string_view name) const {
  const auto all = app.get_subcommands([](const CLI::App*) { return true; });
  return std::any_of(all.begin(), all.end(),
                     [&](const auto* each) { return each->get_name() == name; });
}

int command_set::explain() {
  if (explain_->got_subcommand("sid")) {
    what_.target = "/explain/sid/" + sid_;
    return print(what_);
  }
  const auto list = [](const std::vector<std::string>& texts) {
    std::string out;
    for (const auto& one : texts) {
      out += out.empty() ? "" : ",";
      append_json_string(out, one);
    }
    return "[" + out + "]";
  };
  std::string nsp;
  append_json_string(nsp, nsp_);
  what_.method = "POST";
  what_.target = json_ ? "/explain/emit?json=1" : "/explain/emit";
  what_.body = fmt::format(R"({{"nsp":{},"to":{},"except":{}}})", nsp, list(to_), list(except_));
  return print(what_);
}

int command_set::run() {
  if (keyring_->parsed()) return change_keys(what_, action_, file_);
  if (explain_->parsed()) return explain();
  if (rebalance_->parsed()) return rebalance(what_, rebalancing_);
  if (leave_->parsed()) {
    what_.method = "POST";
    what_.target = "/leave";
    return print(what_);
  }
  what_.target = "/" + app.get_subcommands().front()->get_name() + (json_ ? "?json=1" : "");
  return live_ ? watch(what_) : print(what_);
}

}  // namespace

std::optional<int> run_node_command(int argc, char** argv) {
  command_set commands;
  if (argc < 2 || !commands.contains(argv[1])) return std::nullopt;
  // An id may begin with `-`, which would make it a flag.
  std::vector<std::string> arguments(argv + 1, argv + argc);
  std::stable_partition(arguments.begin(), arguments.end(), [](const std::string& one) {
    return !one.starts_with('-') || !short_id::looks_like(one);
  });
  const bool has_such_id =
      arguments.back().starts_with('-') && short_id::looks_like(arguments.back());
  if (has_such_id) arguments.insert(arguments.end() - 1, "--");
  std::reverse(arguments.begin(), arguments.end());  // as CLI11 wants them
  ignore_leading_zeros(commands.app);
  try {
    commands.app.parse(std::move(arguments));
  } catch (const CLI::ParseError& wrong) {
    return refuse(commands.app, wrong);
  }
  return commands.run();
}

}  // namespace gossamer::cli
