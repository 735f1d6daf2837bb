// Sends the broadcasts and requests of the application to the other nodes, and passes their
// messages back. An event that is too large for one cluster message goes ahead in parts, under a
// random key.
#include "gateway/program/npm_child/app_cluster.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/sending/broadcast.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/cluster/bounds.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::npm_child {
namespace {

detail::recipients recipients_of(socket_selection& selection) {
  detail::recipients receivers;
  receivers.sockets = {std::move(selection.rooms), std::move(selection.except)};
  receivers.local = selection.is_local;
  return receivers;
}

milliseconds timeout_of(std::uint32_t count) {
  return std::clamp(milliseconds(count), milliseconds(1), cluster::bounds::timeout_max);
}

void add_limit(to_app::outcome& outcome, const error_code& limit) {
  if (limit) outcome.missing.push_back("limit reached: " + limit.message());
}

to_app::outcome outcome_of(std::uint64_t number, const error_code& limit) {
  to_app::outcome outcome{number};
  add_limit(outcome, limit);
  return outcome;
}

// As in Socket.IO, a client that has left without an answer makes the broadcast fail.
to_app::outcome outcome_of(std::uint64_t number, const cluster::ack_outcome& results) {
  to_app::outcome outcome{number,
                          results.complete && results.left_count == 0 && !results.has_lost_node};
  for (const auto& answer : results.answers) {
    for (const bytes& attachment : answer.attachments) outcome.items.push_back(attachment.view());
  }
  add_limit(outcome, results.limit);
  return outcome;
}

to_app::outcome outcome_of(std::uint64_t number, const cluster::request_outcome& results) {
  to_app::outcome outcome{number, results.complete, {}, detail::names_of(results.missing)};
  for (const auto& node : results.answers) {
    const auto* const answer = std::get_if<cluster::server_answer>(&node.parts.front());
    if (answer != nullptr && !answer->attachments.empty())
      outcome.items.push_back(answer->attachments.front().view());
  }
  add_limit(outcome, results.limit);
  return outcome;
}

}  // namespace

app_cluster::app_cluster(app_link& link, server& io, app_sockets& sockets, event_parts& parts,
                         std::string server_name)
    : link_(link),
      io_(io),
      server_(io.sockets().ref().core->server()),
      sockets_(sockets),
      parts_(parts),
      server_name_(std::move(server_name)) {
  server_.ack_id_in = ack_id_in;
  detail::nsp_on_server_event(
      server_.ref_of("/"), "message",
      [this](const args& message, const answer_function& answer) { receive(message, answer); });
  detail::nsp_on_server_event(
      server_.ref_of("/"), "part",
      [this](const args& message, const answer_function&) { receive_part(message); });
  detail::nsp_on_server_event(
      server_.ref_of("/"), "broadcast",
      [this](const args& message, const answer_function&) { receive_broadcast(message); });
}

// Reports a gap if a full queue has refused a message. The application's messages are not read
// while a queue is full, so only a huge batch can cause a refusal.
void app_cluster::note_refusal(const error_code& error) const {
  if (error) server_.on_gap({gap_cause::refused, {}, /*affects_clients=*/true}, 1);
}

// -- large events ---------------------------------------------------------------------------------

bool app_cluster::needs_parts(const text_list& frames) const {
  std::size_t size_bytes = 0;
  for (const std::string_view frame : frames) size_bytes += frame.size();
  return size_bytes > whole_bytes_max && !is_alone();
}

void app_cluster::begin_event(const text_list& frames, std::function<void(std::uint64_t)> send) {
  const std::uint64_t key = (server_.lanes().at(lane_index{}).random().next() >> 1U) + 1;
  unfinished_ = large_event{key, event_parts::join(frames), std::move(send)};
}

bool app_cluster::finish_event() {
  if (!unfinished_) return true;
  const std::uint32_t count = event_parts::cut(unfinished_->joined, 0, 0).count;
  while (!io_.wait_for_space({})) {
    if (unfinished_->next_index == count) {
      unfinished_->send(unfinished_->key);
      send_part(count);
      unfinished_.reset();
      return true;
    }
    send_part(unfinished_->next_index++);
  }
  return false;
}

void app_cluster::send_part(std::uint32_t index) {
  const bytes part =
      wire::write_fields(event_parts::cut(unfinished_->joined, unfinished_->key, index));
  note_refusal(server_.nodes->send(cluster::server_emit{{"/", bytes(R"(["part"])"), {part}}},
                                   cluster::priority::data));
}

void app_cluster::receive_part(const args& message) {
  if (has_ended_ || message.attachments().empty()) return;
  const auto part = wire::read_fields<event_part>(message.attachments().front().view());
  if (part && !parts_.add(*part, server_.lanes().now())) {
    if (server_.recovering != nullptr) server_.recovering->missed(lane_index{});
    server_.on_gap({gap_cause::overflow, {}, /*affects_clients=*/true}, 1);
  }
}

// -- operations on many sockets -------------------------------------------------------------------

void app_cluster::execute(from_app::broadcast& message) {
  const std::size_t room_count =
      std::max(message.selection.rooms.size(), message.selection.except.size());
  if (room_count > cluster::bounds::rooms_max && !message.selection.is_local && !is_alone())
    return broadcast_as_local(std::move(message));
  if (message.selection.is_local || !needs_parts(message.packet.frames))
    return broadcast(message, /*key=*/0);
  begin_event(message.packet.frames,
              [this, message](std::uint64_t key) mutable { broadcast(message, key); });
}

void app_cluster::broadcast_as_local(from_app::broadcast message) {
  message.selection.is_local = true;
  begin_event({wire::write_fields(message).view()}, [this, message](std::uint64_t key) mutable {
    const bytes json(fmt::format(R"(["broadcast",0,{}])", key));
    note_refusal(
        server_.nodes->send(cluster::server_emit{{"/", json, {}}}, cluster::priority::data));
    broadcast(message, /*key=*/0);
  });
}

void app_cluster::receive_broadcast(const args& message) {
  const auto frames = parts_.find(last_number_in(message.items()));
  auto event =
      frames.empty() ? std::nullopt : wire::read_fields<from_app::broadcast>(frames.front().view());
  if (!event) return;
  event->skips_own_sockets = false;
  broadcast(*event, /*key=*/0);
}

void app_cluster::broadcast(from_app::broadcast& message, std::uint64_t key) {
  if (message.selection.is_local && !message.packet.is_volatile && !message.is_notice)
    sockets_.note_local_event(message.selection);
  detail::recipients receivers = recipients_of(message.selection);
  receivers.flags.is_volatile = message.packet.is_volatile;
  receivers.flags.compress = message.packet.compress;
  receivers.skips_own_sockets = message.skips_own_sockets;
  if (key != 0) {
    receivers.local = true;
    note_refusal(server_.nodes->send(
        cluster::broadcast{
            image_of_parts(message.selection.nsp, message.packet, 0, key), receivers.sockets, {}},
        cluster::priority::data));
  }
  detail::nsp_core& nsp = sockets_.enter(message.selection.nsp);
  const error_code error = detail::broadcast_frames(nsp, receivers, frames_of(message.packet));
  server_.leave(nsp);
  if (!message.packet.is_volatile) note_refusal(error);
}

void app_cluster::execute(from_app::command& message) {
  detail::recipients receivers = recipients_of(message.selection);
  receivers.skips_own_sockets = true;
  detail::nsp_core& nsp = sockets_.enter(message.selection.nsp);
  if (message.kind == command_kind::join) {
    (void)detail::sockets_join(nsp.ref(), receivers, std::move(message.rooms));
  } else if (message.kind == command_kind::leave) {
    (void)detail::sockets_leave(nsp.ref(), receivers, std::move(message.rooms));
  } else {
    (void)detail::disconnect_sockets(nsp.ref(), receivers,
                                     message.kind == command_kind::disconnect_and_close);
  }
  server_.leave(nsp);
}

void app_cluster::execute(from_app::ask_clients& message) {
  if (message.selection.is_local)
    return link_.send(to_app::outcome{message.number, /*is_complete=*/true});
  if (!needs_parts(message.packet.frames)) return ask_clients(message, /*key=*/0);
  begin_event(message.packet.frames,
              [this, message](std::uint64_t key) mutable { ask_clients(message, key); });
}

void app_cluster::ask_clients(from_app::ask_clients& message, std::uint64_t key) {
  if (is_alone()) return link_.send(to_app::outcome{message.number, /*is_complete=*/true});
  auto image = key == 0
                   ? image_of(message)
                   : image_of_parts(message.selection.nsp, message.packet, message.ack_id, key);
  const error_code error =
      server_.nodes->ask(cluster::broadcast_ack{{},
                                                timeout_of(message.timeout_ms),
                                                std::move(image),
                                                recipients_of(message.selection).sockets,
                                                {}},
                         [this, number = message.number](const cluster::ack_outcome& results) {
                           link_.send(outcome_of(number, results));
                         });
  if (error) link_.send(outcome_of(message.number, error));
}

// -- messages between applications ----------------------------------------------------------------

void app_cluster::execute(const from_app::tell_peers& message) {
  if (!needs_parts({message.payload})) return tell_peers(message, /*key=*/0);
  begin_event({message.payload}, [this, message](std::uint64_t key) { tell_peers(message, key); });
}

void app_cluster::tell_peers(const from_app::tell_peers& message, std::uint64_t key) {
  cluster::event_image image{"/", bytes(fmt::format(R"(["message",{}])", message.number != 0)), {}};
  if (key == 0) {
    image.attachments.emplace_back(message.payload);
    if (message.only_counts) image.attachments.emplace_back(server_name_);
  } else {
    image.json = bytes(fmt::format(R"(["message",{},{}])", message.number != 0, key));
  }
  if (message.number == 0) {
    if (server_.nodes == nullptr || server_.nodes->publishes_alone()) return;
    return note_refusal(
        server_.nodes->send(cluster::server_emit{std::move(image)}, cluster::priority::data));
  }
  if (is_alone()) return link_.send(to_app::outcome{message.number, /*is_complete=*/true});
  const milliseconds timeout = timeout_of(message.timeout_ms);
  const error_code error =
      server_.nodes->ask(cluster::server_emit_ack{{}, timeout, std::move(image)}, timeout,
                         [this, number = message.number](const cluster::request_outcome& results) {
                           link_.send(outcome_of(number, results));
                         });
  if (error) link_.send(outcome_of(message.number, error));
}

// Handles a `tell_peers` of another node. A second attachment marks a request that only counts the
// servers with that name, which is answered here without the application.
void app_cluster::receive(const args& message, const answer_function& answer) {
  const std::string_view items = message.items();
  const auto payload =
      message.attachments().empty() ? parts_.find(last_number_in(items)) : message.attachments();
  if (has_ended_ || payload.empty()) return answer(args());
  if (payload.size() > 1)
    return answer(payload[1].view() == server_name_ ? args("null", 1, payload.first(1)) : args());
  const bool wants_answer = items.starts_with("true");
  if (link_.is_full()) {
    if (!wants_answer) server_.on_gap({gap_cause::blocked_lane, {}, /*affects_clients=*/false}, 0);
    return answer(cluster::errc::application_blocked);
  }
  if (wants_answer) {
    auto surplus = unanswered_.add(++last_number_, answer, server_.lanes().now());
    for (const answer_function& refuse : surplus) refuse(cluster::errc::too_many_unanswered);
  }
  // The application must first learn what the sender's earlier commands have changed.
  sockets_.reports().send_all();
  link_.send(to_app::peer_message{wants_answer ? last_number_ : 0, payload.front().view()});
}

// An empty payload says that the message was for another server of the application.
void app_cluster::execute(const from_app::answer_peer& message) {
  const auto request = unanswered_.take(message.number);
  const bytes payload(message.payload);
  if (request) (*request)(payload.empty() ? args() : args("null", 1, {&payload, 1}));
}

void app_cluster::end_all() {
  has_ended_ = true;
  for (const answer_function& answer : unanswered_.take_all()) answer(args());
}

}  // namespace gossamer::npm_child
