// The Socket.IO side of a server: the table and the layers above it. The gateway drives it.
//
//     started() ──> sessions come and go ──> stopped() ──> the last session ends ──> retire_all()
//       ──> lanes end, or clear_lane() on each of those that stay ──> close()
//
// Runs on: any thread, unless said otherwise.
// Outlives all sessions.
#pragma once

#include "actors/adapter/node_messages.hpp"
#include "actors/client/acceptor.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/log.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <memory>

namespace gossamer::detail {

class socketio_server {
 public:
  socketio_server(lane_group& lanes, socketio_options options, logger log);
  socketio_server(const socketio_server&) = delete;
  socketio_server& operator=(const socketio_server&) = delete;
  ~socketio_server();

  [[nodiscard]] server_core& table() { return table_; }
  [[nodiscard]] const server_core& table() const { return table_; }
  [[nodiscard]] session_acceptor& sessions() { return acceptor_; }

  /// Calls `handler` for each namespace made from now on, on the thread that makes it.
  void on_new_namespace(server_core::nsp_handler handler);
  /// The server takes part in a cluster. Call it before `started`, and before any namespace exists.
  void enter_cluster(std::shared_ptr<cluster::adapter> adapter,
                     std::shared_ptr<cluster::service_channel> services = nullptr);
  /// The lanes run from now on, and actors may join rooms.
  void started();
  /// Removes all actors from their rooms and tells them to exit; groups do nothing afterwards. Call
  /// while the lanes still run.
  void stopped();
  /// Destroys what this server has on a lane that keeps running without it.
  /// Runs on: `current_lane`.
  void clear_lane(const lane& current_lane);
  /// Destroys what is left. Call when the lanes have ended, or after `clear_lane` on those that
  /// stay.
  void close();

 private:
  lane_group& lanes_;  // may be gone by the time of close()
  server_core table_;
  acceptor acceptor_;
  std::unique_ptr<recovery> recovery_;
  std::unique_ptr<node_messages> from_nodes_;
};

}  // namespace gossamer::detail
