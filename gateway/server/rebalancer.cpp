#include "gateway/server/rebalancer.hpp"

#include "actors/socketio/image.hpp"

#include <utility>

namespace gossamer::detail {
namespace {

constexpr milliseconds answer_time{2000};

std::vector<control::node_clients> nodes_in(const cluster::request_outcome& heard) {
  std::vector<control::node_clients> all;
  for (const auto& one : heard.answers) {
    const auto* const answer =
        one.parts.empty() ? nullptr : std::get_if<cluster::server_answer>(&one.parts.front());
    if (answer == nullptr) continue;
    const auto node = socketio::args_in(answer->json, {}).get<control::node_clients>(0);
    if (node) all.push_back(*node);
  }
  for (const auto& one : heard.missing) {
    all.push_back({one.name, 0, "it does not answer, or is of an older release"});
  }
  return all;
}

}  // namespace

control::node_clients rebalancer::shed_own(const control::clients_by_node& wanted) {
  const auto in = gate_.enter();
  const auto view = cluster_.view();
  control::node_clients own{view->members.front().record.name, 0, ready_.not_ready()};
  if (!in || !own.problem.empty()) return own;
  const auto count = wanted.find(own.name);
  std::size_t left = count == wanted.end() ? 0 : count->second;
  for (const auto& engine : engines_) {
    const std::size_t sessions = engine->stats().sessions();
    own.clients += sessions;
    if (left != 0) engine->shed(left, control::shed_time);
    left -= std::min(left, sessions);
  }
  return own;
}

void rebalancer::serve(server_core& table, control::inventory& commands) {
  table.on_request = [this](const args_view& values) {
    const auto wanted = values.get<control::clients_by_node>(0);
    return wanted ? make_args(shed_own(*wanted)) : args();
  };
  commands.shed = [this](const control::clients_by_node& wanted, auto done) {
    auto image = socketio::image_of(server_core::report_nsp, "shed", make_args(wanted));
    (void)cluster_.adapter()->ask(
        cluster::server_emit_ack{{}, answer_time, std::move(image)}, answer_time,
        [own = shed_own(wanted), done](const cluster::request_outcome& heard) {
          auto all = nodes_in(heard);
          all.push_back(own);
          done(all);
        });
  };
}

}  // namespace gossamer::detail
