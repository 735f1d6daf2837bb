// Events from one server's program to those of the others.
#include "actors/adapter/other_nodes.hpp"
#include "actors/socketio/image.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/waiting.hpp"

#include <utility>

namespace gossamer::detail {
namespace {

bool is_reserved(std::string_view event) {
  return event == "connection" || event == "new_namespace" || socketio::is_reserved_event(event);
}

broadcast_answers answers_in(const cluster::request_outcome& found) {
  broadcast_answers all;
  all.complete = found.complete;
  for (const auto& one : found.answers) {
    for (const auto& part : one.parts) {
      const auto* const answer = std::get_if<cluster::server_answer>(&part);
      if (answer == nullptr) continue;
      all.responses.push_back(socketio::args_in(answer->json, answer->attachments));
      all.from.push_back(one.from.name);
    }
  }
  all.missing = names_of(found.missing);
  all.gone = names_of(found.gone);
  return all;
}

}  // namespace

error_code emit_to_servers(const nsp_ref& nsp, std::string_view event, const args_view& items,
                           broadcast_ack_handler done) {
  if (is_reserved(event)) return errc::reserved_event_name;
  std::shared_ptr<cluster::adapter> nodes;
  std::string name;
  if (const nsp_use in(nsp); in) {
    nodes = nsp.core->server().nodes;
    name = nsp.core->name();
  }
  if (nodes == nullptr || (done ? nodes->is_alone() : nodes->publishes_alone())) {
    if (done) done({});
    return {};
  }
  auto image = socketio::image_of(name, event, items);
  if (!done) {
    return as_lane_full(
        nodes->send(cluster::server_emit{std::move(image)}, cluster::priority::data));
  }
  const auto answered = std::make_shared<const broadcast_ack_handler>(std::move(done));
  const auto failed = nodes->ask(
      cluster::server_emit_ack{{}, node_answer_timeout, std::move(image)}, node_answer_timeout,
      [answered, where = resumption()](const cluster::request_outcome& found) {
        where.run([answered, all = answers_in(found)] { (*answered)(all); });
      });
  if (failed) (*answered)({false, {}, {}, {}, {}});
  return {};
}

task<broadcast_answers> emit_to_servers(const nsp_ref& nsp, std::string_view event,
                                        const args_view& items) {
  return [](nsp_ref in, std::string name, args values) -> task<broadcast_answers> {
    co_return co_await completion<broadcast_answers>([&](auto done) {
      if (emit_to_servers(in, name, values, done)) done({false, {}, {}, {}, {}});
    });
  }(nsp, std::string(event), items.keep());
}

}  // namespace gossamer::detail
