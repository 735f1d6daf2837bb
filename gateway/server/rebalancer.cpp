// Carries out `gossamer rebalance`. Each node sheds (closes) the requested number of clients, so
// that they reconnect to emptier nodes, and reports how many clients it had.
#include "gateway/server/rebalancer.hpp"

#include "gateway/server/node_answers.hpp"
#include "runtime/node/node_metadata.hpp"

#include <utility>

namespace gossamer::detail {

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
  table.on_request = [this](const args_view& arguments, const auto& answer) {
    const auto shed_counts = arguments.get<control::clients_by_node>(0);
    answer(shed_counts && !is_clientless() ? make_args(shed_own(*shed_counts)) : args());
  };
  commands.shed = [this](const control::clients_by_node& shed_counts, const auto& done) {
    ask_other_nodes(*cluster_.adapter(), "shed", make_args(shed_counts),
                    [own_report = shed_own(shed_counts), is_counted = !is_clientless(),
                     done](const node_answers& answers) {
                      std::vector<control::node_clients> nodes;
                      for (const auto& [name, values] : answers) {
                        if (!values) {
                          nodes.push_back({name, 0, "it does not answer"});
                        } else if (const auto report = values->get<control::node_clients>(0)) {
                          nodes.push_back(*report);
                        }
                      }
                      if (is_counted) nodes.push_back(own_report);
                      done(nodes);
                    });
  };
}

}  // namespace gossamer::detail
