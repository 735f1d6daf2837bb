// Takes over the WebSocket connections that Node has accepted. Their descriptors come from the
// application, or from another of its worker processes on this host.
//
// Runs on: the child's only lane.
#pragma once

#include "gateway/http/lane_server.hpp"
#include "gateway/http/server.hpp"
#include "gateway/program/npm_child/app_link.hpp"
#include "gateway/program/npm_child/pipe_links.hpp"
#include "runtime/base/unique_fd.hpp"

#include <string>
#include <unordered_map>

namespace gossamer::npm_child {

class passed_websockets {
 public:
  /// A WebSocket is refused if a server with another name than `server_name` has accepted it.
  passed_websockets(app_link& link, pipe_links& pipes, http::server& whole_server, lane& home,
                    std::string server_name)
      : link_(link),
        pipes_(pipes),
        whole_server_(whole_server),
        server_(whole_server.part_of(home)),
        server_name_(std::move(server_name)) {}

  /// Takes what `descriptor_exchange::on_upgrade` gets.
  void adopt(source_number source, const passed_upgrade& upgrade, unique_fd fd);
  void execute(const from_app::set_tcp_option& message) const;
  void execute(const from_app::spare_readers& message) const {
    server_.spare_readers_until(server_.home().now() + milliseconds(message.time_ms));
  }

 private:
  /// A connection that was taken over. The inode tells it from a later file with the same
  /// descriptor.
  struct adopted_socket {
    int fd = -1;
    ino_t inode = 0;
  };

  void remember(const passed_upgrade& upgrade, int fd);

  app_link& link_;
  pipe_links& pipes_;
  http::server& whole_server_;
  http::lane_server& server_;
  const std::string server_name_;
  /// The connections by their session, as `set_tcp_option` names it.
  std::unordered_map<std::string, adopted_socket> adopted_;
  /// Finds the old entry of `adopted_` when a descriptor is reused, which bounds that map.
  std::unordered_map<int, std::string> sessions_by_fd_;
};

/// Adds the headers that the application wants in the response to an upgrade.
void add_response_headers(const http::request& upgrade, http::header_fields& headers);

}  // namespace gossamer::npm_child
