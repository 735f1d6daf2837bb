// What the templates of the public headers call. Not for applications.
//
// The functions are grouped by the layer of actors/ that defines them.
// Runs on: any thread, unless marked lane; those run on the socket's lane.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/handshake.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/plain_function.hpp"
#include "gossamer/selection.hpp"
#include "gossamer/session.hpp"
#include "gossamer/task.hpp"

#include <boost/json/value.hpp>

#include <any>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {

class next;

/// Names one handler of one socket, for `off`. A socket uses each id once.
enum class handler_id : std::uint32_t {};

/// What `fetch_sockets` may leave out.
struct fetch_options {
  std::size_t limit = SIZE_MAX;  // the result has so many sockets, those with the lowest ids
  bool with_handshakes = true;   // false: the handshakes may be empty
};

namespace detail {

class nsp_core;

/// Names a namespace and owns nothing. It may outlive the namespace and its server.
struct nsp_ref {
  nsp_core* core = nullptr;
  std::uint16_t serial = 0;
  friend bool operator==(const nsp_ref&, const nsp_ref&) = default;
};

/// Names a socket and owns nothing.
struct socket_ref {
  nsp_core* nsp = nullptr;
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
  lane_index home{};
  bool has_old_name = false;  // its id is `<namespace>#<id>`: see id_of
  std::uint16_t serial = 0;   // of the namespace
  socket_id id;
  [[nodiscard]] nsp_ref in() const { return {nsp, serial}; }
  /// True for a socket of another node, which `fetch_sockets` has found.
  [[nodiscard]] bool is_elsewhere() const { return generation == 0; }
  friend bool operator==(const socket_ref&, const socket_ref&) = default;
};
static_assert(sizeof(socket_ref) == 40);

struct emit_flags {
  bool is_volatile = false;
  bool compress = true;
  std::optional<std::chrono::milliseconds> timeout;
  /// For a socket of a server on Redis. Its id may be any text, so it is not in the `socket_ref`.
  std::shared_ptr<const std::string> foreign_id{};
};

/// The sockets that an operation is for, and its flags.
struct recipients {
  cluster::selection sockets;
  std::optional<socket_ref> sender;  // not a receiver
  bool local = false;                // on this node only
  emit_flags flags;
  std::shared_ptr<const void> held;  // kept until all lanes have done their part
  /// Leaves out this node's sockets, but not its sessions that are away.
  bool skips_own_sockets = false;
};

/// The answers to a broadcast with acks.
struct broadcast_answers {
  bool complete = true;              // false: answers were missing when the time ran out
  std::vector<args> responses;       // those that arrived
  std::vector<std::string> missing;  // nodes that are members and have not sent all answers
  std::vector<std::string> gone;     // nodes that died or left before they had
  std::vector<std::string> from;     // server_side_emit: the node of each response
};

/// A snapshot of a socket for other sockets.
struct socket_snapshot {
  socket_ref ref;
  std::vector<std::string> rooms;
  std::string data_json;  // JSON text of `socket.data()`
  gossamer::handshake handshake;
  std::shared_ptr<const std::string> foreign_id{};  // as in emit_flags
};

/// What `fetch_sockets` has found.
struct fetched_sockets {
  std::vector<socket_snapshot> sockets;
  bool complete = true;
  std::vector<std::string> missing, gone;  // as in broadcast_answers
  std::size_t omitted = 0;
};

/// The number of sockets that an operation would reach.
struct counted_sockets {
  std::size_t sockets = 0;
  bool complete = true;                    // false: without some nodes
  std::vector<std::string> missing, gone;  // as in broadcast_answers
};

/// Which nodes have applied the commands that a caller has sent.
struct applied_commands {
  bool complete = true;                    // false: some nodes have not confirmed them
  std::vector<std::string> missing, gone;  // as in broadcast_answers
};

/// A `sockets_leave`, `disconnect_sockets` or `close_connections`, as it reaches a lane.
struct socket_removal {
  std::vector<std::string> to{};  // empty: all sockets
  std::vector<std::string> except{};
  std::optional<std::vector<std::string>> rooms{};  // of `sockets_leave`
};

/// The names of rooms, each once.
struct found_rooms {
  std::vector<std::string> rooms;
  bool complete = true;                    // false: without some nodes
  std::vector<std::string> missing, gone;  // as in broadcast_answers
};
/// Sockets on other nodes, as these tell it. Null without a cluster.
using remote_count = std::shared_ptr<const std::atomic<std::uint64_t>>;

/// One event and the handler's access to its answer.
struct invocation {
  const socket_ref& who;
  std::string_view event;
  const args_view& arguments;
  std::optional<socketio::ack_id> wants_ack;
};

using ack_handler = std::function<void(result<args>)>;
using broadcast_ack_handler = std::function<void(broadcast_answers)>;
using event_handler = std::function<void(const invocation&)>;
using connection_handler = std::function<void(const socket_ref&)>;
using disconnect_handler = std::function<void(const socket_ref&, disconnect_reason)>;
using outgoing_handler =
    std::function<void(const socket_ref&, std::string_view event, const args_view&)>;
using admission_handler = std::function<void(const socket_ref&, next)>;
using packet_handler = std::function<void(const invocation&, next)>;
using error_handler = std::function<void(const socket_ref&, const failure&)>;
/// `socket_handle` has caused the change.
using room_handler = std::function<void(std::string_view room, const socket_ref& socket_handle)>;
enum class room_change : std::uint8_t { created, deleted, joined, left };
using removal_handler = std::function<void(const socket_removal&, const std::vector<socket_ref>&)>;
using fetch_handler = std::function<void(fetched_sockets)>;
using count_handler = std::function<void(counted_sockets)>;
using rooms_handler = std::function<void(found_rooms)>;
/// Gets the arguments of a server_side_emit. It may call `answer` once, on any thread.
using server_event_handler =
    std::function<void(const args&, const std::function<void(result<args>)>& answer)>;
/// Turns a handler's failure into the JSON text of the client's ack. Empty text: no answer.
using error_mapper = std::function<std::string(const failure&)>;

// -- table: namespaces ----------------------------------------------------------------------------

/// Empty if the namespace is gone.
[[nodiscard]] std::string name_of(const nsp_ref& nsp);
[[nodiscard]] nsp_ref ref_of(const nsp_core& nsp);
[[nodiscard]] std::size_t socket_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t cluster_socket_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t room_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t room_size(const nsp_ref& nsp, std::string_view room);
/// Errors: too_many_watches, server_stopped.
[[nodiscard]] result<remote_count> watch_room(const nsp_ref& nsp, std::string_view room);
/// Handlers of this namespace take turns.
void nsp_single_lane(const nsp_ref& nsp);

// -- table: sockets -------------------------------------------------------------------------------

/// The id as the application and the client know it.
[[nodiscard]] std::string id_of(const socket_ref& socket_handle);
[[nodiscard]] bool connected(const socket_ref& socket_handle);                     // lane
[[nodiscard]] std::vector<std::string> rooms_of(const socket_ref& socket_handle);  // lane
[[nodiscard]] handshake handshake_of(const socket_ref& socket_handle);             // lane
[[nodiscard]] boost::json::object& data_of(const socket_ref& socket_handle);       // lane
[[nodiscard]] std::shared_ptr<void> typed_data_of(const socket_ref& socket_handle,
                                                  const void* type);  // lane
/// False if the socket is gone.
bool set_typed_data(const socket_ref& socket_handle, std::shared_ptr<void> data,
                    const void* type);                                         // lane
[[nodiscard]] transport_kind transport_of(const socket_ref& socket_handle);    // lane
[[nodiscard]] bool recovered(const socket_ref& socket_handle);                 // lane
[[nodiscard]] int revision_of(const socket_ref& socket_handle);                // lane
void charge_to(const socket_ref& socket_handle, std::string_view user);        // lane
[[nodiscard]] std::uint64_t connection_key(const socket_ref& socket_handle);   // lane
[[nodiscard]] std::stop_token stop_token_of(const socket_ref& socket_handle);  // lane

// -- handlers of a socket; lane -------------------------------------------------------------------

/// Where a catch-all handler is inserted.
enum class position : std::uint8_t { first, last };
handler_id on(const socket_ref& socket_handle, std::string event, event_handler handler, bool once);
void off(const socket_ref& socket_handle, std::string_view event);
bool off(const socket_ref& socket_handle, handler_id id);
[[nodiscard]] std::size_t listeners(const socket_ref& socket_handle, std::string_view event);
handler_id on_any(const socket_ref& socket_handle, event_handler handler, position placement);
void off_any(const socket_ref& socket_handle);
[[nodiscard]] std::size_t listeners_any(const socket_ref& socket_handle);
handler_id on_any_outgoing(const socket_ref& socket_handle, outgoing_handler handler,
                           position placement);
void off_any_outgoing(const socket_ref& socket_handle);
[[nodiscard]] std::size_t listeners_any_outgoing(const socket_ref&);
/// Runs `runner` for this event after the socket's earlier ones have called `done`.
void run_in_order(const invocation& call,
                  std::function<void(const invocation&, std::function<void()> done)> runner);
void on_disconnecting(const socket_ref& socket_handle, disconnect_handler handler);
void on_disconnect(const socket_ref& socket_handle, disconnect_handler handler);
void use(const socket_ref& socket_handle, packet_handler handler);
void on_error(const socket_ref& socket_handle, error_handler handler);

// -- handlers of a namespace ----------------------------------------------------------------------

void nsp_on(const nsp_ref& nsp, std::string event, event_handler handler);
void nsp_off(const nsp_ref& nsp, std::string_view event);
void nsp_on_any(const nsp_ref& nsp, event_handler handler);
void nsp_on_connection(const nsp_ref& nsp, connection_handler handler);
void nsp_on_disconnecting(const nsp_ref& nsp, disconnect_handler handler);
void nsp_on_disconnect(const nsp_ref& nsp, disconnect_handler handler);
void nsp_on_room(const nsp_ref& nsp, room_change kind, room_handler handler);
void nsp_on_removal(const nsp_ref& nsp, removal_handler handler);
void nsp_on_server_event(const nsp_ref& nsp, std::string event, server_event_handler handler);
void nsp_use_middleware(const nsp_ref& nsp, admission_handler handler);
void nsp_map_errors(const nsp_ref& nsp, error_mapper mapper);
/// Calls `action` as a handler of the namespace: at once in a callback, or on the first lane.
error_code nsp_post(const nsp_ref& nsp, std::function<void()> action);

// -- handlers: their answers and failures ---------------------------------------------------------

/// Answers a client's event.
error_code answer(const socket_ref& target, socketio::ack_id id, const args_view& arguments);
/// Logs the failure, and answers with what the namespace's error mapper makes of it. Must not be
/// called while a namespace is locked (see nsp_use): mapper and log are the application's.
void answer_failure(const socket_ref& target, std::optional<socketio::ack_id> id,
                    std::string_view event, const failure& error) noexcept;
/// The same for a handler that threw.
void answer_exception(const socket_ref& target, std::optional<socketio::ack_id> id,
                      std::string_view event, const std::exception_ptr& exception) noexcept;
/// Logs what a function of the application threw that has no client to answer. As answer_failure.
void report_exception(const nsp_ref& nsp, std::string_view handler_name,
                      const std::exception_ptr& exception) noexcept;

// -- sending to one socket ------------------------------------------------------------------------

error_code emit(const socket_ref& target, std::string_view event, const args_view& arguments,
                const emit_flags& flags);
/// If nothing is sent because of the event itself, returns the error. Otherwise calls `done` once,
/// on the socket's lane, or at once if the socket is gone.
error_code emit_with_ack(const socket_ref& target, std::string_view event,
                         const args_view& arguments, const emit_flags& flags, ack_handler done);
[[nodiscard]] task<result<args>> emit_with_ack(const socket_ref& target, std::string_view event,
                                               const args_view& arguments, const emit_flags& flags);
error_code join(const socket_ref& socket_handle, std::vector<std::string> rooms);
/// As `join`, and then waits until the other nodes know of it. Returns those that do not.
[[nodiscard]] task<std::vector<std::string>> join_synced(const socket_ref& socket_handle,
                                                         std::vector<std::string> rooms);
error_code leave(const socket_ref& socket_handle, std::vector<std::string> rooms);
error_code disconnect(const socket_ref& socket_handle, bool close);
error_code close_connection(const socket_ref& socket_handle);
/// True in a callback that may call what is marked *lane*, false if the socket is gone, nothing if
/// `visit` would lead there.
[[nodiscard]] std::optional<bool> is_visiting(const socket_ref& socket_handle);
/// Calls `action(is_there)` as a handler of the socket, later on its lane. `action` is destroyed
/// without a call if the lane has ended.
void visit(const socket_ref& socket_handle, std::function<void(bool is_there)> action);
/// Calls `action` on the socket's lane, if the socket is still there. Errors: as `emit`.
error_code post(const socket_ref& socket_handle, std::function<void()> action);

// -- sending to many sockets ----------------------------------------------------------------------

error_code broadcast(const nsp_ref& nsp, const recipients& selection, std::string_view event,
                     const args_view& arguments);
/// As emit_with_ack. `done` is called on the caller's lane, or on some lane if the caller is on
/// none.
error_code broadcast_with_ack(const nsp_ref& nsp, const recipients& selection,
                              std::string_view event, const args_view& arguments,
                              broadcast_ack_handler done);
[[nodiscard]] task<broadcast_answers> broadcast_with_ack(const nsp_ref& nsp,
                                                         const recipients& selection,
                                                         std::string_view event,
                                                         const args_view& arguments);
/// To the other servers of a cluster. `done` may be empty.
error_code emit_to_servers(const nsp_ref& nsp, std::string_view event, const args_view& arguments,
                           broadcast_ack_handler done);
[[nodiscard]] task<broadcast_answers> emit_to_servers(const nsp_ref& nsp, std::string_view event,
                                                      const args_view& arguments);
/// Selects one socket by its id, on any server.
[[nodiscard]] recipients only(const socket_ref& socket_handle, const emit_flags& flags = {});
error_code sockets_join(const nsp_ref& nsp, const recipients& selection,
                        std::vector<std::string> rooms);
error_code sockets_leave(const nsp_ref& nsp, const recipients& selection,
                         std::vector<std::string> rooms);
error_code disconnect_sockets(const nsp_ref& nsp, const recipients& selection, bool close);
error_code close_connections(const nsp_ref& nsp, const recipients& selection);
void fetch_sockets(const nsp_ref& nsp, const recipients& selection, fetch_handler done,
                   const fetch_options& options = {});
void count_sockets(const nsp_ref& nsp, const recipients& selection, count_handler done);
void count_remote_sockets(const nsp_ref& nsp, const recipients& selection, count_handler done);
/// With `until_published`, it also waits until all nodes know the rooms of those that it has asked.
void confirm_commands(const nsp_ref& nsp, const recipients& selection, bool until_published,
                      std::function<void(applied_commands)> done);
void fetch_rooms(const nsp_ref& nsp, const recipients& selection, rooms_handler done);
[[nodiscard]] task<found_rooms> fetch_rooms(nsp_ref nsp);

// -- functions of the application -----------------------------------------------------------------
//
// gossamer stores and calls all of them this way. A function may return a gossamer::task: then it
// is a coroutine, and its function object (with its captures) and its arguments live until it has
// ended, even if the handler is removed or the socket disconnects while it waits.
//
//     handlers of a namespace, on each lane ──┐
//     handlers of a socket ───────────────────┼──> function object <── coroutines that it started
//     operations that call back ──────────────┘
//
// Several lanes may call one function at the same time.

/// An argument that lives as long as the coroutine.
template <class T>
struct lasting {
  static_assert(!std::is_same_v<T, args_view>,
                "gossamer: this function cannot be a coroutine: its arguments are gone when it "
                "returns");
  explicit lasting(T original) : value(std::move(original)) {}
  T value;
};
template <>
struct lasting<std::string_view> {
  explicit lasting(std::string_view original) : text(original), value(text) {}
  lasting(const lasting&) = delete;
  lasting& operator=(const lasting&) = delete;
  const std::string text;
  std::string_view value;
};

/// A function object and the arguments of one call.
template <class F, class... Args>
struct founded_call {
  founded_call(std::shared_ptr<F> callable, Args&&... arguments)
      : function(std::move(callable)), values(std::forward<Args>(arguments)...) {}
  std::shared_ptr<F> function;
  std::tuple<lasting<std::decay_t<Args>>...> values;

  auto begin() { return begin(std::index_sequence_for<Args...>()); }

 private:
  template <std::size_t... I>
  auto begin(std::index_sequence<I...>) {
    return (*function)(static_cast<Args&&>(std::get<I>(values).value)...);
  }
};

/// A function of the application. Copies share it.
template <class F>
class user_function {
 public:
  explicit user_function(F callable) : function_(std::make_shared<F>(std::move(callable))) {}

  /// Calls it, and then `done(value)` with its result; for a coroutine, when it has ended.
  /// `on_error` gets the exception of a coroutine. A plain function throws to the caller.
  template <class Done, class Failed, class... Args>
  void run(Done done, Failed on_error, Args&&... values) const {
    using answer = std::invoke_result_t<F&, Args...>;
    static_assert(is_task<answer>::value || !coroutine_result<answer, Args...>,
                  "gossamer: a coroutine that gossamer calls returns a gossamer::task");
    if constexpr (is_task<answer>::value) {
      const auto call =
          std::make_shared<founded_call<F, Args...>>(function_, std::forward<Args>(values)...);
      start(call, call->begin(), std::move(done), std::move(on_error));
    } else if constexpr (std::is_void_v<answer>) {
      (*function_)(std::forward<Args>(values)...);
      done();
    } else {
      done((*function_)(std::forward<Args>(values)...));
    }
  }

  /// For handlers without an answer. `handler_name` names the handler in the log.
  template <class... Args>
  void tell(const socket_ref& socket_handle, const char* handler_name, Args&&... values) const {
    run([](const auto&...) {},
        [socket_handle, handler_name](const std::exception_ptr& exception) {
          answer_exception(socket_handle, std::nullopt, handler_name, exception);
        },
        std::forward<Args>(values)...);
  }

 private:
  std::shared_ptr<F> function_;
};

/// A function that an operation calls when it is complete. Its exceptions do not reach the caller:
/// they are logged with `where`.
template <class F>
class callback {
 public:
  callback(const nsp_ref& nsp, const char* operation, F callable)
      : nsp_(nsp), operation_(operation), function_(std::move(callable)) {}

  template <class... Args>
  void operator()(Args&&... values) const noexcept {
    const auto on_error = [nsp = nsp_,
                           operation = operation_](const std::exception_ptr& exception) {
      report_exception(nsp, operation, exception);
    };
    try {
      function_.run([](const auto&...) {}, on_error, std::forward<Args>(values)...);
    } catch (...) {
      on_error(std::current_exception());
    }
  }

 private:
  nsp_ref nsp_;
  const char* operation_;
  user_function<F> function_;
};

}  // namespace detail
}  // namespace gossamer
