// Takes over the WebSocket connections that Node has accepted. Their descriptors come from the
// application, or from another of its worker processes on this host.
//
// The application is the Node process that has started this program as its child; see child.hpp.
//
// The other workers reach this node at a Unix socket in their shared folder (worker_group.hpp). The
// socket's name is the suffix that all session ids of this node share. Children with rules of
// affinity also pass each other the sockets of worker_channel.hpp there.
//
// Runs on: the child's only lane (event-loop thread).
#pragma once

#include "gateway/http/lane_server.hpp"
#include "gateway/program/npm_child/app_link.hpp"
#include "gateway/program/npm_child/piped_websockets.hpp"
#include "runtime/base/unique_fd.hpp"

#include <functional>
#include <list>
#include <string>
#include <unordered_map>

namespace gossamer::npm_child {

class passed_websockets final : private pollable {
 public:
  /// `folder` is empty if there are no other workers. A WebSocket is refused if a server with
  /// another name than `server_name` has accepted it.
  passed_websockets(app_link& link, http::lane_server& server, std::string folder,
                    std::string server_name)
      : link_(link),
        server_(server),
        folder_(std::move(folder)),
        server_name_(std::move(server_name)),
        pipes_(server.home(), link) {}

  /// Receives descriptors from a SOCK_SEQPACKET socket until that socket closes.
  void add_source(unique_fd fd, bool is_application);
  /// Listens for the WebSockets of the sessions whose ids have this tag, the number that marks the
  /// ids of this node. Does nothing if the socket for this tag is still in the folder.
  void listen(node_tag tag);
  void stop_listening();
  void execute(const from_app::set_tcp_option& message) const;
  void execute(const from_app::pipe_flow& message) { pipes_.execute(message); }

  /// Passes a socket to the node with this tag. Returns false unless that node is on this host.
  [[nodiscard]] bool offer_socket(node_tag tag, std::string_view offer, int fd) const;
  /// Gets the sockets that other nodes offer.
  std::function<void(std::string_view offer, unique_fd fd)> on_socket_offer;

 private:
  struct source final : pollable {
    source(passed_websockets& websockets, unique_fd socket)
        : owner(websockets), fd(std::move(socket)) {}
    void on_ready(std::uint32_t /*events*/) override { owner.receive(*this); }
    passed_websockets& owner;
    unique_fd fd;
    bool is_application = false;  // False for another worker, to which this child has no link.
  };

  /// A connection that was taken over. The inode tells it from a later file with the same
  /// descriptor.
  struct adopted_socket {
    int fd = -1;
    ino_t inode = 0;
  };

  void on_ready(std::uint32_t events) override;
  void remember(const passed_upgrade& upgrade, int fd);
  void receive(source& origin);
  void adopt(const passed_upgrade& upgrade, unique_fd fd);

  app_link& link_;
  http::lane_server& server_;
  const std::string folder_;
  const std::string server_name_;
  piped_websockets pipes_;
  std::list<source> sources_;
  unique_fd listener_;
  std::optional<node_tag> tag_;
  std::string path_;
  /// The connections by their session, as `set_tcp_option` names it.
  std::unordered_map<std::string, adopted_socket> adopted_;
  /// Finds the old entry of `adopted_` when a descriptor is reused, which bounds that map.
  std::unordered_map<int, std::string> sessions_by_fd_;
};

/// Returns the name of the Unix socket at which the node with this tag takes descriptors.
[[nodiscard]] std::string socket_name_of(lane& home, node_tag tag);
/// Adds the headers that the application wants in the response to an upgrade.
void add_response_headers(const http::request& upgrade, http::header_fields& headers);

}  // namespace gossamer::npm_child
