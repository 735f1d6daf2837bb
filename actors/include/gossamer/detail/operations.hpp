// Declares the compiled functions that the templates of the public headers call, and the types that
// they pass. Applications do not use this header directly.
//
// The functions are grouped by the layer of actors/ that defines them. Each socket belongs to one
// lane; see docs/threads.md.
//
// Runs on: any thread, except where a section or a function says otherwise.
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

/// Makes the result of `fetch_sockets` smaller.
struct fetch_options {
  std::size_t limit = SIZE_MAX;  // The most sockets in the result. The lowest ids are chosen.
  bool with_handshakes = true;   // If false, the handshakes in the result may be empty.
};

namespace detail {

class nsp_core;

/// Names a namespace and owns nothing. It may outlive the namespace and its server.
struct nsp_ref {
  nsp_core* core = nullptr;
  std::uint16_t serial = 0;  // Tells this namespace from a later one that reuses `core`.
  friend bool operator==(const nsp_ref&, const nsp_ref&) = default;
};

/// Names a socket and owns nothing.
struct socket_ref {
  nsp_core* nsp = nullptr;
  std::uint32_t slot = 0;        // The socket's place in its lane's table of sockets.
  std::uint32_t generation = 0;  // Tells this socket from a later one that reuses the slot.
  lane_index home{};
  bool has_old_name = false;  // True if the socket's visible id is `<namespace>#<id>`.
  std::uint16_t serial = 0;   // The `nsp_ref::serial` of the socket's namespace.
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
  /// The id of a target that belongs to another Socket.IO server, reached through the Redis
  /// adapter. Such an id may be any text, so it does not fit into a `socket_ref`.
  std::shared_ptr<const std::string> foreign_id{};
};

/// The sockets that an operation is for, and its flags.
struct recipients {
  cluster::selection sockets;
  std::optional<socket_ref> sender;  // This socket is left out.
  bool local = false;                // If true, only this node's sockets are selected.
  emit_flags flags;
  /// An object that stays alive until all lanes have done their part of the operation.
  std::shared_ptr<const void> held;
  /// If true, the operation leaves out this node's connected sockets. It still reaches the sessions
  /// that this node keeps for the recovery of disconnected clients.
  bool skips_own_sockets = false;
};

/// The answers to a broadcast with acks.
struct broadcast_answers {
  bool complete = true;              // False if answers were missing when the time ran out.
  std::vector<args> responses;       // The answers that have arrived.
  std::vector<std::string> missing;  // The nodes that are still members, and owe answers.
  std::vector<std::string> gone;     // The nodes that died or left while they owed answers.
  std::vector<std::string> from;     // For server_side_emit, the node that sent each response.
};

/// A copy of a socket's state, for `fetch_sockets`.
struct socket_snapshot {
  socket_ref ref;
  std::vector<std::string> rooms;
  std::string data_json;  // The JSON text of `socket.data()`.
  gossamer::handshake handshake;
  std::shared_ptr<const std::string> foreign_id{};  // Set if the Redis adapter found the socket.
};

/// The result of `fetch_sockets`.
struct fetched_sockets {
  std::vector<socket_snapshot> sockets;
  bool complete = true;
  std::vector<std::string> missing, gone;  // The nodes without an answer; see broadcast_answers.
  std::size_t omitted = 0;                 // The number of sockets beyond `fetch_options::limit`.
};

/// The number of sockets that an operation would reach.
struct counted_sockets {
  std::size_t sockets = 0;
  bool complete = true;                    // False if the counts of some nodes are missing.
  std::vector<std::string> missing, gone;  // The nodes without an answer; see broadcast_answers.
};

/// Says whether all nodes have applied the joins, leaves and disconnects that a caller has sent.
struct applied_commands {
  bool complete = true;                    // False if some nodes have not confirmed the commands.
  std::vector<std::string> missing, gone;  // The nodes without an answer; see broadcast_answers.
};

/// A `sockets_leave`, `disconnect_sockets` or `close_connections`, as it reaches a lane.
struct socket_removal {
  std::vector<std::string> to{};  // The rooms whose sockets are selected. Empty selects all.
  std::vector<std::string> except{};
  std::optional<std::vector<std::string>> rooms{};  // The rooms to leave, for `sockets_leave`.
};

/// The result of `fetch_rooms`, which lists each room once.
struct found_rooms {
  std::vector<std::string> rooms;
  bool complete = true;                    // False if the rooms of some nodes are missing.
  std::vector<std::string> missing, gone;  // The nodes without an answer; see broadcast_answers.
};
/// The number of a room's sockets on other nodes, as those nodes report it. Null without a cluster.
using remote_count = std::shared_ptr<const std::atomic<std::uint64_t>>;

/// An event on its way to a handler: its sender, its name, its arguments, and the id for its ack.
struct invocation {
  const socket_ref& sender;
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
/// Learns that a room has changed. `socket_handle` is the socket that caused the change.
using room_handler = std::function<void(std::string_view room, const socket_ref& socket_handle)>;
enum class room_change : std::uint8_t { created, deleted, joined, left };
using removal_handler = std::function<void(const socket_removal&, const std::vector<socket_ref>&)>;
using fetch_handler = std::function<void(fetched_sockets)>;
using count_handler = std::function<void(counted_sockets)>;
using rooms_handler = std::function<void(found_rooms)>;
/// Gets the arguments of a server_side_emit. It may call `answer` once, on any thread.
using server_event_handler =
    std::function<void(const args&, const std::function<void(result<args>)>& answer)>;
/// Turns a handler's failure into the JSON text of the client's ack. Empty text sends no answer.
using error_mapper = std::function<std::string(const failure&)>;

// -- table: namespaces ----------------------------------------------------------------------------

/// Returns the name of a namespace, or an empty text if the namespace is gone.
[[nodiscard]] std::string name_of(const nsp_ref& nsp);
[[nodiscard]] nsp_ref ref_of(const nsp_core& nsp);
[[nodiscard]] std::size_t socket_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t cluster_socket_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t room_count(const nsp_ref& nsp);
[[nodiscard]] std::size_t room_size(const nsp_ref& nsp, std::string_view room);
/// Subscribes to the number of a room's sockets on other nodes.
/// Errors: too_many_watches, server_stopped.
[[nodiscard]] result<remote_count> watch_room(const nsp_ref& nsp, std::string_view room);
/// Makes the handlers of this namespace run one at a time; see `nsp::single_lane`.
void nsp_single_lane(const nsp_ref& nsp);

// -- table: sockets -------------------------------------------------------------------------------

/// Returns a socket's id as the application and the client know it.
[[nodiscard]] std::string id_of(const socket_ref& socket_handle);
// The other functions of this section must be called on the socket's lane.
[[nodiscard]] bool connected(const socket_ref& socket_handle);
[[nodiscard]] std::vector<std::string> rooms_of(const socket_ref& socket_handle);
/// Returns true if `rooms_of` has this room, without copying the names.
[[nodiscard]] bool is_in_room(const socket_ref& socket_handle, std::string_view room);
/// A list of rooms that many sockets are compared with.
class room_list {
 public:
  explicit room_list(const std::vector<std::string>& names);
  /// Returns the names that `rooms_of` has, each once, in the order of the list. The cost follows
  /// the list or the socket's rooms, whichever is shorter.
  [[nodiscard]] std::vector<std::string> joined_by(const socket_ref& socket_handle) const;

 private:
  std::vector<std::pair<std::string, std::size_t>> sorted_;  // Each name with its first place.
};
[[nodiscard]] handshake handshake_of(const socket_ref& socket_handle);
[[nodiscard]] boost::json::object& data_of(const socket_ref& socket_handle);
[[nodiscard]] std::shared_ptr<void> typed_data_of(const socket_ref& socket_handle,
                                                  const void* type);
/// Stores the socket's data of this type. Returns false if the socket is gone.
bool set_typed_data(const socket_ref& socket_handle, std::shared_ptr<void> data, const void* type);
[[nodiscard]] transport_kind transport_of(const socket_ref& socket_handle);
[[nodiscard]] bool recovered(const socket_ref& socket_handle);
[[nodiscard]] int revision_of(const socket_ref& socket_handle);
void charge_to(const socket_ref& socket_handle, std::string_view user);
[[nodiscard]] std::uint64_t connection_key(const socket_ref& socket_handle);
[[nodiscard]] std::stop_token stop_token_of(const socket_ref& socket_handle);

// -- handlers of a socket; call these functions on the socket's lane ------------------------------

/// The end of the list at which a catch-all handler is inserted.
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
/// Calls `runner` for this event once the runners of the socket's earlier events have called
/// `done`.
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
/// Logs the failure, and answers with what the namespace's error mapper makes of it. Do not call
/// this while an `nsp_use` locks a namespace, because the mapper and the log run application code.
void answer_failure(const socket_ref& target, std::optional<socketio::ack_id> id,
                    std::string_view event, const failure& error) noexcept;
/// Works like `answer_failure`, for a handler that threw.
void answer_exception(const socket_ref& target, std::optional<socketio::ack_id> id,
                      std::string_view event, const std::exception_ptr& exception) noexcept;
/// Logs the exception of an application's function that has no client to answer. Like
/// `answer_failure`, it must not be called while a namespace is locked.
void report_exception(const nsp_ref& nsp, std::string_view handler_name,
                      const std::exception_ptr& exception) noexcept;

// -- sending to one socket ------------------------------------------------------------------------

error_code emit(const socket_ref& target, std::string_view event, const args_view& arguments,
                const emit_flags& flags);
/// Sends an event that asks for an answer. Returns an error if the event itself cannot be sent.
/// Otherwise calls `done` once, on the socket's lane, or at once if the socket is gone.
error_code emit_with_ack(const socket_ref& target, std::string_view event,
                         const args_view& arguments, const emit_flags& flags, ack_handler done);
[[nodiscard]] task<result<args>> emit_with_ack(const socket_ref& target, std::string_view event,
                                               const args_view& arguments, const emit_flags& flags);
error_code join(const socket_ref& socket_handle, std::vector<std::string> rooms);
/// Joins the rooms, and waits until the other nodes know of the join. Returns the nodes that have
/// not confirmed it.
[[nodiscard]] task<std::vector<std::string>> join_synced(const socket_ref& socket_handle,
                                                         std::vector<std::string> rooms);
error_code leave(const socket_ref& socket_handle, std::vector<std::string> rooms);
error_code disconnect(const socket_ref& socket_handle, bool close);
error_code close_connection(const socket_ref& socket_handle);
/// Returns true if the caller is a callback on the socket's lane, and false if the socket is gone.
/// Returns nothing if the caller must first move to that lane with `visit`.
[[nodiscard]] std::optional<bool> is_visiting(const socket_ref& socket_handle);
/// Calls `action(is_there)` as a handler of the socket, later on its lane. `action` is destroyed
/// without a call if the lane has ended.
void visit(const socket_ref& socket_handle, std::function<void(bool is_there)> action);
/// Calls `action` on the socket's lane, if the socket is still there. Errors: as `emit`.
error_code post(const socket_ref& socket_handle, std::function<void()> action);

// -- sending to many sockets ----------------------------------------------------------------------

error_code broadcast(const nsp_ref& nsp, const recipients& selection, std::string_view event,
                     const args_view& arguments);
/// Works like `emit_with_ack`, for many sockets. `done` is called on the caller's lane, or on any
/// lane if the caller is another thread.
error_code broadcast_with_ack(const nsp_ref& nsp, const recipients& selection,
                              std::string_view event, const args_view& arguments,
                              broadcast_ack_handler done);
[[nodiscard]] task<broadcast_answers> broadcast_with_ack(const nsp_ref& nsp,
                                                         const recipients& selection,
                                                         std::string_view event,
                                                         const args_view& arguments);
/// Sends an event to the other servers of a cluster. `done` gets their answers, and may be empty.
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
/// Calls `done` when the nodes of the selected sockets have applied the caller's earlier commands.
/// With `until_published`, it also waits until all nodes know which rooms those nodes now have.
void confirm_commands(const nsp_ref& nsp, const recipients& selection, bool until_published,
                      std::function<void(applied_commands)> done);
void fetch_rooms(const nsp_ref& nsp, const recipients& selection, rooms_handler done);
[[nodiscard]] task<found_rooms> fetch_rooms(nsp_ref nsp);

// -- functions of the application -----------------------------------------------------------------
//
// gossamer stores and calls all functions of the application through the classes below. A function
// may return a gossamer::task: then it is a coroutine, and its function object (with its captures)
// and its arguments live until it has ended, even if the handler is removed or the socket
// disconnects while it waits.
//
//     handlers of a namespace, on each lane ──┐
//     handlers of a socket ───────────────────┼──> function object <── coroutines that it started
//     operations that call back ──────────────┘
//
// Several lanes may call one function at the same time.

/// Owns a copy of an argument, so that the argument lives as long as the coroutine that gets it.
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

/// Owns the function object and the arguments of one call of a coroutine.
template <class F, class... Args>
struct owning_call {
  owning_call(std::shared_ptr<F> callable, Args&&... arguments)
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

  /// Calls the function, and passes its result to `done`; for a coroutine, once that has ended.
  /// `on_error` gets the exception of a coroutine. A plain function throws to the caller.
  template <class Done, class Failed, class... Args>
  void run(Done done, Failed on_error, Args&&... values) const {
    using answer = std::invoke_result_t<F&, Args...>;
    static_assert(is_task<answer>::value || !coroutine_result<answer, Args...>,
                  "gossamer: a coroutine that gossamer calls returns a gossamer::task");
    if constexpr (is_task<answer>::value) {
      const auto call =
          std::make_shared<owning_call<F, Args...>>(function_, std::forward<Args>(values)...);
      start(call, call->begin(), std::move(done), std::move(on_error));
    } else if constexpr (std::is_void_v<answer>) {
      (*function_)(std::forward<Args>(values)...);
      done();
    } else {
      done((*function_)(std::forward<Args>(values)...));
    }
  }

  /// Calls the function and discards its result. A coroutine's exception is logged under
  /// `handler_name`.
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

/// A function that an operation calls when it is complete. The function's exceptions do not reach
/// the caller, but are logged under the name `operation`.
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
