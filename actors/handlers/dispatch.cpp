// Calls the application's handlers when a socket connects, gets or sends an event, or disconnects.
// The namespace's handlers run before the socket's own handlers.
#include "actors/handlers/dispatch.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/socketio/read_back.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/ack.hpp"
#include "gossamer/waiting.hpp"

namespace gossamer::detail {
namespace {

void call_own_handlers(socket_core& socket, const invocation& call) {
  // The handlers are copied first, because each may add or remove handlers, or disconnect the
  // socket.
  std::vector<std::shared_ptr<const event_handler>> matching;
  std::erase_if(socket.extras->handlers, [&](const socket_extras::own_handler& handler) {
    if (handler.event != call.event) return false;
    matching.push_back(handler.call);
    return handler.once;
  });
  for (const auto& handler : matching) {
    call_user(call.sender, call.wants_ack, call.event, [&] { (*handler)(call); });
  }
}

void call_handlers(socket_core& socket, const invocation& call, bool has_name) {
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  const handler_scope watchdog_label(socket.home(), call.event);
  for (const auto& catch_all : handlers->any_incoming) {
    call_user(call.sender, {}, call.event, [&] { catch_all(call); });
  }
  if (socket.extras != nullptr && !socket.extras->any_incoming.empty()) {
    for (const auto& catch_all : std::vector(socket.extras->any_incoming)) {
      call_user(call.sender, {}, call.event, [&] { (*catch_all.call)(call); });
    }
  }
  if (!has_name) return;
  if (const auto event_entry = handlers->events.find(call.event);
      event_entry != handlers->events.end()) {
    for (const auto& handler : event_entry->second) {
      call_user(call.sender, call.wants_ack, call.event, [&] { handler(call); });
    }
  }
  if (socket.extras != nullptr && !socket.extras->handlers.empty()) call_own_handlers(socket, call);
}

// An event on its way through the packet middleware of its socket. Owns its arguments, because a
// middleware may answer later.
struct held_event {
  socket_ref socket_handle;
  std::string name;
  args arguments;
  std::optional<socketio::ack_id> id;
  bool has_name = false;

  // Calls the middleware number `step`, or the event's handlers if no middleware is left.
  static void run(const std::shared_ptr<held_event>& event, std::size_t step) {
    const nsp_use pinned_nsp(event->socket_handle);
    if (!pinned_nsp) return;
    auto* socket = event->socket_handle.nsp->server().find(event->socket_handle);
    if (socket == nullptr || socket->state != socket_state::connected) return;
    const args_view view = event->arguments.view();
    const invocation call{event->socket_handle, event->name, view, event->id};
    if (step >= socket->extras->middleware.size()) {
      return call_handlers(*socket, call, event->has_name);
    }
    const auto handler = socket->extras->middleware[step];
    const next on_decision([event, step, context = resumption()](admission decision) {
      context.run([event, step, decision = std::move(decision)] {
        if (!decision.refused()) return run(event, step + 1);
        refuse_event(*event, *decision.refused());
      });
    });
    call_user(event->socket_handle, event->id, event->name, [&] { (*handler)(call, on_decision); });
  }

  static void refuse_event(const held_event& event, const refusal& rejection) {
    const nsp_use pinned_nsp(event.socket_handle);
    if (!pinned_nsp) return;
    auto* socket = event.socket_handle.nsp->server().find(event.socket_handle);
    if (socket == nullptr || socket->extras == nullptr) return;
    const failure error{"refused", rejection.message};
    for (const auto& handler : std::vector(socket->extras->errors)) {
      call_user(event.socket_handle, {}, "error", [&] { handler(event.socket_handle, error); });
    }
  }
};

}  // namespace

void dispatch_event(socket_core& socket, const socketio::packet& packet) {
  counts_of(socket).events_received.add();
  if (socket_tracer* const tracer = socket.nsp.server().tracer) tracer->on_received(socket, packet);
  const auto socket_handle = socket.ref();
  if (socket.extras != nullptr && !socket.extras->middleware.empty()) {
    return held_event::run(
        std::make_shared<held_event>(held_event{socket_handle, std::string(packet.name()),
                                                packet.args.keep(), packet.id, packet.has_name}),
        0);
  }
  const invocation call{socket_handle, packet.name(), packet.args, packet.id};
  call_handlers(socket, call, packet.has_name);
}

void dispatch_connection(socket_core& socket) {
  const auto socket_handle = socket.ref();
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  counts_of(socket).sockets_admitted.add();
  trace_step(socket, socket_step::connect);
  const handler_scope watchdog_label(socket.home(), "connection");
  for (const auto& handler : handlers->connection) {
    call_user(socket_handle, {}, "connection", [&] { handler(socket_handle); });
  }
}

namespace {

using end_handlers = std::vector<disconnect_handler>;

void call_end_handlers(socket_core& socket, disconnect_reason reason, std::string_view name,
                       end_handlers nsp_handlers::* nsp_list,
                       end_handlers socket_extras::* socket_list) {
  const auto socket_handle = socket.ref();
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  const handler_scope watchdog_label(socket.home(), name);
  for (const auto& handler : (*handlers).*nsp_list) {
    call_user(socket_handle, {}, name, [&] { handler(socket_handle, reason); });
  }
  if (socket.extras == nullptr) return;
  for (const auto& handler : std::vector((*socket.extras).*socket_list)) {
    call_user(socket_handle, {}, name, [&] { handler(socket_handle, reason); });
  }
}

}  // namespace

void dispatch_disconnecting(socket_core& socket, disconnect_reason reason) {
  if (socket_tracer* const tracer = socket.nsp.server().tracer)
    tracer->on_disconnect(socket, reason);
  call_end_handlers(socket, reason, "disconnecting", &nsp_handlers::disconnecting,
                    &socket_extras::disconnecting);
}

void dispatch_disconnect(socket_core& socket, disconnect_reason reason) {
  counts_of(socket).disconnects[static_cast<std::size_t>(reason)].add();
  call_end_handlers(socket, reason, "disconnect", &nsp_handlers::disconnect,
                    &socket_extras::disconnect);
}

void dispatch_outgoing(socket_core& socket, const socketio::frame_set& frames) {
  const auto packet = socketio::read_back(frames, socket.nsp.address().parser);
  if (!packet || packet->type != socketio::packet_type::event) return;
  const auto socket_handle = socket.ref();
  for (const auto& handler : std::vector(socket.extras->any_outgoing)) {
    call_user(socket_handle, {}, "any outgoing",
              [&] { (*handler.call)(socket_handle, packet->name(), packet->args); });
  }
}

void request_stop(socket_core& socket) {
  if (!socket.extras->stop.stop_possible()) return;
  const turn_scope turn(socket.nsp.turns());
  const handler_scope watchdog_label(socket.home(), "stop_token");
  socket.extras->stop.request_stop();
}

}  // namespace gossamer::detail
