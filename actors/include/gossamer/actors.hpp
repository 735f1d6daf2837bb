// For programs that use CAF: sockets as actors. The only public header that includes CAF.
//
// Every Socket.IO socket is an actor. Its handle, from `actor_of`, accepts the messages below, can
// be monitored and linked, and ends when the socket disconnects. Messages to it keep their order
// with everything else that the same sender does to the socket.
//
// Any actor can be a member of a room, which is a CAF group:
//
//     self->join(room);   // of io.room("/desk", "lobby"): a room_event for each broadcast to it
//
//     self->send(room, gossamer::make_event("said", "hi"));   // to all in the room but `self`
//
// A member gets one room_event for each of its rooms that a broadcast is for, in FIFO order for
// each sender and room, and none if it is in a room of `except`. It does not count in room_size and
// fetch_sockets and gives no acks. It stays a member until it leaves or ends, because the room
// holds a handle to it. When the server stops, members get an exit message (user_shutdown). What an
// actor does to a room passes through the lanes' queues: it takes effect later, in the order of the
// calls.
//
// A handler asks an actor on behalf of its socket, see `request`:
//
//     io.on("price", [desk](gossamer::socket s, std::string symbol, gossamer::ack reply) {
//       gossamer::request(s, desk, 2s, price_wanted{symbol}).answer<double>(reply);
//     });
#pragma once

#if __cplusplus < 202002L
#error "gossamer: C++20 is needed: -std=c++20, or in CMake a link to gossamer::gossamer"
#endif

#include "gossamer/log.hpp"
#include "gossamer/nsp.hpp"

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
#include <fmt/format.h>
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
/// An event with any values that `socket.emit` accepts.
template <class... Ts>
[[nodiscard]] emit_event make_event(std::string name, const Ts&... values) {
  return {std::move(name), make_args(values...)};
}
/// Puts the socket into rooms, or takes it out of them.
struct join_rooms {
  std::vector<std::string> names;
};
struct leave_rooms {
  std::vector<std::string> names;
};
/// Ends the socket; with `close` the client's whole connection.
struct disconnect_socket {
  bool close = false;
};

/// A broadcast, as an actor in the room gets it.
struct room_event {
  std::string nsp;
  std::string room;
  std::string name;
  args arguments;
  std::string from;  // id of the socket whose handler emitted it (`socket.to(room)`), or empty
};

/// The lanes of the program's own actor system. The options of `server` describe them.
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
/// With this number of lanes. 0: one for each core.
void configure(caf::actor_system_config& config, std::size_t lanes = 0);

/// A room as a group. The room lives as long as a handle to the group. Empty if the server has
/// stopped. A parent namespace has no rooms of its own: actors join those of its children. Any
/// thread.
[[nodiscard]] caf::group room_of(const nsp& space, std::string_view room);

/// The actor of a socket; empty if the socket is gone. *Lane*.
[[nodiscard]] caf::actor actor_of(const socket& target);

class entity;
/// The actor of an entity, in its handler. It can be monitored, and ends when the entity stops or
/// moves. An exit message stops the entity as if it were idle.
[[nodiscard]] caf::actor actor_of(entity& self);

/// A socket's disconnect reason as `down_msg` and `exit_msg` have it: category `sio`, and the
/// number of the reason + 1 as code.
[[nodiscard]] caf::error exit_reason_of(disconnect_reason reason);

namespace detail {

/// The result of a request: an answer, or a code that says why there is none.
struct actor_answer {
  caf::message values;
  error_code code;
  caf::error why;  // CAF's error, or `code` in category `gossamer`
};
/// `values` as a T; a T of void stands for no values.
template <class T>
[[nodiscard]] result<T> answer_as(actor_answer& response) {
  // In place, because a T such as bool could be made from an error code.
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
/// On whose behalf an actor is asked: of a socket, or of a namespace.
using requester = std::variant<socket_ref, nsp_ref>;
/// `done` is called once: on the socket's lane, on that of the calling handler, or on the first one
/// if the caller is no handler. At once if nothing can be asked.
void ask_actor(const requester& origin, caf::strong_actor_ptr target, caf::message message,
               std::chrono::milliseconds timeout, answer_handler done);
[[nodiscard]] task<actor_answer> ask_actor(requester origin, caf::strong_actor_ptr target,
                                           caf::message message, std::chrono::milliseconds timeout);
[[nodiscard]] inline nsp_ref nsp_of_requester(const requester& origin) {
  const auto* const socket = std::get_if<socket_ref>(&origin);
  return socket == nullptr ? std::get<nsp_ref>(origin) : socket->in();
}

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

/// A request to an actor, which `then`, `answer` or `as` sends. They complete once, like a handler
/// of the socket; without one, on the lane of the caller:
///   - with the answer;
///   - `errc::ack_timeout`: there was none in time;
///   - `errc::disconnected`: the socket has disconnected; its `disconnect` handlers run later;
///   - `errc::bad_arguments`: the answer is not a T;
///   - `errc::request_failed`: the actor answered with an error, or had ended before. If it ends
///     later without an answer, the request ends by its timeout;
///   - the other errors of errc, if the actor is on another node.
/// Limits: 65,536 open requests and acks for each socket. 262,144 requests without a socket in a
/// process; further ones get `errc::lane_full`. When the server stops, these are dropped.
class [[nodiscard]] actor_request {
 public:
  actor_request(const detail::requester& origin, caf::strong_actor_ptr target, caf::message message,
                std::chrono::milliseconds timeout)
      : origin_(origin),
        target_(std::move(target)),
        message_(std::move(message)),
        timeout_(timeout) {}

  /// `on_answer(result<T>)`.
  template <class F>
  void then(F on_answer) {
    using value = typename detail::answer_parameter<F>::type::value_type;
    send([on_result = detail::callback(origin_nsp(), "request", std::move(on_answer))](
             detail::actor_answer response) { on_result(detail::answer_as<value>(response)); });
  }
  /// `on_answer(T)`, or `on_answer()` for an answer without values. `on_error(const caf::error&)`
  /// gets the error of the actor or CAF, or one of category `gossamer` with the number of the errc.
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
  /// Gives the answer, a T, to the client's ack. An error becomes a failure.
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
  /// For coroutines: `co_await gossamer::request(...).as<T>()`.
  template <class T>
  [[nodiscard]] task<result<T>> as() {
    return convert<T>(
        detail::ask_actor(origin_, std::move(target_), std::move(message_), timeout_));
  }

  /// An errc as the error of `then`.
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

/// Another name that released programs use.
using socket_request = actor_request;

namespace detail {
/// What `request` returns. A request with a name has outlived the temporaries of its arguments, so
/// it can always be awaited.
template <await_hazard Hazard>
class [[nodiscard]] prepared_request : public actor_request {
 public:
  using actor_request::actor_request;
  template <class T>
  [[nodiscard]] task<result<T>> as() & {
    return actor_request::as<T>();
  }
  template <class T>
  [[nodiscard]] checked_task<result<T>, Hazard> as() && {
    return actor_request::as<T>();
  }
};
template <class Handle, class... Ts>
[[nodiscard]] prepared_request<hazard_of_values<Ts...>> prepare_request(
    const requester& origin, const Handle& target, std::chrono::milliseconds timeout,
    Ts&&... values) {
  static_assert(sizeof...(Ts) != 0, "gossamer: a request needs at least one value");
  return {origin, caf::actor_cast<caf::strong_actor_ptr>(target),
          caf::make_message(std::forward<Ts>(values)...), timeout};
}
}  // namespace detail

/// Asks an actor on behalf of a socket. The actor sees the socket as the sender. Any thread.
template <class Handle, class... Ts>
[[nodiscard]] auto request(const socket& on_behalf_of, const Handle& target,
                           std::chrono::milliseconds timeout, Ts&&... values) {
  return detail::prepare_request(on_behalf_of.ref(), target, timeout, std::forward<Ts>(values)...);
}
/// The same where there is no socket: in routes, handshake middleware and functions of
/// `server::after`. The answer comes on the lane of the caller.
template <class Handle, class... Ts>
[[nodiscard]] auto request(const nsp& on_behalf_of, const Handle& target,
                           std::chrono::milliseconds timeout, Ts&&... values) {
  return detail::prepare_request(on_behalf_of.ref(), target, timeout, std::forward<Ts>(values)...);
}

}  // namespace gossamer

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::emit_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::room_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::join_rooms)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::leave_rooms)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::disconnect_socket)
