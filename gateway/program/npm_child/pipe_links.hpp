// The links that carry the output of piped_websockets.hpp: the link to this child's application,
// and links to the Node processes of other workers on this host, which carry nothing else.
//
// Without sticky sessions, most clients upgrade at another worker than that of their session. If
// TLS ends in that worker, it passes a link before its first pipe, on the same connection. This
// child answers with `pipe_link_ready`.
//
// Runs on: the child's only lane.
// Errors: a malformed message ends only its link.
#pragma once

#include "gateway/http/tls_filter.hpp"
#include "gateway/program/npm_child/descriptor_exchange.hpp"
#include "gateway/program/npm_child/piped_websockets.hpp"

#include <map>
#include <memory>

namespace gossamer::npm_child {

class pipe_links {
 public:
  pipe_links(lane& home, app_link& own_link)
      : home_(home), own_link_(own_link), own_pipes_(home, own_link) {}

  /// Keeps a link until the other worker closes it.
  void open(source_number source, unique_fd fd);
  /// Returns null if the source has no link, so that the pipe uses only its socket pair.
  [[nodiscard]] std::unique_ptr<http::tls_filter> make_filter(source_number source,
                                                              std::uint64_t pipe);
  /// Takes a message of this child's application.
  void execute(const from_app::pipe_flow& message) { own_pipes_.execute(message); }
  /// Blocks until the kernel has the last output of all pipes. Returns false at the deadline.
  /// Runs on: any one thread, after the lane has ended.
  [[nodiscard]] bool await_written(time_point deadline);

 private:
  struct worker_link;

  lane& home_;
  app_link& own_link_;
  piped_websockets own_pipes_;
  std::map<source_number, std::shared_ptr<worker_link>> links_;
};

}  // namespace gossamer::npm_child
