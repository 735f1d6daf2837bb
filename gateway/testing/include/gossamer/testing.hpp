// Lets a test run a gossamer program with in-memory clients and virtual time, without ports or
// threads.
//
//     TEST(Chat, SendsAMessageToTheOtherClients) {
//       gossamer::testing::server io;
//       install_chat(io);                                  // takes a gossamer::server&
//       auto ada = io.connect({.auth = {{"name", "Ada"}}});
//       auto bob = io.connect();
//       ada.emit("say", "hello");
//       EXPECT_EQ(bob.expect("said").get<std::string>(0), "hello");
//     }
//
// Everything runs on the calling thread: whatever a client does, the server has answered when the
// call returns, and nothing else ever happens by itself. Time stands still until `advance`, which
// runs pings, the timeouts of acks and of joining, `server::after`, the expiry of recovery and
// CAF's own timeouts, each at its time. The same calls always have the same outcome, ids included.
//
// A client speaks Engine.IO 4 over a WebSocket in memory. From the session upwards, the server is
// the real one. The layers below (HTTP's framing, engine middleware, polling, TLS, compression) are
// left out, and `listen` returns errc::not_supported. `allow_request` is called.
//
// Runs on: the test's thread, and not inside the server's handlers. Functions that a test gives to
// `client::on` may use clients.
// Errors: throws std::logic_error if a test expects something that has not happened. The message
// says what happened instead.
#pragma once

#include "gossamer/server.hpp"

#include <boost/json/value.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace caf {
class actor_system;
class actor_system_config;
}  // namespace caf

namespace gossamer::testing {

class client;
class server;
namespace detail {
class environment;
class client_core;
struct answer_state;
class wire;
}  // namespace detail

/// A virtual clock, and the servers that run by it. Copies of this cheap handle are the same world.
class world {
 public:
  world();

  /// Runs the servers until nothing is left to do at the present time. Clients call it themselves.
  /// A test must call it after it has called the server (`io.emit(...)`) or sent a message to an
  /// actor.
  /// Errors: throws std::logic_error if the work never ends, as with a handler that posts itself
  /// again. It assumes that after 500,000 turns of the lanes, or a minute of CPU time.
  void run();
  /// Moves the clock forward, and runs everything that becomes due on the way.
  void advance(std::chrono::nanoseconds interval);
  [[nodiscard]] std::chrono::steady_clock::time_point now() const;
  /// Runs until `condition()` is true, for a test with threads or detached actors of its own.
  /// Returns false if the condition is still false after `timeout` of real time.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition,
                               std::chrono::milliseconds timeout = std::chrono::seconds(10));

  /// Cuts the network between these nodes and all others, until `heal`. Each call makes a further
  /// side. Clients stay connected, and the nodes notice the partition as time passes.
  /// Errors: throws std::logic_error for a server that is not a running node of this world.
  void partition(const std::vector<std::reference_wrapper<server>>& side);
  /// Ends all partitions. The nodes find each other again as time passes.
  void heal();

  /// Prepares the program's own actor system for this world. Use it in place of
  /// gossamer::configure.
  void configure(caf::actor_system_config& config, std::size_t lanes = 1);

 private:
  friend class server;
  std::shared_ptr<detail::environment> environment_;
};

/// The handshake and the behaviour of a new client.
struct connect_options {
  std::string nsp = "/";
  boost::json::value auth = nullptr;  // An object, or null to send no auth payload.
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string query{};  // It is appended to `?EIO=4&transport=websocket`, as in `&token=1`.
  /// If false, the client does not answer pings, so that the server closes it after the ping
  /// timeout.
  bool answers_pings = true;
  /// The index of the server's lane that gets the client. By default, the lanes are chosen in
  /// rotation.
  std::optional<std::size_t> lane{};
};

/// The header fields and the body of an HTTP request.
struct request_options {
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};
  std::optional<boost::json::value> json{};  // If set, it replaces `body` and adds a Content-Type.
};

/// The answer of a route, which may come when time has passed or a client has answered.
class pending_response {
 public:
  [[nodiscard]] bool arrived() const { return answer_->has_value(); }
  /// Returns the response, with its whole content in `body`.
  /// Errors: throws std::logic_error if the response has not arrived.
  [[nodiscard]] http::response get() const;

 private:
  friend class server;
  std::shared_ptr<std::optional<http::response>> answer_ =
      std::make_shared<std::optional<http::response>>();
};

/// A gossamer::server without ports and threads. The option `lanes` defaults to 1. Several lanes
/// run one after the other, so handlers never run at the same time.
class server : public gossamer::server {
 public:
  explicit server(const options& settings = {});
  /// Makes one of several servers with the same clock. Servers with `cluster.listen` (any text) are
  /// nodes of one cluster, which runs the same code as in production over a network in memory. They
  /// share rooms, server events, named actors, entities, presence and recoverable sessions. A node
  /// that stops hands its entities and sessions over; time passes while it waits for one of its
  /// timers.
  explicit server(const world& test_world, const options& settings = {});
  /// Uses the program's own actor system, which `world::configure` has prepared. The system must
  /// outlive the server.
  server(const world& test_world, caf::actor_system& system, const options& settings = {});
  ~server();

  /// Connects a new client. Its `connected` and `refused` say whether the server has admitted it.
  [[nodiscard]] client connect(const connect_options& options = {});

  /// Calls the routes of `http()`, as a request such as `GET`, `/users/7?full=1` would. It waits up
  /// to 10 s of real time for files and `blocking`. A handler that was given to `mount` answers
  /// 501. Errors: std::logic_error if there is no answer by then.
  http::response request(std::string_view method, std::string_view target,
                         const request_options& options = {});
  /// Works like `request`, but does not wait for the response.
  [[nodiscard]] pending_response start_request(std::string_view method, std::string_view target,
                                               const request_options& options = {});

  /// Ends the server as `kill -9` would. Its connections break, it tells no node, and none of its
  /// code runs again, not even a destructor. So its memory and descriptors stay until the process
  /// ends. Functions that `blocking` has begun may finish.
  /// Errors: throws std::logic_error if the server uses the program's own actor system.
  void crash();
  /// Stops the server as SIGSTOP would, with the other servers of its actor system. Its connections
  /// stay open, and their messages wait until `thaw`.
  void freeze();
  void thaw();

  [[nodiscard]] world& time() { return world_; }
  void run() { world_.run(); }
  void advance(std::chrono::nanoseconds interval) { world_.advance(interval); }

 private:
  friend class client;
  struct own_lanes;
  [[nodiscard]] std::shared_ptr<detail::wire> make_wire(const connect_options& options);
  server(const world& test_world, own_lanes&& lanes, const options& settings);
  [[nodiscard]] static own_lanes lanes_for(const world& test_world, const options& settings);
  world world_;
  std::shared_ptr<const parser> parser_;
};

/// An event as a client got it.
class event {
 public:
  std::string name;
  args arguments;

  /// Returns one argument as a T. Errors: throws std::logic_error if it is missing or not a T.
  template <class T>
  [[nodiscard]] T get(std::size_t index = 0) const;
  [[nodiscard]] std::size_t size() const { return arguments.size(); }
  /// True if the server waits for an answer.
  [[nodiscard]] bool wants_answer() const { return id_.has_value(); }
  /// Answers the event. Errors: throws std::logic_error if the server has not asked for an answer.
  template <class... Ts>
  void answer(const Ts&... values) const;

 private:
  friend class detail::client_core;
  std::optional<socketio::ack_id> id_;
  std::weak_ptr<detail::client_core> client_;
};

/// An answer that a client waits for.
class pending_answer {
 public:
  [[nodiscard]] bool arrived() const;
  /// Returns the answer's values. Errors: throws std::logic_error if the answer has not arrived.
  [[nodiscard]] args arguments() const;
  /// Returns one value of the answer as a T. Errors: as `arguments`, and if the value is not a T.
  template <class T>
  [[nodiscard]] T get(std::size_t index = 0) const;

 private:
  friend class client;
  std::shared_ptr<detail::answer_state> state_;
};

/// The content of the `connect_error` with which the server has refused a client.
struct connect_refusal {
  std::string message;
  boost::json::value data;  // Null if the refusal has no data.
};

/// One socket of a client. Copies of this cheap handle are the same client, which lives until the
/// server ends. Destroying a handle closes nothing, and is allowed before and after the server's
/// end.
class client {
 public:
  // -- state ------------------------------------------------------------------------------------

  [[nodiscard]] bool connected() const;
  /// Returns the socket's id. Errors: throws std::logic_error if the client was never connected.
  [[nodiscard]] std::string id() const;
  [[nodiscard]] std::optional<connect_refusal> refused() const;
  /// Returns the reason for the disconnect, in the words of Socket.IO's own client: `io server
  /// disconnect`, `io client disconnect` or `transport close`. Returns nothing if the client is
  /// connected, or has never been.
  [[nodiscard]] std::optional<std::string> disconnect_reason() const;
  /// True if the client has got its session back by `connection_state_recovery`.
  [[nodiscard]] bool recovered() const;

  // -- to the server ----------------------------------------------------------------------------

  /// Sends an event with any values that `socket.emit` takes, including `gossamer::bytes`.
  /// Errors: throws std::logic_error if the client is not connected or the name is reserved.
  template <class... Ts>
  void emit(std::string_view name, const Ts&... values);
  /// Sends an event and asks for an answer, which may come at once or when time has passed.
  template <class... Ts>
  [[nodiscard]] pending_answer emit_with_ack(std::string_view name, const Ts&... values);
  /// Sends an event, and returns its answer as a T.
  /// Errors: throws std::logic_error unless such an answer comes at once.
  template <class T, class... Ts>
  [[nodiscard]] T ask(std::string_view name, const Ts&... values) {
    return emit_with_ack(name, values...).template get<T>();
  }
  template <class Answer, class... Arguments>
  [[nodiscard]] Answer ask(const typed_event<Answer, Arguments...>& contract,
                           const std::type_identity_t<Arguments>&... values) {
    return ask<Answer>(contract.name, values...);
  }
  /// Sends a Socket.IO packet such as `2["event"]` unchecked, to test what no real client would
  /// send.
  void send_raw(std::string_view packet);

  // -- from the server, in order ----------------------------------------------------------------

  /// Takes the next event, which must have this name.
  /// Errors: throws std::logic_error if no event waits, or if the next event has another name. The
  /// message says which.
  event expect(std::string_view name);
  /// Takes the next event, if one has arrived.
  std::optional<event> next();
  /// Returns the number of events that have arrived and that the test has not taken yet.
  [[nodiscard]] std::size_t waiting() const;
  void forget_events();
  /// From now on events of this name go to `handler` as they come, not to `expect`.
  void on(std::string name, const plain_function<void(const event&)>& handler);

  // -- disconnecting and reconnecting -----------------------------------------------------------

  /// Leaves the namespace, as `socket.disconnect()` of a real client does.
  void disconnect();
  /// Closes the connection, with all namespaces.
  void close();
  /// Breaks the connection, without a close frame.
  void drop();
  /// Stops the client's reading and answering until `thaw`, but keeps its connection open. Pings
  /// get no answer, packets for the client wait, and volatile events are dropped.
  void freeze();
  void thaw();
  /// Opens a new connection, as a real client would. With `connection_state_recovery`, the client
  /// asks for its session. Errors: throws std::logic_error if the client is connected.
  void reconnect();
  /// Reconnects to another server of the same world, as a load balancer may make a client do.
  void reconnect(server& target);
  /// Joins another namespace on the same connection, and returns the new socket.
  [[nodiscard]] client join(std::string nsp, boost::json::value auth = nullptr);

 private:
  friend class server;
  explicit client(std::shared_ptr<detail::client_core> core) : core_(std::move(core)) {}
  std::shared_ptr<detail::client_core> core_;
};

// -- the implementation of the templates above ----------------------------------------------------

namespace detail {

[[noreturn]] void fail(const std::string& message);
void emit(client_core& core, std::string_view name, const args_view& arguments);
[[nodiscard]] std::shared_ptr<answer_state> emit_with_ack(client_core& core, std::string_view name,
                                                          const args_view& arguments);
void answer(client_core& core, socketio::ack_id id, const args_view& arguments);

template <class T>
[[nodiscard]] T value_of(const args& arguments, std::size_t index, std::string_view name) {
  auto argument = arguments.get<T>(index);
  if (!argument) fail(std::move(argument.error()).under(name).message());
  return std::move(*argument);
}

}  // namespace detail

template <class T>
T event::get(std::size_t index) const {
  return detail::value_of<T>(arguments, index, name);
}

template <class... Ts>
void event::answer(const Ts&... values) const {
  const auto core = client_.lock();
  if (core == nullptr || !id_) detail::fail("nobody waits for an answer to '" + name + "'");
  detail::answer(*core, *id_, args_builder(values...).view());
}

template <class T>
T pending_answer::get(std::size_t index) const {
  return detail::value_of<T>(arguments(), index, "answer");
}

template <class... Ts>
void client::emit(std::string_view name, const Ts&... values) {
  detail::emit(*core_, name, args_builder(values...).view());
}

template <class... Ts>
pending_answer client::emit_with_ack(std::string_view name, const Ts&... values) {
  pending_answer pending;
  pending.state_ = detail::emit_with_ack(*core_, name, args_builder(values...).view());
  return pending;
}

}  // namespace gossamer::testing
