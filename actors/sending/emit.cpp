// Sends an event, with or without an ack, to one socket: at once on the socket's lane, as a
// delivery from other threads, and as a broadcast if the socket is on another node.
#include "actors/sending/emit.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/dispatch.hpp"
#include "actors/sending/acks.hpp"
#include "actors/sending/broadcast_answers.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/waiting.hpp"

#include <optional>
#include <utility>

namespace gossamer::detail {
namespace {

post_kind kind_of(bool is_volatile) {
  return is_volatile ? post_kind::volatile_data : post_kind::data;
}

error_code drop_volatile(const socket_core& socket, const socketio::frame_set& frames) {
  counts_of(socket).volatile_dropped.add();
  if (socket_tracer* const tracer = socket.nsp.server().tracer)
    tracer->on_dropped(socket, frames, "volatile");
  return errc::dropped;
}

/// Tells the tracer, if any, why an event has not reached its socket. Returns `error`.
error_code trace_unsent(const socket_ref& target, const socketio::frame_set& frames,
                        error_code error) {
  socket_tracer* const tracer = target.nsp->server().tracer;
  if (!error || tracer == nullptr) return error;
  if (const auto trace = tracer->begin_emit(*target.nsp, only(target, {})))
    trace->on_source(*target.nsp, frames, error);
  return error;
}

// One event for one socket, from the call to the lane.
struct single_event {
  recovery* store;
  socket_ref target;
  socketio::frame_set frames;
  bool is_volatile;

  // Sends the event on the lane that has the target's session, if any lane has it. That session may
  // have its first socket, or a later socket with the same id, or may be away.
  [[nodiscard]] error_code send_on(lane_index current_lane, std::uint64_t stamp) const {
    auto* socket = target.home == current_lane ? target.nsp->server().find(target) : nullptr;
    if (socket == nullptr && store != nullptr) socket = target.nsp->find(current_lane, target.id);
    lane_event event(store, *target.nsp, current_lane, frames, stamp);
    const bool is_here = socket != nullptr && (socket->state == socket_state::connected ||
                                               socket->state == socket_state::closing);
    if (is_here) return send_now(*socket, event, is_volatile);
    return event.store_away(target.id) ? error_code()
                                       : trace_unsent(target, frames, errc::disconnected);
  }
};

// Reports a socket whose namespace has ended as `disconnected`, like any other socket that is gone.
error_code as_socket_error(error_code error) {
  return error == errc::server_stopped ? make_error_code(errc::disconnected) : error;
}

}  // namespace

result<socketio::frame_set> encode_event(const nsp_ref& nsp, std::optional<std::uint32_t> id,
                                         std::string_view event, const args_view& arguments) {
  const packet_origin origin(nsp);
  if (!origin) return gone_error(nsp);
  if (socketio::is_reserved_event(event)) return errc::reserved_event_name;
  auto frames = socketio::encode_event(*origin, id, event, arguments);
  if (!frames) return errc::bad_arguments;
  return frames;
}

result<ack_request> encode_ack_request(const nsp_ref& nsp, std::string_view event,
                                       const args_view& arguments) {
  const auto id = next_ack_id(nsp);
  auto frames = encode_event(nsp, id, event, arguments);
  if (!frames) return frames.error();
  return ack_request{std::move(*frames), id};
}

error_code send_now(socket_core& socket, lane_event& event, bool is_volatile) {
  const auto is_open = [&socket] { return socket.is_open(); };
  if (!is_open() && !event.is_stored()) return errc::disconnected;
  auto& counts = counts_of(socket);
  if (is_volatile && !socket.session->ready_for_volatile()) {
    return drop_volatile(socket, event.original());
  }
  if (socket.watches_outgoing && is_open()) {
    dispatch_outgoing(socket, event.original());
    const bool has_ended = event.is_stored() ? socket.state == socket_state::closed : !is_open();
    if (has_ended) return errc::disconnected;  // An `on_any_outgoing` handler has ended the socket.
  }
  // A closing socket only records the event, which its client gets when it comes back.
  if (!event.record(socket) || !is_open()) return {};
  const auto frames = event.frames().frames();
  if (socket.send(frames) == send_status::closed && !event.is_stored()) return errc::disconnected;
  counts.events_sent.add();
  if (socket_tracer* const tracer = socket.nsp.server().tracer)
    tracer->on_sent(socket, event.original());
  return {};
}

// With recovery, the event is stamped under a lock like a broadcast, so that it finds a session
// that moves; see recovery.hpp. A socket that is connected on the caller's lane needs no lock.
error_code emit(const socket_ref& target, std::string_view event_name, const args_view& arguments,
                const emit_flags& flags) {
  if (target.is_elsewhere())
    return broadcast(target.in(), only(target, flags), event_name, arguments);
  auto frames = encode_event(target.in(), std::nullopt, event_name, arguments);
  if (!frames) return as_socket_error(frames.error());
  const nsp_use pinned_nsp(target);
  if (!pinned_nsp) return errc::disconnected;
  if (!flags.compress) frames->set_plain_only();
  auto& server = target.nsp->server();
  auto* own_lane = acting_lane();
  const single_event event{flags.is_volatile ? nullptr : server.recovering, target,
                           std::move(*frames), flags.is_volatile};
  if (own_lane == &server.lanes().at(target.home)) {
    auto* socket = server.find(target);
    if (socket != nullptr && socket->state == socket_state::connected) {
      lane_event outgoing(event.store, socket->nsp, target.home, event.frames, 0);
      return send_now(*socket, outgoing, event.is_volatile);
    }
    if (event.store == nullptr) return trace_unsent(target, event.frames, errc::disconnected);
  }
  std::optional<std::uint64_t> stamp_here;
  error_code error;
  bool is_elsewhere = false;
  stamped(event.store, [&](std::uint64_t stamp) {
    is_elsewhere = event.store != nullptr && event.store->may_be_elsewhere(target.id);
    if (is_elsewhere) return;
    auto& home =
        server.lanes().at(event.store == nullptr ? target.home : event.store->home_of(target));
    if (own_lane == &home) {
      stamp_here = stamp;
      return;
    }
    error = server_core::to_error(home.post(
        [event, &home, stamp] {
          const callback_scope scope(home);
          (void)event.send_on(home.index(), stamp);
        },
        delivery_cost + event.frames.size_bytes(), kind_of(flags.is_volatile)));
  });
  if (is_elsewhere) return broadcast(target.in(), only(target, flags), event_name, arguments);
  return stamp_here ? event.send_on(own_lane->index(), *stamp_here)
                    : trace_unsent(target, event.frames, error);
}

namespace {

// Sends an event that asks for an ack. Returns an error that is known at once; otherwise `done` is
// called later.
error_code ask(const socket_ref& target, std::uint32_t id, socketio::frame_set frames,
               const emit_flags& flags, const std::shared_ptr<ack_handler>& done) {
  const nsp_use pinned_nsp(target);
  if (!pinned_nsp) return errc::disconnected;
  auto& home = target.nsp->server().lanes().at(target.home);
  if (!flags.compress) frames.set_plain_only();
  const auto cost = delivery_cost + frames.size_bytes();
  const auto action = [target, id, frames = std::move(frames), flags, done]() -> error_code {
    auto* socket = target.nsp->server().find(target);
    if (socket == nullptr || socket->state != socket_state::connected) return errc::disconnected;
    if (flags.is_volatile && !socket->session->ready_for_volatile()) {
      return drop_volatile(*socket, frames);
    }
    const auto error = expect_ack(*socket, id, flags.timeout,
                                  [done](result<args> answer) { (*done)(std::move(answer)); });
    if (!error) {
      lane_event event(nullptr, socket->nsp, socket->home_lane, frames, 0);
      (void)send_now(*socket, event, /*is_volatile=*/false);
    }
    return error;
  };
  if (acting_lane() == &home) return action();
  return server_core::to_error(home.post(
      [&home, action, done] {
        const callback_scope scope(home);
        if (const auto error = action()) std::exchange(*done, nullptr)(error);
      },
      cost, kind_of(flags.is_volatile)));
}

void send_ack_request(const socket_ref& target, ack_request&& request, const emit_flags& flags,
                      ack_handler done) {
  // `done` stays outside of the delivery, so that it can be called if the delivery is refused or
  // finds no socket.
  const auto shared_done = std::make_shared<ack_handler>(std::move(done));
  if (const auto error = ask(target, request.id, std::move(request.frames), flags, shared_done)) {
    std::exchange(*shared_done, nullptr)(error);
  }
}

task<result<args>> wait_elsewhere(socket_ref target, std::string event, args arguments,
                                  emit_flags flags) {
  co_return co_await completion<result<args>>([&](const auto& done) {
    if (const auto error = ask_elsewhere(target, event, arguments, flags, done)) done(error);
  });
}

task<result<args>> wait_for_answer(socket_ref target, emit_flags flags,
                                   result<ack_request> request) {
  if (!request) co_return as_socket_error(request.error());
  co_return co_await completion<result<args>>(
      [&](auto done) { send_ack_request(target, std::move(*request), flags, std::move(done)); });
}

}  // namespace

error_code emit_with_ack(const socket_ref& target, std::string_view event,
                         const args_view& arguments, const emit_flags& flags, ack_handler done) {
  if (target.is_elsewhere()) return ask_elsewhere(target, event, arguments, flags, std::move(done));
  auto request = encode_ack_request(target.in(), event, arguments);
  if (!request) return as_socket_error(request.error());
  send_ack_request(target, std::move(*request), flags, std::move(done));
  return {};
}

task<result<args>> emit_with_ack(const socket_ref& target, std::string_view event,
                                 const args_view& arguments, const emit_flags& flags) {
  if (target.is_elsewhere())
    return wait_elsewhere(target, std::string(event), arguments.keep(), flags);
  return wait_for_answer(target, flags, encode_ack_request(target.in(), event, arguments));
}

}  // namespace gossamer::detail
