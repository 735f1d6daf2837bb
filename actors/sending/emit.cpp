#include "actors/sending/emit.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/dispatch.hpp"
#include "actors/sending/acks.hpp"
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

/// Shows a trace why an event has not reached its socket, and returns that error.
error_code unsent(const socket_ref& to, const socketio::frame_set& frames, error_code why) {
  socket_tracer* const tracer = to.nsp->server().tracer;
  if (!why || tracer == nullptr) return why;
  if (const auto trace = tracer->begin_emit(*to.nsp, only(to, {})))
    trace->on_source(*to.nsp, frames, why);
  return why;
}

// One event for one socket, from the call to the lane.
struct single_event {
  recovery* store;
  socket_ref to;
  socketio::frame_set frames;
  bool is_volatile;

  // The session of `to` is on this lane, or nowhere: connected, by this handle or a later one, or
  // away.
  [[nodiscard]] error_code send_on(lane_index here, std::uint64_t stamp) const {
    auto* socket = to.home == here ? to.nsp->server().find(to) : nullptr;
    if (socket == nullptr && store != nullptr) socket = to.nsp->find(here, to.id);
    lane_event event(store, *to.nsp, here, frames, stamp);
    const bool is_here = socket != nullptr && (socket->state == socket_state::connected ||
                                               socket->state == socket_state::closing);
    if (is_here) return send_now(*socket, event, is_volatile);
    return event.store_away(to.id) ? error_code() : unsent(to, frames, errc::disconnected);
  }
};

// A socket without its namespace is gone like any other.
error_code as_gone(error_code why) {
  return why == errc::server_stopped ? make_error_code(errc::disconnected) : why;
}

}  // namespace

result<socketio::frame_set> encode_event(const nsp_ref& nsp, std::optional<std::uint32_t> id,
                                         std::string_view event, const args_view& items) {
  const packet_origin from(nsp);
  if (!from) return gone(nsp);
  if (socketio::is_reserved_event(event)) return errc::reserved_event_name;
  auto frames = socketio::encode_event(*from, id, event, items);
  if (!frames) return errc::bad_arguments;
  return frames;
}

result<ack_request> encode_ack_request(const nsp_ref& nsp, std::string_view event,
                                       const args_view& items) {
  const auto id = next_ack_id(nsp);
  auto frames = encode_event(nsp, id, event, items);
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
    const bool ended = event.is_stored() ? socket.state == socket_state::closed : !is_open();
    if (ended) return errc::disconnected;  // by a handler
  }
  if (!event.record(socket) || !is_open()) return {};  // A closing socket's session will be away.
  const auto frames = event.frames().frames();
  if (socket.send(frames) == send_status::closed && !event.is_stored()) return errc::disconnected;
  counts.events_sent.add();
  if (socket_tracer* const tracer = socket.nsp.server().tracer)
    tracer->on_sent(socket, event.original());
  return {};
}

// With recovery the event takes the path of a broadcast; see recovery.hpp. No lock is needed if the
// socket is at hand.
error_code emit(const socket_ref& to, std::string_view event_name, const args_view& items,
                const emit_flags& flags) {
  if (to.is_elsewhere()) return broadcast(to.in(), only(to, flags), event_name, items);
  auto frames = encode_event(to.in(), std::nullopt, event_name, items);
  if (!frames) return as_gone(frames.error());
  const nsp_use in(to);
  if (!in) return errc::disconnected;
  if (!flags.compress) frames->set_plain_only();
  auto& server = to.nsp->server();
  auto* own = acting_lane();
  const single_event event{flags.is_volatile ? nullptr : server.recovering, to, std::move(*frames),
                           flags.is_volatile};
  if (own == &server.lanes().at(to.home)) {
    auto* socket = server.find(to);
    if (socket != nullptr && socket->state == socket_state::connected) {
      lane_event now(event.store, socket->nsp, to.home, event.frames, 0);
      return send_now(*socket, now, event.is_volatile);
    }
    if (event.store == nullptr) return unsent(to, event.frames, errc::disconnected);
  }
  std::optional<std::uint64_t> stamp_here;
  error_code failed;
  bool is_elsewhere = false;
  stamped(event.store, [&](std::uint64_t stamp) {
    is_elsewhere = event.store != nullptr && event.store->may_be_elsewhere(to.id);
    if (is_elsewhere) return;
    auto& home = server.lanes().at(event.store == nullptr ? to.home : event.store->home_of(to));
    if (own == &home) {
      stamp_here = stamp;
      return;
    }
    failed = server_core::to_error(home.post(
        [event, &home, stamp] {
          const callback_scope scope(home);
          (void)event.send_on(home.index(), stamp);
        },
        delivery_cost + event.frames.size_bytes(), kind_of(flags.is_volatile)));
  });
  if (is_elsewhere) return broadcast(to.in(), only(to, flags), event_name, items);
  return stamp_here ? event.send_on(own->index(), *stamp_here) : unsent(to, event.frames, failed);
}

namespace {

// Returns an error that is known at once. Otherwise `done` is called later.
error_code ask(const socket_ref& to, std::uint32_t id, socketio::frame_set frames,
               const emit_flags& flags, const std::shared_ptr<ack_handler>& done) {
  const nsp_use in(to);
  if (!in) return errc::disconnected;
  auto& home = to.nsp->server().lanes().at(to.home);
  if (!flags.compress) frames.set_plain_only();
  const auto cost = delivery_cost + frames.size_bytes();
  const auto act = [to, id, frames = std::move(frames), flags, done]() -> error_code {
    auto* socket = to.nsp->server().find(to);
    if (socket == nullptr || socket->state != socket_state::connected) return errc::disconnected;
    if (flags.is_volatile && !socket->session->ready_for_volatile()) {
      return drop_volatile(*socket, frames);
    }
    const auto waits = expect_ack(*socket, id, flags.timeout,
                                  [done](result<args> answer) { (*done)(std::move(answer)); });
    if (!waits) {
      lane_event event(nullptr, socket->nsp, socket->home_lane, frames, 0);
      (void)send_now(*socket, event, false);
    }
    return waits;
  };
  if (acting_lane() == &home) return act();
  return server_core::to_error(home.post(
      [&home, act, done] {
        const callback_scope scope(home);
        if (const auto failed = act()) std::exchange(*done, nullptr)(failed);
      },
      cost, kind_of(flags.is_volatile)));
}

void send_ack_request(const socket_ref& to, ack_request&& asked, const emit_flags& flags,
                      ack_handler done) {
  // `done` stays outside of the delivery, so that it can be called if the delivery is refused or
  // finds no socket.
  const auto shared = std::make_shared<ack_handler>(std::move(done));
  if (const auto failed = ask(to, asked.id, std::move(asked.frames), flags, shared)) {
    std::exchange(*shared, nullptr)(failed);
  }
}

// The socket of another node, which is asked as the only member of its own room.
error_code ask_elsewhere(const socket_ref& to, std::string_view event, const args_view& items,
                         emit_flags flags, ack_handler done) {
  constexpr milliseconds longest{60'000};  // if the application sets no limit
  if (!flags.timeout) flags.timeout = longest;
  return broadcast_with_ack(to.in(), only(to, flags), event, items,
                            [done = std::move(done)](const broadcast_answers& all) {
                              if (!all.responses.empty()) return done(all.responses.front());
                              done(all.complete ? errc::disconnected : errc::ack_timeout);
                            });
}

task<result<args>> wait_elsewhere(socket_ref to, std::string event, args values, emit_flags flags) {
  co_return co_await completion<result<args>>([&](auto done) {
    if (const auto failed = ask_elsewhere(to, event, values, flags, done)) done(failed);
  });
}

task<result<args>> wait_for_answer(socket_ref to, emit_flags flags, result<ack_request> asked) {
  if (!asked) co_return as_gone(asked.error());
  co_return co_await completion<result<args>>(
      [&](auto done) { send_ack_request(to, std::move(*asked), flags, std::move(done)); });
}

}  // namespace

error_code emit_with_ack(const socket_ref& to, std::string_view event, const args_view& items,
                         const emit_flags& flags, ack_handler done) {
  if (to.is_elsewhere()) return ask_elsewhere(to, event, items, flags, std::move(done));
  auto asked = encode_ack_request(to.in(), event, items);
  if (!asked) return as_gone(asked.error());
  send_ack_request(to, std::move(*asked), flags, std::move(done));
  return {};
}

task<result<args>> emit_with_ack(const socket_ref& to, std::string_view event,
                                 const args_view& items, const emit_flags& flags) {
  if (to.is_elsewhere()) return wait_elsewhere(to, std::string(event), items.keep(), flags);
  return wait_for_answer(to, flags, encode_ack_request(to.in(), event, items));
}

}  // namespace gossamer::detail
