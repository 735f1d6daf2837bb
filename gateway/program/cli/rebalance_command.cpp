// The loop of `gossamer rebalance`. Each second it counts the clients of all nodes, with a request
// that closes none, and then tells the fullest nodes to close some.
#include "gateway/program/cli/rebalance_command.hpp"

#include "gateway/program/cli/rebalance_plan.hpp"
#include "gossamer/json_codec.hpp"

#include <cstdio>
#include <fmt/format.h>
#include <thread>
#include <vector>

namespace gossamer::cli {
namespace {

/// Reads each node's number of clients from the answer. Returns nothing if there is no answer, or
/// after printing why the cluster cannot be rebalanced.
std::optional<control::clients_by_node> clients_in(const std::optional<std::string>& answer) {
  if (!answer) return std::nullopt;
  const auto nodes = from_json<std::vector<control::node_clients>>(*answer);
  std::string problem = nodes ? "" : "the node's answer cannot be read: " + nodes.error().message();
  control::clients_by_node clients;
  for (const auto& node : nodes ? *nodes : std::vector<control::node_clients>()) {
    if (!node.problem.empty())
      problem = fmt::format("{} cannot take part: {}", node.name, node.problem);
    if (!clients.emplace(node.name, node.clients).second)
      problem = node.name + " is being replaced";
  }
  if (problem.empty()) return clients;
  fmt::print(stderr, "gossamer: {}\n", problem);
  return std::nullopt;
}

}  // namespace

int run_rebalance(const rebalance_options& options,
                  const std::function<std::optional<std::string>(const std::string& body)>& post) {
  using verdict = cli::rebalance_plan::verdict;
  cli::rebalance_plan plan(options.rate, options.tolerance_percent);
  for (;;) {
    const auto clients = clients_in(post("{}"));
    if (!clients) return 1;
    for (const auto& [name, count] : *clients) fmt::print("{}={} ", name, count);
    fmt::print("closed={}\n", plan.closed());
    std::fflush(stdout);
    const auto round = plan.next(*clients);
    if (round.decision == verdict::even) {
      fmt::print("no node has too many clients\n");
      return 0;
    }
    if (round.decision == verdict::stuck) {
      fmt::print(stderr,
                 "gossamer: the emptier nodes get none of the closed clients: does the load "
                 "balancer know them, and is it without affinity?\n");
      return 1;
    }
    if (round.decision == verdict::away) {
      fmt::print(stderr, "gossamer: the closed clients have not returned: do they reconnect?\n");
      return 1;
    }
    if (!round.to_close.empty() && !clients_in(post(to_json(round.to_close)))) return 1;
    std::this_thread::sleep_for(control::shed_time + timer_wheel::tick);
  }
}

}  // namespace gossamer::cli
