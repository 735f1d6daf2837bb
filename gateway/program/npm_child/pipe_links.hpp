// The links to the Node processes of other workers on this host. Such a link carries only the
// messages of piped_websockets.hpp.
//
// Without sticky sessions, most clients upgrade at another worker than that of their session. If
// TLS ends in that worker, it passes a link before its first pipe, on the same connection. This
// child answers with `pipe_link_ready`, which a child of release 0.5 does not send.
//
// Runs on: the child's only lane (event-loop thread).
// Errors: a malformed message ends only its link.
#pragma once

#include "gateway/http/tls_filter.hpp"
#include "gateway/program/npm_child/descriptor_exchange.hpp"

#include <map>
#include <memory>

namespace gossamer::npm_child {

class pipe_links {
 public:
  explicit pipe_links(lane& home) : home_(home) {}

  /// Keeps a link until the other worker closes it. Does nothing if `fd` is empty.
  void open(source_number source, unique_fd fd);
  /// Returns null if the source has no link, so that the pipe uses only its socket pair.
  [[nodiscard]] std::unique_ptr<http::tls_filter> make_filter(source_number source,
                                                              std::uint64_t pipe) const;
  /// Calls `app_link::write_rest` for each link, and returns true if nothing is left.
  [[nodiscard]] bool write_rest();

 private:
  struct worker_link;

  lane& home_;
  std::map<source_number, std::shared_ptr<worker_link>> links_;
};

}  // namespace gossamer::npm_child
