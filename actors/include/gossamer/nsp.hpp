// A namespace: its middleware, its handlers, and all of its sockets.
//
// `nsp` is a cheap value for any thread, which names a namespace. Handlers registered here cost
// nothing for each socket. If they are registered after `listen`, they reach each lane through its
// queue, and apply to events that arrive later. All handlers except that of `map_errors` may be
// coroutines that return gossamer::task<>. Their exceptions are logged.
//
// The value may outlive the namespace, which ends with its server or as an empty child of a parent
// namespace. Operations then return `errc::server_stopped`, registrations do nothing, and counts
// are 0.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/handler.hpp"
#include "gossamer/operators.hpp"
#include "gossamer/socket.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caf {
class group;
}

namespace gossamer {

template <class T>
class attachment;

using found_rooms = detail::found_rooms;
using socket_removal = detail::socket_removal;

class nsp : public detail::nsp_wide<nsp> {
 public:
  explicit nsp(const detail::nsp_ref& ref) : ref_(ref) {}
  explicit nsp(const detail::nsp_core& core) : ref_(detail::ref_of(core)) {}

  /// Returns the name, or an empty text if the namespace is gone.
  [[nodiscard]] std::string name() const { return detail::name_of(ref_); }
  friend bool operator==(const nsp&, const nsp&) = default;

  // -- middleware ---------------------------------------------------------------------------------

  /// Adds a middleware. Middlewares run in the order of registration. `handler` is one of
  ///   admission(handshake)          decides at once
  ///   task<admission>(handshake)    decides later
  ///   void(socket, next)            as in Node; any thread may call `next`
  ///   task<>(socket, next)
  /// An exception refuses the client.
  template <class Handler>
  nsp& use(Handler handler);

  // -- handlers ---------------------------------------------------------------------------------
  /// Adds a handler for an event of any socket. handler.hpp says what a handler may be. The
  /// handlers of one event run in the order of registration.
  template <class Handler>
  nsp& on(std::string_view name, Handler handler) {
    detail::nsp_on(ref_, std::string(name), detail::make_handler(std::move(handler)));
    return *this;
  }
  /// Adds a handler for a typed event. Its parameters and its answer must have the event's types.
  template <class Answer, class... Arguments, class Handler>
  nsp& on(const typed_event<Answer, Arguments...>& contract, Handler handler) {
    detail::check_handler<Handler>(contract);
    return on(contract.name, std::move(handler));
  }
  /// Removes the namespace's handlers of an event.
  nsp& off(std::string_view name) {
    detail::nsp_off(ref_, name);
    return *this;
  }
  template <class Answer, class... Arguments>
  nsp& off(const typed_event<Answer, Arguments...>& contract) {
    return off(contract.name);
  }
  /// Calls `handler(socket, std::string_view event, const args&)` for each event, before the
  /// event's own handlers. With a `gossamer::ack` as fourth parameter, the handler can answer.
  template <class Handler>
  nsp& on_any(Handler handler) {
    detail::nsp_on_any(ref_, socket::wrap_any(std::move(handler)));
    return *this;
  }
  /// Calls `handler(socket)` for each socket that connects.
  template <class Handler>
  nsp& on_connection(Handler handler);
  /// Calls `handler(socket, disconnect_reason)` while an ending socket still has its rooms and
  /// data.
  template <class Handler>
  nsp& on_disconnecting(Handler handler) {
    detail::nsp_on_disconnecting(ref_, socket::wrap_reason(std::move(handler), "disconnecting"));
    return *this;
  }
  template <class Handler>
  nsp& on_disconnect(Handler handler) {
    detail::nsp_on_disconnect(ref_, socket::wrap_reason(std::move(handler), "disconnect"));
    return *this;
  }
  /// Gives each socket an object: `T(socket, shared...)`. The object lives from the connection
  /// until the `disconnect` handlers have run and its last task has ended. `shared` is copied; use
  /// std::ref for references. The returned attachment registers T's methods as handlers.
  template <class T, class... Shared>
  attachment<T> attach(Shared... shared);

  /// Keeps the callbacks of this namespace, and of the server's other single_lane namespaces, from
  /// overlapping, as if all of their sockets were on one lane. So what they share needs no lock. In
  /// return, a lane waits while such a callback runs on another lane. Child namespaces inherit the
  /// setting when they are created. Call this before `listen`.
  nsp& single_lane() {
    detail::nsp_single_lane(ref_);
    return *this;
  }

  /// Calls a function as a handler of this namespace: at once in a callback, otherwise later, on
  /// the first lane. So a thread of the program can change what the handlers of a single_lane
  /// namespace share. The function may be a coroutine that returns gossamer::task<>.
  template <class Function>
  error_code post(Function action) const {
    static_assert(std::is_invocable_v<Function&>,
                  "gossamer: nsp.post calls a function without parameters");
    return detail::nsp_post(ref_, detail::callback(ref_, "post", std::move(action)));
  }

  /// Calls `handler(const args&)` when another server of the cluster has called `server_side_emit`.
  /// What the handler returns, also as a task, is this server's answer; a handler without a result
  /// answers with nothing. Runs on: the first lane.
  template <class Handler>
  nsp& on_server_event(std::string_view name, Handler handler);
  /// Handles a typed server event. The handler takes all its arguments, and returns its Answer.
  template <class Answer, class... Arguments, class Handler>
  nsp& on_server_event(const typed_event<Answer, Arguments...>& contract, Handler handler);

  // -- changes of rooms, as the events of Node's adapter ------------------------------------------
  //
  // The four kinds of handlers below are called in the order of the changes, whatever the lanes of
  // the sockets: the creations and deletions of a room alternate, and joins and leaves are between
  // them. In return, in a namespace with such a handler, joins and leaves wait for each other, and
  // for callbacks of single_lane namespaces. Keep these handlers short. They must not take a lock
  // that is held during a join.

  /// Calls `handler(std::string_view room)` when a room gets its first member. Each socket also has
  /// a room that is named after its id.
  template <class Handler>
  nsp& on_create_room(Handler handler) {
    return on_room</*WithId=*/false>(detail::room_change::created, std::move(handler));
  }
  /// Calls `handler(std::string_view room)` when a room loses its last member.
  template <class Handler>
  nsp& on_delete_room(Handler handler) {
    return on_room</*WithId=*/false>(detail::room_change::deleted, std::move(handler));
  }
  /// These two call `handler(std::string_view room, std::string_view id)` when a socket has joined
  /// or left a room. The second parameter may be a `gossamer::socket` instead.
  /// Runs on: the socket's lane.
  template <class Handler>
  nsp& on_join_room(Handler handler) {
    return on_room</*WithId=*/true>(detail::room_change::joined, std::move(handler));
  }
  template <class Handler>
  nsp& on_leave_room(Handler handler) {
    return on_room</*WithId=*/true>(detail::room_change::left, std::move(handler));
  }

  /// Calls `handler(const socket_removal&, const std::vector<socket>&)` when a lane is about to
  /// apply a `sockets_leave`, `disconnect_sockets` or `close_connections` of any node to these
  /// sockets. The list may be empty: sockets that middleware has not admitted yet are not selected,
  /// but their lane is told. Runs on: the lane that applies the removal.
  template <class Handler>
  nsp& on_removal(Handler handler) {
    detail::nsp_on_removal(
        ref_, [function = detail::callback(ref_, "removal", std::move(handler))](
                  const socket_removal& removal, const std::vector<detail::socket_ref>& selected) {
          function(removal, std::vector<socket>(selected.begin(), selected.end()));
        });
    return *this;
  }

  /// Sets the function that turns a handler's failure into the JSON text of the ack. By default
  /// that is `{"error":{...}}`.
  nsp& map_errors(detail::error_mapper mapper) {
    detail::nsp_map_errors(ref_, std::move(mapper));
    return *this;
  }
  /// Makes the namespace log the failures of handlers without answering them, as Node does.
  nsp& map_no_errors() {
    return map_errors([](const failure&) { return std::string(); });
  }

  // -- all sockets: emit, to, except, fetch_sockets and others, see operators.hpp -----------------

  [[nodiscard]] broadcast_operator all() const { return broadcast_operator(ref_); }

  // -- other servers ----------------------------------------------------------------------------

  /// Sends an event to the `on_server_event` handlers of this namespace on the other servers of a
  /// cluster. Clients and this server do not get it. If the last argument is callable with
  /// `broadcast_answers`, it gets the servers' answers, at the latest after 5 s. Without a cluster,
  /// the answers are complete and empty at once.
  /// Errors: reserved_event_name.
  template <class... Ts>
  error_code server_side_emit(std::string_view name, const Ts&... values) const {
    if constexpr (std::is_invocable_v<detail::last_of_t<Ts...>, broadcast_answers>) {
      return detail::split_last(
          [&](const args_view& arguments, const auto& done) {
            return detail::emit_to_servers(ref_, name, arguments,
                                           detail::callback(ref_, "ack", done));
          },
          std::tuple<const Ts&...>(values...), std::make_index_sequence<sizeof...(Ts) - 1>());
    } else {
      return detail::emit_to_servers(ref_, name, args_builder(values...).view(), nullptr);
    }
  }
  template <class... Ts>
  [[nodiscard]] task<broadcast_answers> server_side_emit_with_ack(std::string_view name,
                                                                  const Ts&... values) const {
    return detail::emit_to_servers(ref_, name, args_builder(values...).view());
  }
  template <class Answer, class... Arguments, class... Ts>
  error_code server_side_emit(const typed_event<Answer, Arguments...>& contract,
                              const Ts&... values) const {
    detail::check_emit<broadcast_answers, Ts...>(contract);
    return server_side_emit(contract.name, values...);
  }
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<broadcast_answers> server_side_emit_with_ack(
      const typed_event<Answer, Arguments...>& contract, const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return server_side_emit_with_ack(contract.name, values...);
  }

  /// Lists the rooms of all nodes, including the rooms named after socket ids. This is `allRooms`
  /// of Node's adapters.
  [[nodiscard]] task<found_rooms> fetch_rooms() const { return detail::fetch_rooms(ref_); }

  // -- counts, O(1) -----------------------------------------------------------------------------

  /// Returns the number of the namespace's sockets on this node.
  [[nodiscard]] std::size_t socket_count() const { return detail::socket_count(ref_); }
  /// Returns the number of sockets on all nodes. The counts of other nodes are at most 300 ms old.
  [[nodiscard]] std::size_t cluster_socket_count() const {
    return detail::cluster_socket_count(ref_);
  }
  /// Returns the number of rooms on this node, including the rooms named after socket ids, as in
  /// Node.
  [[nodiscard]] std::size_t room_count() const { return detail::room_count(ref_); }
  [[nodiscard]] std::size_t room_size(std::string_view room) const {
    return detail::room_size(ref_, room);
  }
  /// `ref` and `core` are for gossamer's own code, and not for applications.
  [[nodiscard]] const detail::nsp_ref& ref() const { return ref_; }
  [[nodiscard]] detail::nsp_core& core() const { return *ref_.core; }

 private:
  template <bool WithId, class Handler>
  nsp& on_room(detail::room_change change, Handler handler) {
    detail::nsp_on_room(ref_, change,
                        [function = detail::callback(ref_, "room", std::move(handler))](
                            std::string_view room, const detail::socket_ref& socket_handle) {
                          using text = std::string_view;
                          if constexpr (!WithId) {
                            function(room);
                          } else if constexpr (std::is_invocable_v<Handler&, text, text&>) {
                            const std::string id_text = detail::id_of(socket_handle);
                            text id = id_text;
                            function(room, id);
                          } else {
                            function(room, socket(socket_handle));
                          }
                        });
    return *this;
  }
  detail::nsp_ref ref_;
};

/// Counts the sockets in a room on all nodes, as long as this object or a copy of it exists.
/// `room_handle::watch` makes it, and any thread may use it.
class room_watch {
 public:
  room_watch(const detail::nsp_ref& nsp_handle, std::string room, detail::remote_count remote_count)
      : nsp_(nsp_handle), room_(std::move(room)), remote_count_(std::move(remote_count)) {}

  /// Returns the room's size in constant time. The counts of other nodes are at most 300 ms old, so
  /// they may be missing in the first 300 ms of the watch.
  [[nodiscard]] std::size_t size() const {
    return detail::room_size(nsp_, room_) + (remote_count_ == nullptr ? 0 : remote_count_->load());
  }

 private:
  detail::nsp_ref nsp_;
  std::string room_;
  detail::remote_count remote_count_;
};

/// Names a room: `io.room("/desk", "lobby")`. It is a cheap value for any thread, which creates
/// nothing and keeps nothing alive. With <gossamer/actors.hpp> it converts to a `caf::group`, so
/// that `self->join(io.room(...))` works.
class room_handle {
 public:
  room_handle(const detail::nsp_ref& nsp_handle, std::string name)
      : nsp_(nsp_handle), name_(std::move(name)) {}
  room_handle(const detail::nsp_core& core, std::string name)
      : nsp_(detail::ref_of(core)), name_(std::move(name)) {}

  [[nodiscard]] std::string nsp() const { return detail::name_of(nsp_); }
  [[nodiscard]] const std::string& name() const { return name_; }
  /// Returns the number of the room's sockets on this node.
  [[nodiscard]] std::size_t size() const { return detail::room_size(nsp_, name_); }
  /// Asks all nodes how many sockets they have in the room.
  [[nodiscard]] task<counted_sockets> count() const {
    return broadcast_operator(nsp_).to(name_).count_sockets();
  }
  /// Subscribes to the room's size on all nodes. Use it if the size is needed often.
  /// Errors: too_many_watches, if this server watches 4,096 rooms; server_stopped.
  [[nodiscard]] result<room_watch> watch() const {
    auto remote_count = detail::watch_room(nsp_, name_);
    if (!remote_count) return remote_count.error();
    return room_watch(nsp_, name_, std::move(*remote_count));
  }
  template <class... Ts>
  error_code emit(std::string_view event, const Ts&... values) const {
    return broadcast_operator(nsp_).to(name_).emit(event, values...);
  }
  template <class Answer, class... Arguments, class... Ts>
  error_code emit(const typed_event<Answer, Arguments...>& contract, const Ts&... values) const {
    return broadcast_operator(nsp_).to(name_).emit(contract, values...);
  }
  /// Returns the room as a group that actors can join; see `room_of` in <gossamer/actors.hpp>,
  /// which the caller must include.
  operator caf::group() const;  // NOLINT(google-explicit-constructor)

 private:
  detail::nsp_ref nsp_;
  std::string name_;
};

/// Returns the namespace of a socket. In a handler of a parent namespace, the result is the child
/// namespace that the client has joined.
[[nodiscard]] inline nsp nsp_of(const socket& client) {
  return nsp(client.ref().in());
}

template <class Handler>
nsp& nsp::on_connection(Handler handler) {
  static_assert(std::is_invocable_v<Handler&, socket>,
                "gossamer: a handler of on_connection takes a gossamer::socket");
  detail::nsp_on_connection(ref_, [function = detail::user_function(std::move(handler))](
                                      const detail::socket_ref& socket_handle) {
    function.tell(socket_handle, "connection", socket(socket_handle));
  });
  return *this;
}

namespace detail {
template <class... Ts>
args answer_of(const Ts&... value) {
  static_assert(
      !(is_result<Ts>::value || ...),
      "gossamer: the handler of a server event returns a plain value, and throws to fail");
  return args_builder(value...).build();
}
template <class... Ts>
args answer_of(const values<Ts...>& answer) {
  return std::apply([](const auto&... parts) { return answer_of(parts...); },
                    static_cast<const std::tuple<Ts...>&>(answer));
}
}  // namespace detail

template <class Answer, class... Arguments, class Handler>
nsp& nsp::on_server_event(const typed_event<Answer, Arguments...>& contract, Handler handler) {
  detail::check_handler<Handler>(contract);
  using returned = typename detail::signature<Handler>::result;
  using arguments = values<Arguments...>;
  using tuple = typename arguments::tuple;  // From C++23 on, std::apply takes no derived class.
  constexpr bool is_suitable = std::is_invocable_v<Handler&, Arguments...>;
  static_assert(is_suitable,
                "gossamer: the handler of a typed server event takes all of its arguments, and no "
                "socket or ack");
  if constexpr (!is_suitable) {
    return *this;
  } else if constexpr (detail::is_task<returned>::value) {
    return on_server_event(contract.name,
                           [function = std::move(handler)](args incoming) mutable -> returned {
                             // The parameters are a variable, so that they live as long as the
                             // handler's task.
                             tuple parameters = detail::result_in<arguments>(incoming).value();
                             co_return co_await std::apply(function, std::move(parameters));
                           });
  } else {
    return on_server_event(
        contract.name, [function = std::move(handler)](const args& incoming) mutable {
          return std::apply(function,
                            static_cast<tuple&&>(detail::result_in<arguments>(incoming).value()));
        });
  }
}

template <class Handler>
nsp& nsp::on_server_event(std::string_view name, Handler handler) {
  static_assert(std::is_invocable_v<Handler&, const args&>,
                "gossamer: a handler of on_server_event takes a const gossamer::args&");
  using answer_function = std::function<void(result<args>)>;
  detail::nsp_on_server_event(
      ref_, std::string(name),
      [nsp_handle = ref_, function = detail::user_function(std::move(handler))](
          const args& values, const answer_function& answer) {
        const auto on_answer = [answer](const auto&... value) {
          answer(detail::answer_of(value...));
        };
        const auto on_error = [nsp_handle, answer](const std::exception_ptr& exception) {
          detail::report_exception(nsp_handle, "server event", exception);
          answer(make_error_code(errc::request_failed));
        };
        function.run(on_answer, on_error, values);
      });
  return *this;
}

template <class Handler>
nsp& nsp::use(Handler handler) {
  constexpr bool asks_next = std::is_invocable_v<Handler&, socket, gossamer::next>;
  static_assert(
      asks_next || std::is_invocable_v<Handler&, handshake>,
      "gossamer: a middleware is one of admission(handshake), task<admission>(handshake), "
      "void(socket, next), task<>(socket, next)");
  detail::nsp_use_middleware(
      ref_, [function = detail::user_function(std::move(handler))](
                const detail::socket_ref& socket_handle, gossamer::next proceed) {
        const auto on_error = [socket_handle, proceed](const std::exception_ptr& exception) {
          detail::answer_exception(socket_handle, std::nullopt, "middleware", exception);
          proceed(refuse("internal error"));
        };
        if constexpr (asks_next) {
          function.run([](const auto&...) {}, on_error, socket(socket_handle), std::move(proceed));
        } else if constexpr (std::is_invocable_v<Handler&, handshake>) {
          const auto on_decision = [proceed](auto&&... decision) {
            static_assert(
                (std::is_convertible_v<decltype(decision), admission> && ...) &&
                    sizeof...(decision) == 1,
                "gossamer: a middleware that takes a handshake returns a gossamer::admission: "
                "admit(...) or refuse(...)");
            proceed(admission(std::forward<decltype(decision)>(decision)...));
          };
          function.run(on_decision, on_error, detail::handshake_of(socket_handle));
        }
      });
  return *this;
}

/// Registers the methods of the objects that `nsp.attach<T>()` makes as handlers.
template <class T>
class attachment {
 public:
  explicit attachment(const detail::nsp_ref& nsp_handle) : nsp_(nsp_handle) {}

  /// Makes `method` the handler of an event. It has the parameters of any handler. Pass
  /// `in_order(&T::method)` to handle a socket's events one at a time.
  template <class Method>
  attachment& on(std::string_view name, Method method) {
    detail::nsp_on(nsp_, std::string(name), detail::make_method_handler<T>(method));
    return *this;
  }
  template <class Answer, class... Arguments, class Method>
  attachment& on(const typed_event<Answer, Arguments...>& contract, Method method) {
    detail::check_handler<Method>(contract);
    return on(contract.name, method);
  }
  /// These two call `method(disconnect_reason)` when the socket ends. It may be a coroutine.
  template <class Method>
  attachment& on_disconnecting(Method method) {
    detail::nsp_on_disconnecting(nsp_, with_reason(method, "disconnecting"));
    return *this;
  }
  template <class Method>
  attachment& on_disconnect(Method method) {
    detail::nsp_on_disconnect(nsp_, with_reason(method, "disconnect"));
    return *this;
  }

 private:
  template <class Method>
  static detail::disconnect_handler with_reason(Method method, const char* handler_name) {
    return [method, handler_name](const detail::socket_ref& socket_handle,
                                  disconnect_reason reason) {
      const auto object = socket(socket_handle).find_data<T>();
      if (object == nullptr) return;
      const detail::user_function function([object, method](disconnect_reason forwarded_reason) {
        return (object.get()->*method)(forwarded_reason);
      });
      function.tell(socket_handle, handler_name, reason);
    };
  }
  detail::nsp_ref nsp_;
};

template <class T, class... Shared>
attachment<T> nsp::attach(Shared... shared) {
  detail::set_attached(detail::type_key<T>());
  detail::nsp_on_connection(ref_, [shared...](const detail::socket_ref& socket_handle) {
    const socket client(socket_handle);
    try {
      (void)detail::set_typed_data(socket_handle, std::make_shared<T>(client, shared...),
                                   detail::type_key<T>());
    } catch (...) {
      client.disconnect();
      throw;
    }
  });
  return attachment<T>(ref_);
}

}  // namespace gossamer
