// Sends server-side events from this server's program to the programs of the other servers.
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

broadcast_answers answers_in(const cluster::request_outcome& outcome) {
  broadcast_answers answers;
  answers.complete = outcome.complete;
  for (const auto& node_answer : outcome.answers) {
    for (const auto& part : node_answer.parts) {
      const auto* const answer = std::get_if<cluster::server_answer>(&part);
      if (answer == nullptr) continue;
      answers.responses.push_back(socketio::args_in(answer->json, answer->attachments));
      answers.from.push_back(node_answer.from.name);
    }
  }
  answers.missing = names_of(outcome.missing);
  answers.gone = names_of(outcome.gone);
  return answers;
}

}  // namespace

error_code emit_to_servers(const nsp_ref& nsp, std::string_view event, const args_view& arguments,
                           broadcast_ack_handler done) {
  if (is_reserved(event)) return errc::reserved_event_name;
  std::shared_ptr<cluster::adapter> nodes;
  std::string name;
  if (const nsp_use pinned_nsp(nsp); pinned_nsp) {
    nodes = nsp.core->server().nodes;
    name = nsp.core->name();
  }
  if (nodes == nullptr || (done ? nodes->is_alone() : nodes->publishes_alone())) {
    if (done) done({});
    return {};
  }
  auto image = socketio::image_of(name, event, arguments);
  if (!done) {
    return as_lane_full(
        nodes->send(cluster::server_emit{std::move(image)}, cluster::priority::data));
  }
  const auto shared_done = std::make_shared<const broadcast_ack_handler>(std::move(done));
  const auto error = nodes->ask(
      cluster::server_emit_ack{{}, node_answer_timeout, std::move(image)}, node_answer_timeout,
      [shared_done, context = resumption()](const cluster::request_outcome& outcome) {
        context.run([shared_done, answers = answers_in(outcome)] { (*shared_done)(answers); });
      });
  if (error) (*shared_done)({/*complete=*/false, {}, {}, {}, {}});
  return {};
}

task<broadcast_answers> emit_to_servers(const nsp_ref& nsp, std::string_view event,
                                        const args_view& arguments) {
  return [](nsp_ref nsp_handle, std::string name, args values) -> task<broadcast_answers> {
    co_return co_await completion<broadcast_answers>([&](const auto& done) {
      if (emit_to_servers(nsp_handle, name, values, done))
        done({/*complete=*/false, {}, {}, {}, {}});
    });
  }(nsp, std::string(event), arguments.keep());
}

}  // namespace gossamer::detail
