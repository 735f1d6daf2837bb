#include "gateway/program/bridge/app_cluster.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/sending/broadcast.hpp"
#include "gateway/program/bridge/opaque_events.hpp"
#include "runtime/cluster/bounds.hpp"

#include <algorithm>

namespace gossamer::bridge {
namespace {

detail::recipients recipients_of(socket_selection& from) {
  detail::recipients to;
  to.sockets = {std::move(from.rooms), std::move(from.except)};
  to.local = from.is_local;
  return to;
}

milliseconds timeout_of(std::uint32_t count) {
  return std::clamp(milliseconds(count), milliseconds(1), cluster::bounds::timeout_max);
}

// As in Socket.IO, a client that has left without an answer makes the broadcast fail.
to_app::outcome outcome_of(std::uint64_t number, const cluster::ack_outcome& found) {
  to_app::outcome all{number, found.complete && found.left_count == 0 && found.gone.empty()};
  for (const auto& answer : found.answers) {
    for (const bytes& one : answer.attachments) all.items.push_back(one.view());
  }
  return all;
}

to_app::outcome outcome_of(std::uint64_t number, const cluster::request_outcome& found) {
  to_app::outcome all{number, found.complete, {}, detail::names_of(found.missing)};
  for (const auto& node : found.answers) {
    const auto* const answer = std::get_if<cluster::server_answer>(&node.parts.front());
    if (answer != nullptr && !answer->attachments.empty())
      all.items.push_back(answer->attachments.front().view());
  }
  return all;
}

}  // namespace

app_cluster::app_cluster(app_link& link, detail::server_core& server, app_sockets& sockets)
    : link_(link), server_(server), sockets_(sockets) {
  server.ack_id_in = ack_id_in;
  detail::nsp_on_server_event(
      server.ref_of("/"), "message",
      [this](const args& message, const answer_function& answer) { receive(message, answer); });
}

// The link is not read while a queue is full, so only a huge batch can cause this.
void app_cluster::note_refusal(const error_code& why) const {
  if (why) server_.on_gap({gap_cause::refused, {}, true}, 1);
}

void app_cluster::execute(from_app::broadcast& m) {
  detail::recipients to = recipients_of(m.to);
  to.flags.is_volatile = m.packet.is_volatile;
  to.flags.compress = m.packet.compress;
  detail::nsp_core& nsp = sockets_.enter(m.to.nsp);
  const error_code failed = detail::broadcast_frames(nsp, to, frames_of(m.packet));
  server_.leave(nsp);
  if (!m.packet.is_volatile) note_refusal(failed);
}

void app_cluster::execute(from_app::command& m) {
  const detail::recipients to = recipients_of(m.to);
  detail::nsp_core& nsp = sockets_.enter(m.to.nsp);
  if (m.what == command_kind::join) {
    (void)detail::sockets_join(nsp.ref(), to, std::move(m.rooms));
  } else if (m.what == command_kind::leave) {
    (void)detail::sockets_leave(nsp.ref(), to, std::move(m.rooms));
  } else {
    (void)detail::disconnect_sockets(nsp.ref(), to, m.what == command_kind::disconnect_and_close);
  }
  server_.leave(nsp);
}

void app_cluster::execute(from_app::ask_clients& m) {
  if (is_alone()) return link_.send(to_app::outcome{m.number, true});
  const error_code failed = server_.nodes->ask(
      cluster::broadcast_ack{
          {}, timeout_of(m.timeout_ms), image_of(m), recipients_of(m.to).sockets, {}},
      [this, number = m.number](const cluster::ack_outcome& found) {
        link_.send(outcome_of(number, found));
      });
  if (failed) link_.send(to_app::outcome{m.number});
}

void app_cluster::execute(const from_app::tell_peers& m) {
  const std::string_view json = m.number == 0 ? R"(["message",false])" : R"(["message",true])";
  cluster::event_image image{"/", bytes(json), {bytes(m.payload)}};
  if (m.number == 0) {
    if (server_.nodes == nullptr || server_.nodes->publishes_alone()) return;
    return note_refusal(
        server_.nodes->send(cluster::server_emit{std::move(image)}, cluster::priority::data));
  }
  if (is_alone()) return link_.send(to_app::outcome{m.number, true});
  const milliseconds timeout = timeout_of(m.timeout_ms);
  const error_code failed =
      server_.nodes->ask(cluster::server_emit_ack{{}, timeout, std::move(image)}, timeout,
                         [this, number = m.number](const cluster::request_outcome& found) {
                           link_.send(outcome_of(number, found));
                         });
  if (failed) link_.send(to_app::outcome{m.number});
}

void app_cluster::receive(const args& message, const answer_function& answer) {
  if (link_.has_ended() || message.attachments().empty()) return answer(args());
  const bool wants_answer = message.items() == "true";
  if (link_.is_full()) {
    if (!wants_answer) server_.on_gap({gap_cause::blocked_lane, {}, false}, 0);
    return answer(errc::lane_full);
  }
  if (unanswered_.size() == unanswered_max)
    unanswered_.extract(unanswered_.begin()).mapped()(errc::lane_full);
  if (wants_answer) unanswered_.emplace(++last_number_, answer);
  sockets_.report_rooms();  // The sender's earlier commands come first.
  link_.send(
      to_app::peer_message{wants_answer ? last_number_ : 0, message.attachments().front().view()});
}

// An empty payload says that the message was for another server of the application.
void app_cluster::execute(const from_app::answer_peer& m) {
  const auto asked = unanswered_.extract(m.number);
  const bytes payload(m.payload);
  if (asked) asked.mapped()(payload.empty() ? args() : args("null", 1, {&payload, 1}));
}

void app_cluster::end_all() {
  for (const auto& [number, answer] : std::exchange(unanswered_, {})) answer(args());
}

}  // namespace gossamer::bridge
