// A Socket.IO socket: one client in one namespace.
//
// `socket` is a small value that names a socket and owns nothing. It may be stored anywhere. After
// the disconnect its operations do nothing and return `errc::disconnected`.
//
// What one sender (a socket's handlers, an actor, a thread) does to a socket happens in the order
// of the calls. Nothing arrives twice.
//
// Runs on: any thread. A socket belongs to one of the server's threads, its lane. Methods marked
// *lane* work only in a callback of this socket, or of another socket on its lane; elsewhere they
// stop the program with a message.
#pragma once

#include "gossamer/ack.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/operators.hpp"

#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {

class socket : public detail::emitter<socket>, public detail::broadcaster<socket> {
 public:
  /// Makes a value that names no socket. Every operation on it returns `errc::disconnected`.
  socket() = default;
  explicit socket(const detail::socket_ref& ref) : ref_(ref) {}

  [[nodiscard]] std::string id() const { return detail::id_of(ref_); }
  /// Returns the name of the socket's namespace, or an empty text if the namespace is gone.
  [[nodiscard]] std::string nsp() const { return detail::name_of(ref_.in()); }
  friend bool operator==(const socket&, const socket&) = default;

  // -- sending: emit, send, write, emit_with_ack, volatile_, compress, timeout ------------------

  /// Asks the client and returns the answer as a T.
  template <class T, class... Ts>
  [[nodiscard]] task<result<T>> ask(std::string_view name, const Ts&... values) const {
    return sender().template ask<T>(name, values...);
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<result<Answer>> ask(const typed_event<Answer, Arguments...>& contract,
                                         const Ts&... values) const {
    return sender().ask(contract, values...);
  }
  /// This overload lets the argument of a typed event be written in braces.
  template <class Answer, class Argument>
  [[nodiscard]] task<result<Answer>> ask(const typed_event<Answer, Argument>& contract,
                                         const std::type_identity_t<Argument>&& value) const {
    return ask(contract, value);
  }

  /// Selects all other sockets of the namespace. `to`, `in`, `except` and `local` narrow this
  /// selection.
  [[nodiscard]] broadcast_operator broadcast() const { return broadcast_operator(ref_); }

  // -- rooms and life ---------------------------------------------------------------------------
  /// Joins rooms. A call on the socket's lane takes effect at once, and calls from other threads
  /// take effect later, in their order. Never returns lane_full.
  error_code join(room_names rooms) const { return detail::join(ref_, std::move(rooms.names)); }
  /// Joins rooms, and waits up to a second until every node of the cluster knows of the join. From
  /// then on, an emit to these rooms on any node reaches the socket. Returns the nodes that have
  /// not confirmed the join, which are usually none.
  [[nodiscard]] task<std::vector<std::string>> join_synced(room_names rooms) const {
    return detail::join_synced(ref_, std::move(rooms.names));
  }
  error_code leave(room_names rooms) const { return detail::leave(ref_, std::move(rooms.names)); }
  /// Removes the socket from its namespace. With `close`, the whole connection ends.
  error_code disconnect(bool close = false) const { return detail::disconnect(ref_, close); }
  /// Ends the connection without a disconnect packet, as if it had broken; clients reconnect.
  error_code close_connection() const { return detail::close_connection(ref_); }

  /// Calls a function as a handler of this socket: at once in a callback on its lane, otherwise
  /// later, in the order of the calls. The function is dropped if the socket is gone by then. It
  /// may be a coroutine that returns gossamer::task<>. A running coroutine can use `switch_to` of
  /// <gossamer/waiting.hpp> instead.
  template <class Function>
  error_code post(Function action) const {
    static_assert(std::is_invocable_v<Function&>,
                  "gossamer: socket.post calls a function without parameters");
    return detail::post(ref_, detail::callback(ref_.in(), "post", std::move(action)));
  }

  /// *Lane*. True while the socket is connected. On other threads, check the results of operations
  /// instead.
  [[nodiscard]] bool connected() const { return detail::connected(ref_); }
  [[nodiscard]] bool disconnected() const { return !connected(); }
  /// *Lane*. True if the socket continues an earlier connection, with the same id, rooms and data
  /// and without a missed event. Needs the option connection_state_recovery.
  [[nodiscard]] bool recovered() const { return detail::recovered(ref_); }
  /// *Lane*. Returns a token whose stop is requested at the disconnect: after the handlers of
  /// `disconnecting`, before pending acks end and the handlers of `disconnect` run. For a socket
  /// that is gone, the stop is already requested. Callbacks of the token run on the lane and must
  /// not throw.
  [[nodiscard]] std::stop_token stop_token() const { return detail::stop_token_of(ref_); }
  /// *Lane*. Returns the socket's rooms. The first room is the one named after the socket's id, and
  /// the other rooms have no order.
  [[nodiscard]] std::vector<std::string> rooms() const { return detail::rooms_of(ref_); }
  /// *Lane*. Returns what the client sent when it connected.
  [[nodiscard]] gossamer::handshake handshake() const { return detail::handshake_of(ref_); }
  /// *Lane*. Returns the transport that the client uses now.
  [[nodiscard]] transport_kind transport() const { return detail::transport_of(ref_); }
  /// *Lane*. Returns the client's Engine.IO revision, 3 or 4.
  [[nodiscard]] int revision() const { return detail::revision_of(ref_); }
  /// *Lane*. Charges what the socket's connection uses of shared resources to this user instead of
  /// its address, until the connection ends. When a resource runs out, whoever holds most loses
  /// first. See docs/reference/fairness.md.
  void charge_to(std::string_view user) const { detail::charge_to(ref_, user); }

  /// *Lane*. Returns the socket's JSON data, which `fetch_sockets` also shows. The data exists
  /// until the `disconnect` handlers have run.
  [[nodiscard]] boost::json::object& data() const { return detail::data_of(ref_); }
  /// *Lane*. Returns the T that middleware or `set_data` has stored, or else stores a default T.
  template <class T>
  [[nodiscard]] T& data() const {
    auto object = detail::typed_data_of(ref_, detail::type_key<T>());
    if (object == nullptr) {
      object = std::make_shared<T>();
      if (!detail::set_typed_data(ref_, object, detail::data_key<T>())) {
        static thread_local T unused;  // A socket that is gone has no place for data.
        unused = T();
        return unused;
      }
    }
    return *static_cast<T*>(object.get());
  }
  /// *Lane*. Stores the value that `data<T>()` returns.
  template <class T>
  void set_data(T value) const {
    (void)detail::set_typed_data(ref_, std::make_shared<T>(std::move(value)),
                                 detail::data_key<T>());
  }

  /// *Lane*. Returns the T from `nsp.attach<T>()` or `set_data`, or null if the socket has no T.
  template <class T>
  [[nodiscard]] std::shared_ptr<T> find_data() const {
    return std::static_pointer_cast<T>(detail::typed_data_of(ref_, detail::type_key<T>()));
  }

  // -- handlers of this socket, *lane* ------------------------------------------------------------
  // These handlers cost memory for each socket, unlike the handlers of the namespace. All except
  // those of on_any_outgoing may be coroutines that return gossamer::task<>.

  /// Adds a handler for an event. handler.hpp says what a handler may be.
  template <class Handler>
  handler_id on(std::string_view name, Handler handler) const;
  /// Adds a handler for a typed event. Its parameters and its answer must have the event's types.
  template <class Answer, class... Arguments, class Handler>
  handler_id on(const typed_event<Answer, Arguments...>& contract, Handler handler) const;
  /// Adds a handler that runs only for the next event of this name.
  template <class Handler>
  handler_id once(std::string_view name, Handler handler) const;
  template <class Answer, class... Arguments, class Handler>
  handler_id once(const typed_event<Answer, Arguments...>& contract, Handler handler) const;
  /// Removes all handlers of an event.
  void off(std::string_view name) const { detail::off(ref_, name); }
  template <class Answer, class... Arguments>
  void off(const typed_event<Answer, Arguments...>& contract) const {
    off(contract.name);
  }
  /// Removes one handler of any kind. Returns false if the socket has no handler with this id.
  bool off(handler_id registration) const { return detail::off(ref_, registration); }  // NOLINT
  [[nodiscard]] std::size_t listener_count(std::string_view name) const {
    return detail::listeners(ref_, name);
  }

  /// Calls `handler(socket, std::string_view event, const args&)` for each event from the client,
  /// before the event's own handlers. With a `gossamer::ack` as fourth parameter, the handler can
  /// answer.
  template <class Handler>
  handler_id on_any(Handler handler) const {
    return detail::on_any(ref_, wrap_any(std::move(handler)), detail::position::last);
  }
  /// Works like `on_any`, but the handler runs before the socket's other catch-all handlers.
  template <class Handler>
  handler_id prepend_any(Handler handler) const {
    return detail::on_any(ref_, wrap_any(std::move(handler)), detail::position::first);
  }
  void off_any() const { detail::off_any(ref_); }
  bool off_any(handler_id registration) const { return off(registration); }
  [[nodiscard]] std::size_t listeners_any() const { return detail::listeners_any(ref_); }

  /// Calls `handler(socket, std::string_view event, const args_view&)` for each event to the
  /// client.
  template <class Handler>
  handler_id on_any_outgoing(Handler handler) const {
    return detail::on_any_outgoing(ref_, wrap_outgoing(std::move(handler)), detail::position::last);
  }
  template <class Handler>
  handler_id prepend_any_outgoing(Handler handler) const {
    return detail::on_any_outgoing(ref_, wrap_outgoing(std::move(handler)),
                                   detail::position::first);
  }
  void off_any_outgoing() const { detail::off_any_outgoing(ref_); }
  bool off_any_outgoing(handler_id registration) const { return off(registration); }
  [[nodiscard]] std::size_t listeners_any_outgoing() const {
    return detail::listeners_any_outgoing(ref_);
  }

  /// Calls `handler(socket, disconnect_reason)` at the disconnect, while the socket still has its
  /// rooms.
  template <class Handler>
  void on_disconnecting(Handler handler) const {
    detail::on_disconnecting(ref_, wrap_reason(std::move(handler), "disconnecting"));
  }
  template <class Handler>
  void on_disconnect(Handler handler) const {
    detail::on_disconnect(ref_, wrap_reason(std::move(handler), "disconnect"));
  }
  /// Adds a middleware for events. It calls `handler(socket, std::string_view event, const args&,
  /// next)` before the handlers of each event.
  template <class Handler>
  void use(Handler handler) const {
    static_assert(std::is_invocable_v<Handler&, socket, std::string_view, args, next>,
                  "gossamer: a socket's middleware is a function of (gossamer::socket, "
                  "std::string_view event, const gossamer::args&, gossamer::next)");
    detail::use(ref_, [function = detail::user_function(std::move(handler))](
                          const detail::invocation& call, next proceed) {
      function.run(
          [](const auto&...) {},
          [socket_handle = call.sender, id = call.wants_ack](const std::exception_ptr& exception) {
            detail::answer_exception(socket_handle, id, "middleware", exception);
          },
          socket(call.sender), call.event, call.arguments.keep(), std::move(proceed));
    });
  }
  /// Calls `handler(socket, const failure&)` when a middleware from `use` has refused an event.
  template <class Handler>
  void on_error(Handler handler) const {
    detail::on_error(ref_, [function = detail::user_function(std::move(handler))](
                               const detail::socket_ref& socket_handle, const failure& error) {
      function.tell(socket_handle, "error", socket(socket_handle), error);
    });
  }

  [[nodiscard]] const detail::socket_ref& ref() const { return ref_; }

 private:
  friend class nsp;
  friend class detail::emitter<socket>;
  [[nodiscard]] socket_operator sender() const { return socket_operator(ref_); }
  template <class Handler>
  static detail::event_handler wrap_any(Handler handler) {
    constexpr bool is_plain = std::is_invocable_v<Handler&, socket, std::string_view, args>;
    static_assert(
        std::disjunction_v<std::bool_constant<is_plain>,
                           std::is_invocable<Handler&, socket, std::string_view, args, ack>>,
        "gossamer: a handler of on_any takes (gossamer::socket, std::string_view event, "
        "const gossamer::args&), and perhaps a gossamer::ack");
    return [function = detail::user_function(std::move(handler))](const detail::invocation& call) {
      if constexpr (is_plain) {
        function.tell(call.sender, "any", socket(call.sender), call.event, call.arguments.keep());
      } else {
        const ack reply = call.wants_ack ? ack(call.sender, *call.wants_ack) : ack();
        function.tell(call.sender, "any", socket(call.sender), call.event, call.arguments.keep(),
                      ack(reply));
        charge_if_kept(reply);
      }
    };
  }
  template <class Handler>
  static detail::outgoing_handler wrap_outgoing(Handler handler) {
    static_assert(std::is_invocable_v<Handler&, socket, std::string_view, const args_view&>,
                  "gossamer: a handler of on_any_outgoing takes (gossamer::socket, "
                  "std::string_view event, const gossamer::args_view&)");
    return [function = detail::user_function(std::move(handler))](
               const detail::socket_ref& socket_handle, std::string_view event,
               const args_view& values) {
      function.tell(socket_handle, "any outgoing", socket(socket_handle), event, values);
    };
  }
  template <class Handler>
  static detail::disconnect_handler wrap_reason(Handler handler, const char* handler_name) {
    static_assert(std::is_invocable_v<Handler&, socket, disconnect_reason>,
                  "gossamer: a handler of on_disconnect and on_disconnecting takes "
                  "(gossamer::socket, gossamer::disconnect_reason)");
    return [function = detail::user_function(std::move(handler)), handler_name](
               const detail::socket_ref& socket_handle, disconnect_reason reason) {
      function.tell(socket_handle, handler_name, socket(socket_handle), reason);
    };
  }
  detail::socket_ref ref_;
};

}  // namespace gossamer

#include "gossamer/handler.hpp"  // IWYU pragma: keep
