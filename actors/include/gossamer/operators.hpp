// Operators choose the receivers and the flags of an emit or a command, for one socket or many:
// `socket.timeout(5s).emit(...)`, `io.to("lobby").except("muted").emit(...)`.
//
// Operators are values that never change: each method returns a changed copy, so an operator can be
// stored and used again. Any thread may use them.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/selection.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {

/// The answers of many clients, each as a T.
template <class T>
struct typed_answers {
  static_assert(!std::is_void_v<T>, "gossamer: this event has no answer: use emit_with_ack");

  bool complete = true;  // False if answers were missing when the time ran out.
  std::vector<T> responses;
  std::vector<args> malformed;       // The answers that do not convert to a T.
  std::vector<std::string> missing;  // The nodes that are still members, and owe answers.
  std::vector<std::string> gone;     // The nodes that died or left while they owed answers.
};

namespace detail {

/// Converts a client's answer to a T. Returns nothing if it is not a T, or if the codec throws.
template <class T>
std::optional<T> answer_in(const args& answer) try {
  if constexpr (is_values<T>::value) {
    return [&]<std::size_t... I>(std::index_sequence<I...>) -> std::optional<T> {
      [[maybe_unused]] auto parts =
          std::make_tuple(answer.template get<std::tuple_element_t<I, T>>(I)...);
      if (!(std::get<I>(parts) && ...)) return std::nullopt;
      return T(std::move(*std::get<I>(parts))...);
    }(std::make_index_sequence<std::tuple_size_v<T>>());
  } else {
    auto value = answer.template get<T>(0);
    if (!value) return std::nullopt;
    return std::move(*value);
  }
} catch (...) {
  return std::nullopt;
}

template <class T>
result<T> result_in(const result<args>& raw_answer) {
  // The result is constructed in place, because a T such as bool could be made from an error code.
  using boost::system::in_place_error;
  if (!raw_answer) return result<T>(in_place_error, raw_answer.error());
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    auto value = answer_in<T>(*raw_answer);
    if (!value) return result<T>(in_place_error, make_error_code(errc::bad_arguments));
    return result<T>(boost::system::in_place_value, std::move(*value));
  }
}

template <class T>
task<result<T>> as_typed(task<result<args>> answer) {
  const auto raw_answer = co_await answer;
  co_return result_in<T>(raw_answer);
}

template <class T>
task<typed_answers<T>> as_typed(task<broadcast_answers> answers) {
  auto raw_answers = co_await answers;
  typed_answers<T> collected{
      raw_answers.complete, {}, {}, std::move(raw_answers.missing), std::move(raw_answers.gone)};
  for (auto& response : raw_answers.responses) {
    if (auto value = answer_in<T>(response)) {
      collected.responses.push_back(std::move(*value));
    } else {
      collected.malformed.push_back(std::move(response));
    }
  }
  co_return collected;
}

/// Calls `use(arguments, callback)`, where the callback is the last value.
template <class Use, class Tuple, std::size_t... I>
auto split_last(Use&& use, const Tuple& values, std::index_sequence<I...>) {
  return use(args_builder(std::get<I>(values)...).view(), std::get<sizeof...(I)>(values));
}

/// The methods that sockets, namespaces and servers have in common. Each forwards to the operator
/// that `Self::sender()` returns.
template <class Self>
class emitter {
 public:
  /// Sends an event: `emit("event", values...)`. A callback as the last argument asks for answers.
  template <class... Ts>
  auto emit(Ts&&... event_and_values) const {
    return sender().emit(std::forward<Ts>(event_and_values)...);
  }
  /// `send` and `write` emit the event `message`.
  template <class... Ts>
  auto send(const Ts&... values) const {
    return sender().emit("message", values...);
  }
  template <class... Ts>
  auto write(const Ts&... values) const {
    return sender().emit("message", values...);
  }
  template <class... Ts>
  [[nodiscard]] auto emit_with_ack(const Ts&... event_and_values) const {
    return sender().emit_with_ack(event_and_values...);
  }
  [[nodiscard]] auto volatile_() const { return sender().volatile_(); }
  [[nodiscard]] auto compress(bool enabled) const { return sender().compress(enabled); }
  [[nodiscard]] auto timeout(std::chrono::milliseconds limit) const {
    return sender().timeout(limit);
  }

  friend bool operator==(const emitter&, const emitter&) = default;

 private:
  [[nodiscard]] auto sender() const { return static_cast<const Self&>(*this).sender(); }
};

/// Begins a broadcast with the operator that `Self::broadcast()` returns.
template <class Self>
class broadcaster {
 public:
  [[nodiscard]] auto to(room_names rooms) const { return all().to(std::move(rooms)); }
  [[nodiscard]] auto in(room_names rooms) const { return all().to(std::move(rooms)); }
  [[nodiscard]] auto except(room_names rooms) const { return all().except(std::move(rooms)); }
  /// Selects only sockets of this node.
  [[nodiscard]] auto local() const { return all().local(); }

  friend bool operator==(const broadcaster&, const broadcaster&) = default;

 private:
  [[nodiscard]] auto all() const { return static_cast<const Self&>(*this).broadcast(); }
};

/// The operations on all sockets of a namespace. Each forwards to the operator `Self::all()`.
template <class Self>
class nsp_wide : public emitter<nsp_wide<Self>>, public broadcaster<nsp_wide<Self>> {
 public:
  [[nodiscard]] auto fetch_sockets() const { return broadcast().fetch_sockets(); }
  [[nodiscard]] auto count_sockets() const { return broadcast().count_sockets(); }
  auto sockets_join(room_names rooms) const { return broadcast().sockets_join(std::move(rooms)); }
  auto sockets_leave(room_names rooms) const { return broadcast().sockets_leave(std::move(rooms)); }
  auto disconnect_sockets(bool close = false) const {
    return broadcast().disconnect_sockets(close);
  }
  auto close_connections() const { return broadcast().close_connections(); }

  friend bool operator==(const nsp_wide&, const nsp_wide&) = default;

 private:
  friend class emitter<nsp_wide>;
  friend class broadcaster<nsp_wide>;
  [[nodiscard]] auto broadcast() const { return static_cast<const Self&>(*this).all(); }
  [[nodiscard]] auto sender() const { return broadcast(); }
};

}  // namespace detail

class broadcast_operator;

/// One socket, with flags for the next operation. `socket.volatile_()`, `compress` and `timeout`
/// return it.
class socket_operator : public detail::broadcaster<socket_operator> {
 public:
  explicit socket_operator(const detail::socket_ref& target, detail::emit_flags flags = {})
      : target_(target), flags_(std::move(flags)) {}

  // -- flags --------------------------------------------------------------------------------------

  /// Lets the event be dropped if the client is busy, which means that bytes from an earlier turn
  /// of the lane are unsent, or that no poll is waiting.
  [[nodiscard]] socket_operator volatile_() const;
  [[nodiscard]] socket_operator compress(bool enabled) const;
  /// An ack that does not arrive in this time ends with `errc::ack_timeout`.
  [[nodiscard]] socket_operator timeout(std::chrono::milliseconds limit) const;

  /// Selects all other sockets of the namespace, and keeps the flags. `to`, `in`, `except` and
  /// `local` narrow this selection.
  [[nodiscard]] broadcast_operator broadcast() const;

  // -- to this socket -----------------------------------------------------------------------------

  /// Sends an event. If the last argument is callable with `result<args>`, the client is asked for
  /// an answer. The callable runs once, on the socket's lane, with the answer, `errc::ack_timeout`
  /// or `errc::disconnected`. Errors: disconnected, dropped (volatile), reserved_event_name.
  template <class... Ts>
  error_code emit(std::string_view name, const Ts&... values) const {
    if constexpr (std::is_invocable_v<detail::last_of_t<Ts...>, result<args>>) {
      return detail::split_last(
          [&](const args_view& arguments, const auto& done) {
            return detail::emit_with_ack(target_, name, arguments, flags_,
                                         detail::callback(target_.in(), "ack", done));
          },
          std::tuple<const Ts&...>(values...), std::make_index_sequence<sizeof...(Ts) - 1>());
    } else {
      return detail::emit(target_, name, args_builder(values...).view(), flags_);
    }
  }
  /// This overload lets the argument of a typed event be written in braces.
  template <class Answer, class Argument>
  error_code emit(const typed_event<Answer, Argument>& contract,
                  const std::type_identity_t<Argument>&& value) const {
    return emit(contract, value);
  }
  /// Sends a typed event. A callback as the last argument takes a `result<Answer>`.
  template <class Answer, class... Arguments, class... Ts>
  error_code emit(const typed_event<Answer, Arguments...>& contract, const Ts&... values) const {
    detail::check_emit<result<Answer>, Ts...>(contract);
    if constexpr (std::is_invocable_v<detail::last_of_t<Ts...>, result<Answer>>) {
      return detail::split_last(
          [&](const args_view& arguments, const auto& done) {
            auto on_answer = [function = detail::callback(target_.in(), "ack", done)](
                                 const result<args>& answer) {
              function(detail::result_in<Answer>(answer));
            };
            return detail::emit_with_ack(target_, contract.name, arguments, flags_,
                                         std::move(on_answer));
          },
          std::tuple<const Ts&...>(values...), std::make_index_sequence<sizeof...(Ts) - 1>());
    } else {
      return emit(contract.name, values...);
    }
  }

  /// `send` and `write` emit the event `message`.
  template <class... Ts>
  error_code send(const Ts&... values) const {
    return emit("message", values...);
  }
  template <class... Ts>
  error_code write(const Ts&... values) const {
    return emit("message", values...);
  }

  /// Sends an event and waits for the arguments of the answer.
  template <class... Ts>
  [[nodiscard]] task<result<args>> emit_with_ack(std::string_view name, const Ts&... values) const {
    return detail::emit_with_ack(target_, name, args_builder(values...).view(), flags_);
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<result<args>> emit_with_ack(const typed_event<Answer, Arguments...>& contract,
                                                 const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return emit_with_ack(contract.name, values...);
  }
  /// Sends an event and waits for the answer as a T. Errors: ack_timeout, disconnected,
  /// bad_arguments.
  template <class T, class... Ts>
  [[nodiscard]] task<result<T>> ask(std::string_view name, const Ts&... values) const {
    return detail::as_typed<T>(emit_with_ack(name, values...));
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<result<Answer>> ask(const typed_event<Answer, Arguments...>& contract,
                                         const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return ask<Answer>(contract.name, values...);
  }
  /// This overload lets the argument of a typed event be written in braces.
  template <class Answer, class Argument>
  [[nodiscard]] task<result<Answer>> ask(const typed_event<Answer, Argument>& contract,
                                         const std::type_identity_t<Argument>&& value) const {
    return ask(contract, value);
  }

 private:
  detail::socket_ref target_;
  detail::emit_flags flags_;
};

using broadcast_answers = detail::broadcast_answers;
using counted_sockets = detail::counted_sockets;
using applied_commands = detail::applied_commands;

/// Another socket as `fetch_sockets` found it: its state at that time, and operations that reach it
/// wherever it is. Any thread.
class remote_socket : public detail::emitter<remote_socket> {
 public:
  explicit remote_socket(detail::socket_snapshot snapshot) : snapshot_(std::move(snapshot)) {}

  /// Returns the socket's id. For a socket of a Node server, the id may be any text.
  [[nodiscard]] std::string id() const;
  [[nodiscard]] const gossamer::handshake& handshake() const { return snapshot_.handshake; }
  /// Returns the socket's rooms, including the room named after its id.
  [[nodiscard]] const std::vector<std::string>& rooms() const { return snapshot_.rooms; }
  /// Returns the JSON text of the socket's `data()`.
  [[nodiscard]] const std::string& data_json() const { return snapshot_.data_json; }
  [[nodiscard]] const detail::socket_ref& ref() const { return snapshot_.ref; }
  /// Sends an event and waits for the typed answer, as `socket::ask` does.
  template <class... Answer, class... Ts>
  [[nodiscard]] auto ask(Ts&&... event_and_values) const {
    return sender().ask<Answer...>(std::forward<Ts>(event_and_values)...);
  }
  error_code join(room_names rooms) const;
  error_code leave(room_names rooms) const;
  error_code disconnect(bool close = false) const;

 private:
  friend class detail::emitter<remote_socket>;
  [[nodiscard]] socket_operator sender() const { return socket_operator(snapshot_.ref, flags()); }
  [[nodiscard]] detail::emit_flags flags() const {
    return {/*is_volatile=*/false, /*compress=*/true, /*timeout=*/{}, snapshot_.foreign_id};
  }
  detail::socket_snapshot snapshot_;
};

/// The sockets that `fetch_sockets` has found, on all nodes of the cluster.
class found_sockets : public std::vector<remote_socket> {
 public:
  explicit found_sockets(detail::fetched_sockets fetched);

  /// False if sockets of some nodes may be missing here.
  bool complete = true;
  /// The nodes that are still members, but did not answer in time.
  std::vector<std::string> missing;
  std::vector<std::string> gone;  // The nodes that died or left during the request.
  std::size_t omitted = 0;        // The number of sockets beyond `fetch_options::limit`.
};

/// A selection of a namespace's sockets, with flags for the next operation.
class broadcast_operator {
 public:
  explicit broadcast_operator(const detail::nsp_ref& nsp) : nsp_(nsp) {}
  /// Selects all sockets of the namespace except `sender`.
  explicit broadcast_operator(const detail::socket_ref& sender,
                              const detail::emit_flags& flags = {});

  /// Adds the members of these rooms to the selection. A member of several rooms is one receiver.
  [[nodiscard]] broadcast_operator to(room_names rooms) const&;
  [[nodiscard]] broadcast_operator to(room_names rooms) &&;
  [[nodiscard]] broadcast_operator in(room_names rooms) const { return to(std::move(rooms)); }
  /// Leaves out the members of these rooms.
  [[nodiscard]] broadcast_operator except(room_names rooms) const;
  [[nodiscard]] broadcast_operator volatile_() const;
  /// Selects only sockets of this node.
  [[nodiscard]] broadcast_operator local() const;
  [[nodiscard]] broadcast_operator compress(bool enabled) const;
  /// Sets how long an emit with acks waits for the answers.
  [[nodiscard]] broadcast_operator timeout(std::chrono::milliseconds limit) const;

  /// Sends an event. If the last argument is callable with `broadcast_answers`, every client is
  /// asked for an answer. The callable gets all answers, or those that arrived in time. Without
  /// `timeout` the wait ends at once, as in Node. Errors: reserved_event_name, lane_full (a queue
  /// was full; `was_partly_sent` tells whether others got the event), server_stopped.
  template <class... Ts>
  error_code emit(std::string_view name, const Ts&... values) const {
    if constexpr (std::is_invocable_v<detail::last_of_t<Ts...>, broadcast_answers>) {
      return detail::split_last(
          [&](const args_view& arguments, const auto& done) {
            return detail::broadcast_with_ack(nsp_, receivers_, name, arguments,
                                              detail::callback(nsp_, "ack", done));
          },
          std::tuple<const Ts&...>(values...), std::make_index_sequence<sizeof...(Ts) - 1>());
    } else {
      return detail::broadcast(nsp_, receivers_, name, args_builder(values...).view());
    }
  }
  template <class Answer, class... Arguments, class... Ts>
  error_code emit(const typed_event<Answer, Arguments...>& contract, const Ts&... values) const {
    detail::check_emit<broadcast_answers, Ts...>(contract);
    return emit(contract.name, values...);
  }
  template <class... Ts>
  [[nodiscard]] task<broadcast_answers> emit_with_ack(std::string_view name,
                                                      const Ts&... values) const {
    return detail::broadcast_with_ack(nsp_, receivers_, name, args_builder(values...).view());
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<broadcast_answers> emit_with_ack(
      const typed_event<Answer, Arguments...>& contract, const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return emit_with_ack(contract.name, values...);
  }
  /// Works like `emit_with_ack`, and converts each answer to a T.
  template <class T, class... Ts>
  [[nodiscard]] task<typed_answers<T>> ask(std::string_view name, const Ts&... values) const {
    return detail::as_typed<T>(emit_with_ack(name, values...));
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<typed_answers<Answer>> ask(const typed_event<Answer, Arguments...>& contract,
                                                const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return ask<Answer>(contract.name, values...);
  }
  /// The next four methods are the commands. A result without an error means that every lane will
  /// apply the command. Errors: server_stopped.
  error_code sockets_join(room_names rooms) const {
    return detail::sockets_join(nsp_, receivers_, std::move(rooms.names));
  }
  error_code sockets_leave(room_names rooms) const {
    return detail::sockets_leave(nsp_, receivers_, std::move(rooms.names));
  }
  error_code disconnect_sockets(bool close = false) const {
    return detail::disconnect_sockets(nsp_, receivers_, close);
  }
  /// Ends the connections as if they had broken, so that the clients reconnect. This command does
  /// not pass through Redis.
  error_code close_connections() const { return detail::close_connections(nsp_, receivers_); }
  /// Waits up to 5 s until all nodes have applied the earlier commands of the calling lane or
  /// thread to the selected sockets. Without `to` it asks every node, and also waits for earlier
  /// calls of `server_side_emit`.
  [[nodiscard]] task<applied_commands> when_applied() const;
  /// Works like `when_applied`, and also waits until all nodes know the sockets' rooms. An emit on
  /// any node then reaches the sockets that `sockets_join` has added. A node that does not confirm
  /// the rooms in 1 s is `missing`.
  [[nodiscard]] task<applied_commands> when_published() const;
  /// Counts the selected sockets on all nodes.
  [[nodiscard]] task<counted_sockets> count_sockets() const;
  /// Counts the selected sockets on other nodes, including sockets that are still in middleware
  /// which has put them into the rooms.
  [[nodiscard]] task<counted_sockets> count_remote_sockets() const;
  /// Returns a snapshot of the selected sockets.
  [[nodiscard]] task<found_sockets> fetch_sockets() const;
  [[nodiscard]] task<found_sockets> fetch_sockets(fetch_options options) const;
  /// Calls `done(found_sockets)` with a snapshot of the selected sockets, on the caller's lane.
  template <class Done>
  void fetch_sockets(Done done) const {
    fetch(detail::callback(nsp_, "fetch_sockets", std::move(done)));
  }

 private:
  void fetch(std::function<void(found_sockets)> done) const;

  detail::nsp_ref nsp_;
  detail::recipients receivers_;
};

}  // namespace gossamer
