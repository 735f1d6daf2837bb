// The socket through which commands such as `gossamer members` ask a node.
//
// It speaks HTTP:
//
//     GET /members            a table for people; with ?json=1 as JSON
//     GET /keys               the names of the keys, the one that seals first
//     POST /keys/install      the body is a secret; so for /keys/use and /keys/remove
//     GET /counts, /rooms     what is on this node; with ?json=1 as JSON
//     POST /explain/emit      the body is as read_emitted says
//     GET /explain/sid/SID    whose session that is
//     POST /rebalance         the body is as `inventory::shed` says, and so is the answer
//     POST /leave             the process gets SIGTERM, and leaves the cluster when it stops
//     POST /trace             the body is a `trace_filter`, and the answer has its new lines
//     POST /emit              the body is an `emit_request`
//
// A server without a cluster has only the last two, at a socket whose name ends with `.single`.
//
// Only the user of the process may open it. Answers are text. Errors have status 400 or 409.
//
// Runs on: any thread that is not a lane, except where marked.
#pragma once

#include "gateway/control/inventory.hpp"
#include "gateway/http/server.hpp"
#include "gossamer/http/router.hpp"
#include "runtime/node/socket_network.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::control {

/// Makes the folder if there is none. Returns why it is unusable: it cannot be written, or others
/// could put their own files in the place of ours.
[[nodiscard]] std::optional<std::string> make_private_folder(const std::string& folder);

class control_socket {
 public:
  using view_source = std::function<std::shared_ptr<const node::cluster_view>()>;
  /// The servers of the node, with their ports. Called on the service lane.
  struct server {
    inventory contents;
    std::shared_ptr<const node::node_port> port;
  };
  using server_source = std::function<std::vector<server>()>;
  /// For a server without a cluster.
  control_socket(lane_group& lanes, const server_source& servers,
                 const logger& log = logger::none());
  /// `network` must outlive the connections, which `close` ends.
  control_socket(lane_group& lanes, node::socket_network& network, const view_source& latest_view,
                 const server_source& servers);

  /// Makes `folder/NAME.sock`, and the folder if there is none. What fails is logged: the node
  /// works without it. A replacement waits for the socket of its predecessor.
  void listen(const std::string& folder, const std::string& name, bool is_replacement);
  void close();
  /// After `close`. Runs on: the service lane.
  void clear_lane(const lane& current_lane) { server_.clear_lane(current_lane); }

 private:
  void add_routes(node::socket_network& network, const view_source& latest_view);
  void add_explanations(const view_source& latest_view, const server_source& servers);

  lane_group& lanes_;
  bool is_single_ = true;
  http::router routes_;
  http::server server_;
};

}  // namespace gossamer::control
