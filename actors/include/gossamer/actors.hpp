// Connects a program's CAF actors with sockets and rooms. CAF is the C++ Actor Framework. This is
// the only public header that includes CAF.
//
// Every Socket.IO socket is an actor. Its handle, from `actor_of`, accepts the messages below, can
// be monitored and linked, and ends when the socket disconnects. Messages to it keep their order
// with everything else that the same sender does to the socket. A request is answered when the
// message has been applied, and fails with `caf::sec::request_receiver_down` if the socket has
// gone.
//
// Handles, groups and the messages below can be sent to other nodes, and work there as they do
// here. See docs/api/actors.md.
//
// Any actor can be a member of a room, which is a CAF group:
//
//     const caf::group room = io.room("/desk", "lobby");
//     self->join(room);   // The actor gets a room_event for each broadcast to the room.
//     self->send(room, gossamer::make_event("said", "hi"));   // All other members get the event.
//
// Any other message for the group goes to all actors in the room, on all nodes, and to no socket.
//
// A member gets one room_event for each of its rooms that a broadcast is for, in FIFO order for
// each sender and room, and none if it is in a room of `except`. It does not count in room_size and
// fetch_sockets and gives no acks. It stays a member until it leaves or ends, because the room
// holds a handle to it. When the server stops, members get an exit message (user_shutdown). What an
// actor does to a room passes through the lanes' queues: it takes effect later, in the order of the
// calls. A member that falls too far behind misses events; see docs/reference/fairness.md.
//
// A handler asks an actor on behalf of its socket, see `request`:
//
//     io.on("price", [desk](gossamer::socket client, std::string symbol, gossamer::ack reply) {
//       gossamer::request(client, desk, 2s, price_wanted{symbol}).answer<double>(reply);
//     });
#pragma once

#include "gossamer/detail/actor_tasks.hpp"
#include "gossamer/detail/data_types.hpp"
#include "gossamer/detail/described_messages.hpp"
#include "gossamer/detail/format.hpp"
#include "gossamer/detail/typed_actors.hpp"
#include "gossamer/log.hpp"
#include "gossamer/nsp.hpp"
#include "gossamer/supervisor_options.hpp"

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/error.hpp>
#include <caf/group.hpp>
#include <caf/message.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer {

/// Sends an event to the client of the socket that gets this message.
struct emit_event {
  std::string name;
  args arguments;
};
/// Builds an `emit_event` from any values that `socket.emit` accepts.
template <class... Ts>
[[nodiscard]] emit_event make_event(std::string name, const Ts&... values) {
  return {std::move(name), make_args(values...)};
}
/// Sends an event to the client, and asks for its ack. A request is answered with a `client_ack`,
/// or fails with `errc::ack_timeout` if the client has not answered within `timeout`.
struct emit_event_with_ack {
  emit_event event;
  std::chrono::milliseconds timeout{60'000};
};
/// The arguments with which a client has answered an `emit_event_with_ack`.
struct client_ack {
  args arguments;
};
/// These two messages put the receiving socket into rooms, and take it out of rooms.
struct join_rooms {
  std::vector<std::string> names;
};
struct leave_rooms {
  std::vector<std::string> names;
};
/// Ends the receiving socket. With `close`, the client's whole connection ends.
struct disconnect_socket {
  bool close = false;
};

/// A broadcast, as an actor in the room gets it.
struct room_event {
  std::string nsp;
  std::string room;
  std::string name;
  args arguments;
  /// The id of the socket that emitted the event with `socket.to(room)`. Empty for other senders.
  std::string from;
};

namespace detail {
template <class Message>
concept actor_message = is_one_of<Message, emit_event, emit_event_with_ack, client_ack, join_rooms,
                                  leave_rooms, disconnect_socket, room_event>;
template <actor_message Message>
inline constexpr bool is_only_for_messages<Message> = true;
}  // namespace detail

/// CAF calls these two functions to carry the messages above to another node, also as fields of
/// the program's own messages.
template <detail::actor_message Message>
caf::error inspect(caf::serializer& sink, Message& message);
template <detail::actor_message Message>
caf::error inspect(caf::deserializer& source, Message& message);

/// The options for the lanes of a program's own actor system. `gossamer::options` describes the
/// fields of the same names.
struct system_options {
  std::size_t lanes = 0;
  bool polled = false;
  bool pin_cpus = false;
  std::size_t lane_inbox_bytes_max = std::size_t{64} << 20U;
  std::chrono::milliseconds slow_handler{100};
  /// True if a server on this system will have the option `cluster`. It costs a thread.
  bool cluster = false;
  logger log = default_logger();
};

/// Makes an actor system with this configuration run on lanes and know rooms as groups:
/// `system.groups().get("room", "/desk,lobby")` is a room of the oldest server with that namespace.
/// Call it once, before you construct the system.
void configure(caf::actor_system_config& config, const system_options& settings);
/// Configures the system with default options and this number of lanes. 0 means one for each core.
void configure(caf::actor_system_config& config, std::size_t lanes = 0);

/// Returns a room as a group, or an empty group if the server has stopped. The room lives as long
/// as a handle to the group. A parent namespace has no rooms of its own, so actors join the rooms
/// of its children.
/// Runs on: any thread.
[[nodiscard]] caf::group room_of(const nsp& space, std::string_view room);

/// Returns the actor of a socket, or an empty handle if the socket is gone.
/// Runs on: the socket's lane, in a callback.
[[nodiscard]] caf::actor actor_of(const socket& target);

class entity;
/// Returns the actor of the entity whose handler is running. The actor can be monitored, and ends
/// when the entity stops or moves. An exit message stops the entity as if it were idle.
[[nodiscard]] caf::actor actor_of(entity& self);

/// Converts a socket's disconnect reason to the error in its `down_msg` and `exit_msg`. The
/// category is `sio`, and the code is the number of the reason plus 1.
[[nodiscard]] caf::error exit_reason_of(disconnect_reason reason);

namespace detail {
[[nodiscard]] caf::actor supervise(caf::actor_system& system, std::function<caf::actor()> factory,
                                   supervisor_options options, signature_source signatures);
}  // namespace detail

/// Starts `options.count` actors with `factory()`, and starts each again when it fails. Returns one
/// handle for all of them, of the factory's type. An actor that ends normally or with
/// `user_shutdown` has not failed, and is not replaced.
///
/// The supervisor ends when its last actor has, when it gives up, or after an exit message, which
/// its actors get after all waiting messages, and after up to 5 s for promised answers. Its
/// monitors then get the reason. Like any actor, it also ends when no handle and no name holds it.
///
/// Messages wait in one queue, so an actor that fails loses none that it has not begun. A request
/// that an ending actor has taken but not answered fails with `errc::outcome_unknown`. A
/// `gossamer::request` whose time runs out in the queue is dropped.
/// Runs on: any thread. The factory runs on a lane, one call at a time, and may throw.
/// Limits: while 65,536 messages or 32 MiB of strings wait, requests get `errc::link_full`. At 16
/// times as much, messages without an answer are dropped and logged.
/// Errors: throws std::invalid_argument for a bad option.
template <class Factory>
[[nodiscard]] auto supervise(caf::actor_system& system, Factory factory,
                             const supervisor_options& options = {}) {
  static_assert(std::invocable<Factory&>,
                "gossamer: the factory of a supervisor takes no arguments");
  using typed = detail::typed_handle<typename detail::actor_factory<Factory>::handle>;
  return typed::from(detail::supervise(
      system, std::bind_front(detail::actor_factory<Factory>::erased(std::move(factory)), 0),
      options, typed::signatures));
}

/// Makes a coroutine that returns a `task<T>` a message handler of the actor `self`. It answers
/// with the T, or with the value of a `result<T>`, whose error becomes `errc::request_failed`.
///
/// After each `co_await` of a gossamer operation the coroutine continues inside the actor, so it
/// may use the actor's state. Its captures and arguments live as long as it does. An exception ends
/// the actor, as in any handler. If the actor ends first, the coroutine is destroyed, and the
/// request fails with `errc::outcome_unknown`.
///
/// Until an exclusive handler ends, the actor handles no other message, not even an exit message.
template <class Handler>
[[nodiscard]] detail::actor_coroutine<Handler> exclusive(caf::scheduled_actor* self,
                                                         Handler handler) {
  return {self, std::make_shared<Handler>(std::move(handler)), /*is_exclusive=*/true};
}
/// Works like `exclusive`, but the actor handles other messages while the coroutine waits.
template <class Handler>
[[nodiscard]] detail::actor_coroutine<Handler> interleaved(caf::scheduled_actor* self,
                                                           Handler handler) {
  return {self, std::make_shared<Handler>(std::move(handler)), /*is_exclusive=*/false};
}

namespace detail {

/// The result of a request: an answer, or a code that says why there is none.
struct actor_answer {
  caf::message values;
  error_code code;
  caf::error why;  // CAF's error, or `code` in category `gossamer`
};
/// Converts the values of a response to a T. A T of void stands for a response without values.
template <class T>
[[nodiscard]] result<T> answer_as(actor_answer& response) {
  // The result is constructed in place, because a T such as bool could be made from an error code.
  if (response.code) return result<T>(boost::system::in_place_error, response.code);
  if constexpr (std::is_void_v<T>) {
    if (response.values.empty()) return {};
  } else {
    if (response.values.template match_elements<T>()) {
      return result<T>(boost::system::in_place_value,
                       std::move(response.values.template get_mutable_as<T>(0)));
    }
  }
  return result<T>(boost::system::in_place_error, make_error_code(errc::bad_arguments));
}

using answer_handler = std::function<void(actor_answer)>;
/// The socket or namespace on whose behalf an actor is asked.
using requester = std::variant<socket_ref, nsp_ref>;
/// Sends a request to an actor, and calls `done` once: on the socket's lane, or else on the lane of
/// the calling handler, or else on the first lane. If the request cannot be sent, `done` is called
/// at once.
void ask_actor(const requester& origin, caf::strong_actor_ptr target, caf::message message,
               std::chrono::milliseconds timeout, answer_handler done);
[[nodiscard]] task<actor_answer> ask_actor(requester origin, caf::strong_actor_ptr target,
                                           caf::message message, std::chrono::milliseconds timeout);
[[nodiscard]] inline nsp_ref nsp_of_requester(const requester& origin) {
  const auto* const socket = std::get_if<socket_ref>(&origin);
  return socket == nullptr ? std::get<nsp_ref>(origin) : socket->in();
}

/// Finds the parameter type of a callback, which is void if the callback has no parameter.
template <class F>
struct answer_parameter : answer_parameter<decltype(&F::operator())> {};
template <class C, class R, class P>
struct answer_parameter<R (C::*)(P) const> {
  using type = std::decay_t<P>;
};
template <class C, class R, class P>
struct answer_parameter<R (C::*)(P)> : answer_parameter<R (C::*)(P) const> {};
template <class C, class R>
struct answer_parameter<R (C::*)() const> {
  using type = void;
};
template <class C, class R>
struct answer_parameter<R (C::*)()> : answer_parameter<R (C::*)() const> {};

}  // namespace detail

/// A request to an actor, which `then`, `answer` or `as` sends. The request completes once, as a
/// handler of its socket, or on the caller's lane if it has no socket. Its result is one of these:
///   - the answer;
///   - `errc::ack_timeout`: no answer has come in time;
///   - `errc::disconnected`: the socket has disconnected; its `disconnect` handlers run later;
///   - `errc::bad_arguments`: the answer is not a T;
///   - `errc::request_failed`: the actor answered with an error, or had ended before. If it ends
///     later without an answer, the request ends by its timeout;
///   - the other errors of errc, if the actor is on another node, supervised, or asked by its name.
/// Limits: a socket may have 65,536 open requests and acks. A process may have 262,144 requests
/// without a socket; further requests get `errc::lane_full`. Requests without a socket are dropped
/// when the server stops. The event whose handler sends a request counts against its client's
/// budget until the request has completed and the actor has handled it.
class [[nodiscard]] actor_request {
 public:
  actor_request(const detail::requester& origin, caf::strong_actor_ptr target, caf::message message,
                std::chrono::milliseconds timeout)
      : origin_(origin),
        target_(std::move(target)),
        message_(std::move(message)),
        timeout_(timeout) {}

  /// Sends the request, and calls `on_answer(result<T>)` with its result.
  template <class F>
  void then(F on_answer) {
    using value = typename detail::answer_parameter<F>::type::value_type;
    send([on_result = detail::callback(origin_nsp(), "request", std::move(on_answer))](
             detail::actor_answer response) { on_result(detail::answer_as<value>(response)); });
  }
  /// Sends the request, and calls `on_answer(T)`, or `on_answer()` for an answer without values.
  /// `on_error(const caf::error&)` gets the error of the actor or CAF, or an error of category
  /// `gossamer` with the number of the errc.
  template <class F, class E>
  void then(F on_answer, E on_error) {
    using value = typename detail::answer_parameter<F>::type;
    send([on_answer = detail::callback(origin_nsp(), "request", std::move(on_answer)),
          on_error = detail::callback(origin_nsp(), "request", std::move(on_error))](
             detail::actor_answer response) {
      auto answer = detail::answer_as<value>(response);
      if (!answer) {
        on_error(response.code ? response.why : error_of(answer.error()));
      } else if constexpr (std::is_void_v<value>) {
        on_answer();
      } else {
        on_answer(std::move(*answer));
      }
    });
  }
  /// Sends the request, and gives its answer, a T, to the client's ack. An error becomes a failure.
  template <class T>
  void answer(ack reply) {
    send([reply = std::move(reply)](detail::actor_answer response) {
      const auto answer = detail::answer_as<T>(response);
      if (!answer) return reply.fail(answer.error());
      if constexpr (std::is_void_v<T>) {
        (void)reply();
      } else {
        (void)reply(*answer);
      }
    });
  }
  /// Returns the request as a task for coroutines: `co_await gossamer::request(...).as<T>()`.
  template <class T>
  [[nodiscard]] task<result<T>> as() {
    return convert<T>(
        detail::ask_actor(origin_, std::move(target_), std::move(message_), timeout_));
  }

  /// Converts an errc to the error that `then` passes to `on_error`.
  [[nodiscard]] static caf::error error_of(const error_code& code);

 private:
  [[nodiscard]] detail::nsp_ref origin_nsp() const { return detail::nsp_of_requester(origin_); }
  void send(detail::answer_handler done) {
    detail::ask_actor(origin_, std::move(target_), std::move(message_), timeout_, std::move(done));
  }
  template <class T>
  static task<result<T>> convert(task<detail::actor_answer> answer) {
    auto response = co_await answer;
    co_return detail::answer_as<T>(response);
  }

  detail::requester origin_;
  caf::strong_actor_ptr target_;
  caf::message message_;
  std::chrono::milliseconds timeout_;
};

namespace detail {
template <class Handle, class... Ts>
[[nodiscard]] actor_request prepare_request(const requester& origin, const Handle& target,
                                            std::chrono::milliseconds timeout, Ts&&... values) {
  static_assert(sizeof...(Ts) != 0, "gossamer: a request needs at least one value");
  static_assert(takes_message<Handle, caf::detail::strip_and_convert_t<Ts>...>,
                "gossamer: this typed actor has no signature for the values of the request");
  return {origin, caf::actor_cast<caf::strong_actor_ptr>(target),
          caf::make_message(std::forward<Ts>(values)...), timeout};
}
}  // namespace detail

/// Asks an actor on behalf of a socket. The actor sees the socket as the sender. Any thread.
template <class Handle, class... Ts>
[[nodiscard]] actor_request request(const socket& on_behalf_of, const Handle& target,
                                    std::chrono::milliseconds timeout, Ts&&... values) {
  return detail::prepare_request(on_behalf_of.ref(), target, timeout, std::forward<Ts>(values)...);
}
/// Asks an actor from code that has no socket: routes, handshake middleware and functions of
/// `server::after`. The answer comes on the lane of the caller.
template <class Handle, class... Ts>
[[nodiscard]] actor_request request(const nsp& on_behalf_of, const Handle& target,
                                    std::chrono::milliseconds timeout, Ts&&... values) {
  return detail::prepare_request(on_behalf_of.ref(), target, timeout, std::forward<Ts>(values)...);
}

}  // namespace gossamer
