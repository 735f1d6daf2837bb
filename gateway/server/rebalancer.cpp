// Carries out `gossamer rebalance`. Each node sheds (closes) the requested number of clients, so
// that they reconnect to emptier nodes, and reports how many clients it had.
#include "gateway/server/rebalancer.hpp"

#include "actors/socketio/image.hpp"
#include "runtime/node/node_metadata.hpp"

#include <utility>

namespace gossamer::detail {
namespace {

constexpr milliseconds answer_time{2000};

// Collects the reports of the other nodes, with an entry for each node that has not answered.
std::vector<control::node_clients> nodes_in(const cluster::request_outcome& outcome) {
  std::vector<control::node_clients> nodes;
  for (const auto& response : outcome.answers) {
    const auto* const answer = response.parts.empty()
                                   ? nullptr
                                   : std::get_if<cluster::server_answer>(&response.parts.front());
    if (answer == nullptr) continue;
    const auto node = socketio::args_in(answer->json, {}).get<control::node_clients>(0);
    if (node) nodes.push_back(*node);
  }
  for (const auto& silent_node : outcome.missing) {
    nodes.push_back({silent_node.name, 0, "it does not answer"});
  }
  return nodes;
}

}  // namespace

control::node_clients rebalancer::shed_own(const control::clients_by_node& shed_counts) {
  const auto gate_lock = gate_.enter();
  const auto view = cluster_.view();
  control::node_clients own_report{view->members.front().record.name, 0, ready_.not_ready()};
  if (!gate_lock || !own_report.problem.empty()) return own_report;
  const auto count = shed_counts.find(own_report.name);
  std::size_t remaining = count == shed_counts.end() ? 0 : count->second;
  for (const auto& engine : engines_) {
    const std::size_t sessions = engine->stats().sessions();
    own_report.clients += sessions;
    if (remaining != 0) engine->shed(remaining, control::shed_time);
    remaining -= std::min(remaining, sessions);
  }
  return own_report;
}

bool rebalancer::is_clientless() const {
  return node::is_clientless(cluster_.view()->members.front().record);
}

void rebalancer::serve(server_core& table, control::inventory& commands) {
  table.on_request = [this](const args_view& arguments) {
    const auto shed_counts = arguments.get<control::clients_by_node>(0);
    return shed_counts && !is_clientless() ? make_args(shed_own(*shed_counts)) : args();
  };
  commands.shed = [this](const control::clients_by_node& shed_counts, const auto& done) {
    auto image = socketio::image_of(server_core::report_nsp, "shed", make_args(shed_counts));
    (void)cluster_.adapter()->ask(
        cluster::server_emit_ack{{}, answer_time, std::move(image)}, answer_time,
        [own_report = shed_own(shed_counts), is_counted = !is_clientless(),
         done](const cluster::request_outcome& outcome) {
          auto nodes = nodes_in(outcome);
          if (is_counted) nodes.push_back(own_report);
          done(nodes);
        });
  };
}

}  // namespace gossamer::detail
