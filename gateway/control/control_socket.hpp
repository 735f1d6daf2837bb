// The Unix socket through which commands such as `gossamer members` inspect and control a node.
//
// It speaks HTTP:
//
//     GET /members            lists the members in a table, or with ?json=1 as JSON
//     GET /keys               names the cluster keys, beginning with the key that encrypts
//     POST /keys/install      takes a secret as its body, as do /keys/use and /keys/remove
//     GET /counts, /rooms     list this node's namespaces or rooms; with ?json=1 as JSON
//     POST /explain/emit      says which nodes get a broadcast; see `read_broadcast_target`
//     GET /explain/sid/SID    says which node has made a session
//     POST /rebalance         closes clients; `inventory::shed` defines the body and the answer
//     POST /leave             sends SIGTERM to the process, which then leaves the cluster
//     POST /ended             declares the hosts of a JSON array ended; it needs ?yes=1
//     POST /trace             takes a `trace_filter`, and returns the trace's new lines
//     POST /emit              sends the event of an `emit_request`
//     GET /actors             lists the singletons, pools and entity types; with ?json=1 as JSON
//     POST /key               names the holder of the key or entity in its body; ?json=1 gives JSON
//     GET /application        returns the identity of a Node application, or an empty text
//
// A server without a cluster has only the last five routes, at a socket whose name ends with
// `.single`.
//
// Only the user of the process may open the socket. Answers are text. Errors have status 400 or
// 409.
//
// Runs on: any thread that is not a lane, except where marked.
#pragma once

#include "gateway/control/inventory.hpp"
#include "gateway/control/socket_path.hpp"
#include "gateway/http/server.hpp"
#include "gossamer/http/router.hpp"
#include "runtime/node/socket_network.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::control {

/// Makes the folder if it does not exist. Returns a problem if the folder cannot be written, or if
/// other users could replace our files in it.
[[nodiscard]] std::optional<std::string> make_private_folder(const std::string& folder);

class control_socket final : private timer {
 public:
  using view_source = std::function<std::shared_ptr<const node::cluster_view>()>;
  /// One server of the node, with its connection to the cluster.
  struct server {
    inventory contents;
    std::shared_ptr<const node::node_port> port;
  };
  /// Returns the node's servers. It is called on the service lane.
  using server_source = std::function<std::vector<server>()>;
  /// Makes the socket of a server without a cluster.
  control_socket(lane_group& lanes, const server_source& servers,
                 const logger& log = logger::none());
  /// Makes the socket of a cluster node. `own_node` and `network` must outlive the connections,
  /// which `close` ends.
  control_socket(lane_group& lanes, node::cluster_node& own_node, node::socket_network& network,
                 const view_source& latest_view, const server_source& servers);
  ~control_socket() override;

  /// Listens at `folder/NAME.sock`, and makes the folder if necessary. A failure is only logged,
  /// because the node works without the socket. Until `close`, it tries again each second in which
  /// the file is not its own. A replacement tries more often, until its predecessor has ended.
  void listen(const std::string& folder, const std::string& name, bool is_replacement);
  void close();
  /// Frees the HTTP server's state on the lane, after `close`. Runs on: the service lane.
  void clear_lane(const lane& current_lane) { server_.clear_lane(current_lane); }

 private:
  void add_routes(node::socket_network& network, const view_source& latest_view);
  void add_explanations(const view_source& latest_view, const server_source& servers);
  void open();
  void on_timer(time_point now) override;

  lane_group& lanes_;
  bool is_single_ = true;
  http::router routes_;
  http::server server_;
  // From `listen` to `close`, only the service lane uses the members below.
  std::string folder_;
  std::string file_;
  std::optional<socket_path> path_;
  std::unique_ptr<http::listener> listener_;
  std::size_t stamp_ = 0;  // The `file_stamp` of the listener's file.
  bool has_predecessor_ = false;
  bool has_warned_ = false;
};

}  // namespace gossamer::control
