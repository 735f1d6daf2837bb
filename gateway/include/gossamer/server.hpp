// A Socket.IO server.
//
//     gossamer::server io;
//     io.on_connection([](gossamer::socket client) { client.emit("hello", "world"); });
//     if (auto bound = io.listen({.port = 3000}); !bound) return fail(bound.error());
//     io.run();
//
// A server reads no arguments, environment variables or files, has no global logger, and installs
// no signal handlers; `run` waits for signals. Handlers of one socket never overlap. Handlers of
// different sockets run in parallel on the server's threads, the lanes; see docs/threads.md.
//
// Runs on: any thread that is not a lane for the constructor, `listen`, `run`, `stop` and the
// destructor; any thread for the rest.
#pragma once

#include "gossamer/guarded.hpp"
#include "gossamer/nsp.hpp"
#include "gossamer/options.hpp"
#include "gossamer/stop_signals.hpp"
#include "gossamer/trace_note.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace caf {
class actor_system;
}
namespace prometheus {
class Collectable;
}

namespace gossamer {

struct admin_ui_options;
class cluster_handle;
class server;
template <class State>
struct entity_options;
template <class State>
class entity_type;
namespace detail {
class delayed_call;
struct entity_definition;
class entity_driver;
class presence_driver;
class revocation_driver;
class runtime_side;
struct server_inside;

/// Holds a function for `server::blocking`, and its result or exception once it has run.
template <class Function>
struct blocking_call {
  using value_type = std::decay_t<std::invoke_result_t<Function&>>;
  explicit blocking_call(Function work) : function(std::move(work)) {}
  void run() noexcept {
    try {
      if constexpr (std::is_void_v<value_type>) {
        function();
      } else {
        result.return_value(function());
      }
    } catch (...) {
      result.unhandled_exception();
    }
  }
  Function function;
  task_promise<value_type> result;
};
}  // namespace detail

/// The server's current numbers of TCP connections and Engine.IO sessions. Reading them takes
/// constant time.
struct server_counts {
  std::size_t connections = 0;
  std::size_t polling_sessions = 0;
  std::size_t websocket_sessions = 0;
  [[nodiscard]] std::size_t sessions() const { return polling_sessions + websocket_sessions; }
};

struct stop_options {
  /// The time for open answers and close packets. The lanes then have the same time to finish. With
  /// the default, these two steps end within 8 s, because Docker kills after 10 s. The whole stop
  /// can take longer: `options::drain_delay`, `options::drain_time`, leaving the cluster, and up to
  /// 120 s in which state moves to other nodes or is saved come on top.
  std::chrono::milliseconds at_most{3'000};
};

/// Lists what had not ended when the time of a stop ran out. `stop` does not wait for these things,
/// and never frees their memory, so a handler that still runs finds its server unchanged. The
/// clients are disconnected in any case.
struct stop_report {
  bool clean = true;
  std::size_t connections = 0;  // The connections that are still open.
  std::size_t deliveries = 0;   // The events and other entries that are still in the lanes' queues.
  std::size_t actors = 0;       // The actors that are still alive.
  /// The names of the handlers that still run. The list also has `entities NAME` for each type
  /// whose entities were not all saved.
  std::vector<std::string> handlers{};
  /// The state that only this node had, and that could not be saved or that no other member has
  /// taken although some stay. An example is `3 entities of game`.
  std::vector<std::string> lost{};
};

/// A call that `server::after` or `every` has scheduled. It is a cheap value for any thread, and
/// destroying it does not cancel the call.
class pending_call {
 public:
  pending_call() = default;
  explicit pending_call(std::weak_ptr<detail::delayed_call> call) : call_(std::move(call)) {}
  /// Keeps the function from running again. If the caller is on another thread, the function may be
  /// running at this moment. Does nothing if the function has run for the last time.
  void cancel() const;

 private:
  std::weak_ptr<detail::delayed_call> call_;
};

class server : public detail::nsp_wide<server> {
 public:
  /// Starts the lanes. Errors: throws std::invalid_argument for a bad option.
  explicit server(options settings = {});
  /// Uses the program's own actor system, which may have several servers and outlives them. The
  /// lanes belong to the system and run until it ends. gossamer::configure sets their options.
  /// Errors: throws boost::system::system_error if gossamer::configure was not called for the
  /// system; std::invalid_argument if `lanes` or `polled` differ from the system's.
  server(caf::actor_system& system, options settings);
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  /// Stops the server, if `stop` was not called.
  ~server();

  // -- namespaces ---------------------------------------------------------------------------------
  /// Returns the namespace with this name, and creates it if necessary. The leading `/` is
  /// optional.
  [[nodiscard]] nsp of(std::string_view name) const;
  /// Returns a parent namespace for all names that match the whole pattern (ECMAScript). A client
  /// that asks for such a name gets a child namespace with the parent's handlers.
  /// Errors: throws std::regex_error.
  [[nodiscard]] nsp of_pattern(const std::string& pattern);
  /// Returns a parent namespace for all names that `accepts(name, handshake, answer)` answers with
  /// true. `accepts` is called for names that do not exist yet. Any thread may call `answer`, once,
  /// also later.
  [[nodiscard]] nsp of_matching(
      const plain_function<void(std::string_view name, const handshake&,
                                std::function<void(bool)> answer)>& accepts);
  /// Returns the main namespace, `/`.
  [[nodiscard]] nsp sockets() const { return of("/"); }
  /// Calls `handler(nsp)` for each namespace that `of` or a client creates from now on, before a
  /// client joins it. Runs on: the thread that creates it.
  void on_new_namespace(const plain_function<void(nsp)>& handler);

  /// Returns a handle to a room. With <gossamer/actors.hpp>, actors can join the room through it.
  [[nodiscard]] room_handle room(std::string_view nsp, std::string name) {
    return {of(nsp).ref(), std::move(name)};
  }

  // -- the main namespace's methods ---------------------------------------------------------------
  // nsp.hpp describes these methods. The namespace's other methods are reached through `sockets()`.
  template <class Handler>
  nsp use(Handler handler) {
    return sockets().use(std::move(handler));
  }
  template <class Handler>
  nsp on(std::string_view name, Handler handler) {
    return sockets().on(name, std::move(handler));
  }
  template <class Answer, class... Arguments, class Handler>
  nsp on(const typed_event<Answer, Arguments...>& contract, Handler handler) {
    return sockets().on(contract, std::move(handler));
  }
  template <class Handler>
  nsp on_connection(Handler handler) {
    return sockets().on_connection(std::move(handler));
  }
  template <class Handler>
  nsp on_disconnecting(Handler handler) {
    return sockets().on_disconnecting(std::move(handler));
  }
  template <class Handler>
  nsp on_disconnect(Handler handler) {
    return sockets().on_disconnect(std::move(handler));
  }
  template <class... Ts>
  error_code server_side_emit(const Ts&... event_and_values) {
    return sockets().server_side_emit(event_and_values...);
  }
  template <class... Ts>
  [[nodiscard]] task<broadcast_answers> server_side_emit_with_ack(const Ts&... event_and_values) {
    return sockets().server_side_emit_with_ack(event_and_values...);
  }

  // -- time ---------------------------------------------------------------------------------------

  /// Calls a function once, after this time or up to 10 ms later. The function may be a coroutine
  /// that returns gossamer::task<>. Calls that wait when the server stops are dropped.
  /// Runs on: the lane of the calling handler, so that it never overlaps with that socket's
  /// handlers; the first lane if the caller is not a handler.
  template <class Function>
  pending_call after(std::chrono::milliseconds delay, Function action) {
    static_assert(std::is_invocable_v<Function&>,
                  "gossamer: server.after calls a function without parameters");
    return call_after(delay, detail::callback(sockets().ref(), "after", std::move(action)),
                      /*repeats=*/false);
  }
  /// Works like `after`, but repeats the call until it is cancelled or the server stops. The
  /// interval is at least 10 ms, and runs from one call's beginning to the next. Missed calls are
  /// not made up for. If the function is a coroutine, the next call may come while it waits.
  template <class Function>
  pending_call every(std::chrono::milliseconds interval, Function action) {
    static_assert(std::is_invocable_v<Function&>,
                  "gossamer: server.every calls a function without parameters");
    return call_after(interval, detail::callback(sockets().ref(), "every", std::move(action)),
                      /*repeats=*/true);
  }
  /// `co_await io.sleep(1s)` continues a handler after this time, by the rules of `after`.
  [[nodiscard]] task<> sleep(std::chrono::milliseconds time);

  // -- work that blocks ---------------------------------------------------------------------------

  /// Calls a function on one of `options::blocking_threads`, and returns what it returns or throws:
  /// `auto user = co_await io.blocking([&] { return database.find(id); });`. Meanwhile the lane
  /// serves other clients. When the server stops, it waits for the running functions, and drops the
  /// waiting functions.
  /// Errors: throws boost::system::system_error with `errc::lane_full` if 10,000 functions wait,
  /// and with `errc::server_stopped`.
  template <class Function>
  [[nodiscard]] auto blocking(Function&& work) {
    using call = detail::blocking_call<std::decay_t<Function>>;
    return run_blocking(std::make_shared<call>(std::forward<Function>(work)));
  }

  /// Blocks a thread of the application until no queue of a lane or for another node is full, so
  /// that the thread can emit again after `errc::lane_full`. In a handler, and in the test kit, the
  /// call only checks the queues.
  /// Errors: lane_full after the timeout, server_stopped.
  [[nodiscard]] error_code wait_for_space(std::chrono::milliseconds timeout) const;

  // -- HTTP and Engine.IO -------------------------------------------------------------------------

  /// Returns the program's own routes and middleware, which see no requests of Socket.IO.
  [[nodiscard]] http::application& http();
  /// Adds an Engine.IO middleware after those of the options, for requests that arrive from now on.
  void use_engine(engine_middleware middleware);
  /// Serves plain Engine.IO at another path, with this server's Engine.IO options and middlewares,
  /// but without CORS. Call it before `listen`. `acceptor` must outlive this server.
  void mount_engine(std::string path, session_acceptor& acceptor);
  /// Serves the files of a directory under `prefix`, for requests that no route takes. Returns the
  /// number of files.
  [[nodiscard]] result<std::size_t> serve_directory(std::string_view prefix,
                                                    const std::string& directory);
  [[nodiscard]] server_counts counts() const;

  // -- other nodes --------------------------------------------------------------------------------

  /// Returns a handle to the cluster, which has no members without the option `cluster`. Include
  /// <gossamer/cluster.hpp>.
  [[nodiscard]] cluster_handle cluster() const;
  /// True if the server has the option `store`.
  [[nodiscard]] bool has_store() const;
  /// True while a `gossamer trace` runs. Check this before you build a note for `trace`.
  [[nodiscard]] bool is_traced() const;
  /// Adds a line to the traces that follow the note's user, socket or rooms.
  void trace(const trace_note& note) const;
  /// Returns the `public_url` of a ready node with few clients, as `GET /assign` does, or nothing
  /// if there is no such node. This node need not have a `public_url` itself.
  [[nodiscard]] std::optional<std::string> assign_url() const;

  /// Defines a type of entities: one actor with a State for each key in the cluster. The entities
  /// live on the nodes that call this function with the same name. Include <gossamer/entities.hpp>.
  /// Errors: throws std::invalid_argument for a bad option or a name that is taken, and
  /// std::logic_error once the server stops.
  template <class State>
  [[nodiscard]] entity_type<State> entities(std::string name, entity_options<State> options = {}) {
    return entity_type<State>(
        add_entities(entity_type<State>::define(std::move(name), std::move(options))));
  }

  // -- operations ---------------------------------------------------------------------------------

  /// Serves `/healthz`, `/readyz` and `/metrics` under `prefix` on the addresses for clients.
  void mount_ops(const std::string& prefix = "");
  /// Serves the same routes on their own address, where no handler can delay them.
  /// Errors: as `listen`.
  [[nodiscard]] result<bound_address> listen_ops(const ops_options& address = {});
  /// Adds the program's own metrics to `/metrics`: a `prometheus::Registry` of prometheus-cpp.
  void add_metrics(std::shared_ptr<prometheus::Collectable> metrics);
  /// Returns the first address that the option `ops` or `listen_ops` has bound.
  [[nodiscard]] std::optional<bound_address> ops_address() const;
  /// Serves Socket.IO's Admin UI at `/admin/` of the address for `/healthz` and `/metrics`. With
  /// `options.listen`, the UI gets its own address, which is returned. Call this once on each node,
  /// and not in a handler. Include <gossamer/admin_ui.hpp>.
  /// Errors: throws std::invalid_argument for a bad option, boost::system::system_error if it
  /// cannot listen, and std::logic_error for a second call or once the server stops.
  std::optional<bound_address> serve_admin_ui(const admin_ui_options& options);

  // -- a loop of the program's own, see options::polled -------------------------------------------

  /// Does all due work on the calling thread: reads from clients, runs handlers, timers and actors,
  /// and sends. Never waits. Returns false when no work is left, and true after the pass that used
  /// up the budget; a budget of 0 allows one pass. Do not call it in a handler. Returns false at
  /// once if the server is not polled or has stopped.
  bool poll(std::chrono::microseconds budget = {});
  /// Calls `poll` until the time `until`, and sleeps while there is no work.
  void serve_until(std::chrono::steady_clock::time_point until);
  /// Returns a descriptor for the program's own loop, or -1 if the server is not polled. After
  /// `poll` has returned false, the descriptor becomes readable when there is work again. Wait for
  /// it, but do not read it.
  [[nodiscard]] int poll_fd();

  // -- life ---------------------------------------------------------------------------------------

  /// Binds an address and serves it. May be called again for further addresses.
  /// Errors: those of the system, e.g. address in use.
  [[nodiscard]] result<bound_address> listen(listen_options address = {});
  /// Takes the place of `listen` in a server without clients: opens the operators' port, joins the
  /// cluster, and lets the server become ready. After `cluster().join()`, `run` calls it, and stops
  /// uncleanly if it fails. Errors: as for `listen`.
  [[nodiscard]] result<void> start();
  /// Waits for SIGTERM, SIGINT, or `stop` on another thread, and stops the server. Several servers
  /// of a process may run at the same time: a signal stops all of them. After `stop`, returns its
  /// report. For signals that come before this call, see `stop_signals`.
  stop_report run(stop_options options = {});
  /// Refuses new clients, ends all sessions, hands them and the entities over to other nodes, and
  /// ends the actors, then the lanes. Later calls return the first report. Sockets, namespaces,
  /// operators, acks, `next`s and rooms may outlive the server: their operations return an error
  /// and do nothing. Errors: throws std::logic_error in a handler or an actor, because it would
  /// wait for itself; so do `run`, `listen` and `listen_ops`.
  stop_report stop(stop_options options = {});

  /// Returns the actor system; see <gossamer/actors.hpp>.
  /// Errors: throws std::logic_error once the server has stopped.
  [[nodiscard]] caf::actor_system& system();

 protected:
  /// Lets gossamer::testing supply the lanes and the actor system as `side`. If `side` is null, the
  /// server makes its own.
  server(std::unique_ptr<detail::runtime_side> side, options settings);
  [[nodiscard]] detail::server_inside inside();

 private:
  friend class detail::nsp_wide<server>;
  friend class history;
  friend class presence;
  friend class revocations;
  friend class room_revocations;
  [[nodiscard]] broadcast_operator all() const { return sockets().all(); }
  struct parts;
  pending_call call_after(std::chrono::milliseconds delay, std::function<void()> action,
                          bool repeats);
  template <class Function>
  [[nodiscard]] task<typename detail::blocking_call<Function>::value_type> run_blocking(
      std::shared_ptr<detail::blocking_call<Function>> call) {
    const std::function<void()> run = [call] { call->run(); };
    co_await run_blocking(run);
    co_return call->result.take();
  }
  [[nodiscard]] task<> run_blocking(std::function<void()> work);
  [[nodiscard]] std::shared_ptr<detail::entity_driver> add_entities(detail::entity_definition type);
  void wait_for_wake();
  [[nodiscard]] result<void> open_ops();
  [[nodiscard]] result<bound_address> listen_at(const listen_options& address, bool is_last);
  std::shared_ptr<parts> parts_;
};

}  // namespace gossamer
