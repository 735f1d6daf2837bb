#include "actors/handlers/dispatch.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/socketio/read_back.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/ack.hpp"
#include "gossamer/waiting.hpp"

namespace gossamer::detail {
namespace {

void call_own_handlers(socket_core& socket, const invocation& call) {
  // Copied first, because a handler may add or remove handlers of its socket, or disconnect it.
  std::vector<std::shared_ptr<const event_handler>> matching;
  std::erase_if(socket.extras->handlers, [&](const socket_extras::own_handler& one) {
    if (one.event != call.event) return false;
    matching.push_back(one.call);
    return one.once;
  });
  for (const auto& handler : matching) {
    call_user(call.who, call.wants_ack, call.event, [&] { (*handler)(call); });
  }
}

void call_handlers(socket_core& socket, const invocation& call, bool has_name) {
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  const handler_scope named(socket.home(), call.event);
  for (const auto& any : handlers->any) {
    call_user(call.who, {}, call.event, [&] { any(call); });
  }
  if (socket.extras != nullptr && !socket.extras->any.empty()) {
    for (const auto& any : std::vector(socket.extras->any)) {
      call_user(call.who, {}, call.event, [&] { (*any.call)(call); });
    }
  }
  if (!has_name) return;
  if (const auto found = handlers->events.find(call.event); found != handlers->events.end()) {
    for (const auto& handler : found->second) {
      call_user(call.who, call.wants_ack, call.event, [&] { handler(call); });
    }
  }
  if (socket.extras != nullptr && !socket.extras->handlers.empty()) call_own_handlers(socket, call);
}

// An event on its way through the packet middleware of its socket. Owns its arguments, because a
// middleware may answer later.
struct held_event {
  socket_ref who;
  std::string name;
  args arguments;
  std::optional<socketio::ack_id> id;
  bool has_name = false;

  // Calls middleware number `step`; after the last one, the handlers.
  static void run(const std::shared_ptr<held_event>& held, std::size_t step) {
    const nsp_use in(held->who);
    if (!in) return;
    auto* socket = held->who.nsp->server().find(held->who);
    if (socket == nullptr || socket->state != socket_state::connected) return;
    const args_view view = held->arguments.view();
    const invocation call{held->who, held->name, view, held->id};
    if (step >= socket->extras->middleware.size()) {
      return call_handlers(*socket, call, held->has_name);
    }
    const auto handler = socket->extras->middleware[step];
    const next decided([held, step, where = resumption()](admission decision) {
      where.run([held, step, decision = std::move(decision)] {
        if (!decision.refused()) return run(held, step + 1);
        refuse_event(*held, *decision.refused());
      });
    });
    call_user(held->who, held->id, held->name, [&] { (*handler)(call, decided); });
  }

  static void refuse_event(const held_event& held, const refusal& why) {
    const nsp_use in(held.who);
    if (!in) return;
    auto* socket = held.who.nsp->server().find(held.who);
    if (socket == nullptr || socket->extras == nullptr) return;
    const failure refused{"refused", why.message};
    for (const auto& handler : std::vector(socket->extras->errors)) {
      call_user(held.who, {}, "error", [&] { handler(held.who, refused); });
    }
  }
};

}  // namespace

void dispatch_event(socket_core& socket, const socketio::packet& packet) {
  counts_of(socket).events_received.add();
  if (socket_tracer* const tracer = socket.nsp.server().tracer) tracer->on_received(socket, packet);
  const auto ref = socket.ref();
  if (socket.extras != nullptr && !socket.extras->middleware.empty()) {
    return held_event::run(
        std::make_shared<held_event>(held_event{ref, std::string(packet.name()), packet.args.keep(),
                                                packet.id, packet.has_name}),
        0);
  }
  const invocation call{ref, packet.name(), packet.args, packet.id};
  call_handlers(socket, call, packet.has_name);
}

void dispatch_connection(socket_core& socket) {
  const auto ref = socket.ref();
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  counts_of(socket).sockets_admitted.add();
  trace_step(socket, socket_step::connect);
  const handler_scope named(socket.home(), "connection");
  for (const auto& handler : handlers->connection) {
    call_user(ref, {}, "connection", [&] { handler(ref); });
  }
}

namespace {

using end_handlers = std::vector<disconnect_handler>;

void call_end_handlers(socket_core& socket, disconnect_reason reason, std::string_view name,
                       end_handlers nsp_handlers::*of_nsp, end_handlers socket_extras::*own) {
  const auto ref = socket.ref();
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  const handler_scope named(socket.home(), name);
  for (const auto& handler : (*handlers).*of_nsp) {
    call_user(ref, {}, name, [&] { handler(ref, reason); });
  }
  if (socket.extras == nullptr) return;
  for (const auto& handler : std::vector((*socket.extras).*own)) {
    call_user(ref, {}, name, [&] { handler(ref, reason); });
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
  const auto ref = socket.ref();
  for (const auto& handler : std::vector(socket.extras->any_outgoing)) {
    call_user(ref, {}, "any outgoing", [&] { (*handler.call)(ref, packet->name(), packet->args); });
  }
}

void request_stop(socket_core& socket) {
  if (!socket.extras->stop.stop_possible()) return;
  const turn_scope turn(socket.nsp.turns());
  const handler_scope named(socket.home(), "stop_token");
  socket.extras->stop.request_stop();
}

}  // namespace gossamer::detail
