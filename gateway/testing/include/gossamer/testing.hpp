// For tests of programs that use gossamer: in-memory clients and virtual time, no port, no thread.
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
// call returns, and nothing else ever happens by itself. Time stands still until `advance`; pings,
// timeouts of acks and of joining, `server::after`, the age of recovery and CAF's own timeouts come
// then, in order, each at its time. The same calls have the same outcome each time, ids included.
//
// A client speaks Engine.IO 4 over a WebSocket whose other end is memory: from the session upwards
// it is the real server. What is below (HTTP's framing, engine middleware, polling, TLS,
// compression) is not there, and `listen` returns errc::not_supported. `allow_request` is asked.
//
// Runs on: one thread, the test's, which must be no lane: not inside handlers. Functions that a
// test gives to `on` may use clients.
// Errors: std::logic_error where a test expects what is not there; the text says what was.
#pragma once

#if __cplusplus < 202002L
#error "gossamer: C++20 is needed: -std=c++20, or in CMake a link to gossamer::gossamer"
#endif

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

/// Time, and the servers that live in it. A cheap handle: copies are the same world.
class world {
 public:
  world();

  /// Until nothing is left to be done at this time. Clients call it themselves; needed after the
  /// test has called the server (`io.emit(...)`) or sent something to an actor.
  /// Errors: std::logic_error if it does not come to rest, e.g. a handler that posts itself again.
  void run();
  /// Lets time pass, and what is due on the way happen.
  void advance(std::chrono::nanoseconds interval);
  [[nodiscard]] std::chrono::steady_clock::time_point now() const;
  /// Runs until `condition()` is true: for a test with threads or detached actors of its own. False
  /// if it has not come true after this much of the real time.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition,
                               std::chrono::milliseconds timeout = std::chrono::seconds(10));

  /// For an actor system of the program's own, in this world; instead of gossamer::configure.
  void configure(caf::actor_system_config& config, std::size_t lanes = 1);

 private:
  friend class server;
  std::shared_ptr<detail::environment> environment_;
};

/// What a client says when it comes.
struct connect_options {
  std::string nsp = "/";
  boost::json::value auth = nullptr;  // null: none; else an object
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string query{};  // behind `?EIO=4&transport=websocket`, e.g. `&token=1`
  /// False: pings are not answered, so that the server misses the client after a while.
  bool answers_pings = true;
  std::optional<std::size_t> lane{};  // which of the server's lanes; nothing: in turn
};

/// The rest of an HTTP request.
struct request_options {
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};
  std::optional<boost::json::value> json{};  // the body instead, with its Content-Type
};

/// The answer of a route, which may come when time has passed or a client has answered.
class pending_response {
 public:
  [[nodiscard]] bool arrived() const { return answer_->has_value(); }
  /// Its whole content is in `body`. Errors: std::logic_error if it has not arrived.
  [[nodiscard]] http::response get() const;

 private:
  friend class server;
  std::shared_ptr<std::optional<http::response>> answer_ =
      std::make_shared<std::optional<http::response>>();
};

/// A gossamer::server without port and threads. Of the options `lanes` is 1 unless told otherwise,
/// so that handlers never run at the same time anyway; more lanes are run one after the other.
class server : public gossamer::server {
 public:
  explicit server(const options& settings = {});
  /// One of several servers with the same time. Those with `cluster.listen` (any text) are nodes of
  /// one cluster, which runs the same code as in production over a network in memory. They share
  /// rooms, server events, named actors, entities, presence and recoverable sessions. A node that
  /// stops hands its entities and sessions over; time passes while it waits for one of its timers.
  explicit server(const world& test_world, const options& settings = {});
  /// On the program's own actor system, configured by `world::configure`, which must outlive it.
  server(const world& test_world, caf::actor_system& system, const options& settings = {});
  ~server();

  /// A client that has connected, or was refused: see `connected` and `refused`.
  [[nodiscard]] client connect(const connect_options& options = {});

  /// Calls the routes of `http()`, as a request such as `GET`, `/users/7?full=1` would. It waits up
  /// to 10 s of real time for files and `blocking`. A handler that was given to `mount` answers
  /// 501. Errors: std::logic_error if there is no answer by then.
  http::response request(std::string_view method, std::string_view target,
                         const request_options& options = {});
  /// The same without waiting.
  [[nodiscard]] pending_response start_request(std::string_view method, std::string_view target,
                                               const request_options& options = {});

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

  /// One argument as a T. Errors: std::logic_error if it is not there or is no T.
  template <class T>
  [[nodiscard]] T get(std::size_t index = 0) const;
  [[nodiscard]] std::size_t size() const { return arguments.size(); }
  /// Does the server wait for an answer?
  [[nodiscard]] bool wants_answer() const { return id_.has_value(); }
  /// Answers. Errors: std::logic_error if nobody waits for it.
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
  /// Errors: std::logic_error if it has not arrived.
  [[nodiscard]] args arguments() const;
  /// Its first value as a T. Errors: as `arguments`, and if it is no T.
  template <class T>
  [[nodiscard]] T get(std::size_t index = 0) const;

 private:
  friend class client;
  std::shared_ptr<detail::answer_state> state_;
};

/// Why the server refused a client, as its `connect_error` says.
struct connect_refusal {
  std::string message;
  boost::json::value data;  // null if there is none
};

/// One socket of a client. A cheap handle: copies are the same client. Lives until the server ends;
/// dropping the handle closes nothing. Destroy it before its server or after, as you like.
class client {
 public:
  // -- state ------------------------------------------------------------------------------------

  [[nodiscard]] bool connected() const;
  /// Errors: std::logic_error if it never was connected.
  [[nodiscard]] std::string id() const;
  [[nodiscard]] std::optional<connect_refusal> refused() const;
  /// Why it is not connected any more, in the words of Socket.IO's own client: `io server
  /// disconnect`, `io client disconnect`, `transport close`. Nothing if it is, or never was.
  [[nodiscard]] std::optional<std::string> disconnect_reason() const;
  /// Did it come back with its session (connection_state_recovery)?
  [[nodiscard]] bool recovered() const;

  // -- to the server ----------------------------------------------------------------------------

  /// Values of any kind that `socket.emit` takes, `gossamer::bytes` among them.
  /// Errors: std::logic_error if it is not connected or the name is reserved.
  template <class... Ts>
  void emit(std::string_view name, const Ts&... values);
  /// Asks for an answer, which may come at once or when time has passed.
  template <class... Ts>
  [[nodiscard]] pending_answer emit_with_ack(std::string_view name, const Ts&... values);
  /// Asks, and expects an answer of type T at once. Errors: std::logic_error if there is none.
  template <class T, class... Ts>
  [[nodiscard]] T ask(std::string_view name, const Ts&... values) {
    return emit_with_ack(name, values...).template get<T>();
  }
  template <class Answer, class... Arguments>
  [[nodiscard]] Answer ask(const typed_event<Answer, Arguments...>& contract,
                           const std::type_identity_t<Arguments>&... values) {
    return ask<Answer>(contract.name, values...);
  }
  /// Bytes of a Socket.IO packet as they are, e.g. `2["event"]`: for what no client would send.
  void send_raw(std::string_view packet);

  // -- from the server, in order ----------------------------------------------------------------

  /// The next event, which must have this name. Errors: std::logic_error if there is none, or
  /// another one: the text says which.
  event expect(std::string_view name);
  /// The next event, if there is one.
  std::optional<event> next();
  /// How many there are that nobody has taken.
  [[nodiscard]] std::size_t waiting() const;
  void forget_events();
  /// From now on events of this name go to `handler` as they come, not to `expect`.
  void on(std::string name, const plain_function<void(const event&)>& handler);

  // -- the end, and after it --------------------------------------------------------------------

  /// Leaves its namespace, as `socket.disconnect()` of a client does.
  void disconnect();
  /// Closes the connection, with all namespaces.
  void close();
  /// The connection breaks.
  void drop();
  /// From now on the client takes nothing and says nothing, but its connection is there: pings stay
  /// without answer, what is sent to it waits, volatile events are dropped. `thaw` ends it.
  void freeze();
  void thaw();
  /// Connects again, by a new connection, as the client would: with its session if the server keeps
  /// them. Errors: std::logic_error if it is connected.
  void reconnect();
  /// The same, to another server of the same world, as a load balancer may choose one.
  void reconnect(server& target);
  /// Another namespace on the same connection.
  [[nodiscard]] client join(std::string nsp, boost::json::value auth = nullptr);

 private:
  friend class server;
  explicit client(std::shared_ptr<detail::client_core> core) : core_(std::move(core)) {}
  std::shared_ptr<detail::client_core> core_;
};

// -- what the templates call ----------------------------------------------------------------------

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
