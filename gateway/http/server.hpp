// An HTTP server that spreads its connections over all lanes. It has the listeners, the limits and
// the counters.
//
// Stop: stop_listening() accepts no more connections. close_connections() lets answers under way
// finish, then closes; it returns at once and calls back. Before the destructor runs, the lanes
// must have stopped, or every connection must have ended.
//
// Runs on: any thread, except where marked.
// Owns: the listeners, and the connections of each lane. The lanes and the route table must outlive
// the server.
#pragma once

#include "gateway/http/buffer_audit.hpp"
#include "gateway/http/connection_audit.hpp"
#include "gateway/http/connection_registry.hpp"
#include "gateway/http/options.hpp"
#include "gateway/http/server_stats.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace gossamer::http {

class lane_server;
class listener;

/// What becomes of a new connection.
enum class admission : std::uint8_t {
  begin,      // Call lane_server::begin.
  turn_away,  // Call lane_server::turn_away.
  close,      // Close it at once. The refusal is counted already.
};

class server {
 public:
  /// The lanes may start before or after the server is constructed.
  server(lane_group& lanes, const route_table& routes, server_options options = {});
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  ~server();

  /// Binds and listens; the service lane, which has no clients, accepts. Every bound address is
  /// logged, and the first one is returned. The lookup of a name may take time.
  /// Runs on: any thread but a lane, after the lanes have started.
  /// Errors: those of the system (address in use), errc::bad_address, errc::stopped; then nothing
  /// is bound.
  [[nodiscard]] result<endpoint> listen(const listen_options& settings);
  /// Closes the ports before it returns. Runs on: any thread but a lane.
  void stop_listening();
  /// From now on, each connection is closed after its next answer, so that clients and proxies open
  /// new connections elsewhere. Idle connections stay, because a request may be on its way. This
  /// applies to all lanes, even busy lanes, as soon as the call returns. Runs on: any thread.
  void close_after_answers();
  /// Closes idle connections now, and busy connections after their answer. A new connection has
  /// one second from its start for its first request. Aborts what is left after `timeout`,
  /// including connections that no longer speak HTTP. When no connection is left, calls `done`,
  /// which may be empty, on some lane.
  void close_connections(milliseconds timeout, std::function<void()> done);
  /// Until this time, `close_connections` and `cut_off` leave the clients that keep reading
  /// connected, and `done` does not wait for them. It is in the past unless
  /// `lane_server::spare_readers_until` has set it.
  [[nodiscard]] time_point readers_deadline() const;

  /// Asks each lane to abort all its connections. A lane that ends before it can do so closes them
  /// without a call to their protocols.
  void cut_off();
  /// Destroys the server's state on a lane that continues without this server. The server must have
  /// no connections.
  /// Runs on: `current_lane`.
  void clear_lane(const lane& current_lane);

  /// Returns the connections of a lane, so that it can adopt a connection that another lane has
  /// detached.
  /// Runs on: that lane.
  [[nodiscard]] connection_registry& registry(lane_index index);
  /// Returns the server's state on a lane, which can adopt the connections of another process.
  [[nodiscard]] lane_server& part_of(const lane& home);

  /// Makes a handler for another server of this process. The handler moves each connection to this
  /// server, together with its request. Connections with TLS or with unsent answers get 503. The
  /// handler may outlive this server, provided that the lanes end with this server.
  [[nodiscard]] std::shared_ptr<request_handler> make_adopter();

  [[nodiscard]] const server_options& options() const { return options_; }
  [[nodiscard]] lane_group& lanes() { return lanes_; }
  [[nodiscard]] server_stats stats() const;
  /// Counts this server's connections, including accepted ones that have not reached their lane.
  /// Runs on: the lane that accepts, or any thread after `stop_listening`.
  [[nodiscard]] std::size_t connection_count() const;
  /// Decides about a new connection. The server is full at `connections_max`, or if the descriptor
  /// is spare (descriptor_share.hpp). The connection then gets in only if the audit will close one
  /// of another account. A server that lacks descriptors still takes some *surplus* connections for
  /// one request each, so that probes, API calls and the polls of its clients get through.
  /// Runs on: the lane that accepts.
  [[nodiscard]] admission admit(detached_connection& accepted, bool has_tls);

 private:
  friend class listener;
  /// Makes the lanes close connections beyond `capacity`, by the rules of connection_audit.hpp.
  void audit_connections(std::size_t capacity);
  [[nodiscard]] connection_slot place_connection();

  lane_group& lanes_;
  const route_table& routes_;
  server_options options_;
  log_limiter log_limiter_;  // Limits the log lines that clients and proxies can provoke.
  const std::shared_ptr<buffer_pool> buffers_ = std::make_shared<buffer_pool>();
  connection_pool descriptors_;
  // How many connections fit below the spare descriptors, or null if the server does not lack any.
  // Each surplus connection with a spare descriptor has a copy of the pointer. The number holds
  // while there is one, so new clients cannot fill the gaps that those should move into.
  std::shared_ptr<const std::size_t> fitting_count_;
  time_point full_until_ = time_point::min();  // Until then, a gap does not count as room.
  std::vector<std::unique_ptr<lane_server>> per_lane_;
  std::vector<std::unique_ptr<listener>> listeners_;
  // Each accepted connection carries a copy of this pointer until it reaches its lane, so the use
  // count tells how many connections are on their way.
  std::shared_ptr<const int> under_way_ = std::make_shared<const int>();
};

}  // namespace gossamer::http
