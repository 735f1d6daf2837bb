// Concurrent HTTP requests on pooled connections, by libcurl's multi interface.
//
// It verifies certificates against the system's file of authorities, or instead the one in
// SSL_CERT_FILE, and reads that at most once a day. It follows no redirect, ignores proxy
// variables, and never sends a POST twice.
//
// A request costs the same however many others are open. libcurl searches its whole pool for each
// request, so each request slot has a pool of its own, with one connection.
//
// Runs on: one thread, except `wake`.
#pragma once

#include "gateway/outbound/socket_set.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace gossamer::outbound {

struct http_answer {
  long status = 0;  // 0: there is no answer
  std::string body{};
  std::string problem{};  // why there is none; has no part of the URL
  bool is_timeout = false;
  std::string redirect{};  // its target, without the parts that may be secret

  /// `status 404`, or `status 301, a redirect to URL`.
  [[nodiscard]] std::string status_text() const;
};

class http_client {
 public:
  using answer_handler = std::function<void(http_answer)>;

  /// Errors: throws std::runtime_error if libcurl cannot start.
  http_client(std::string url, std::size_t body_bytes_max);
  http_client(const http_client&) = delete;
  http_client& operator=(const http_client&) = delete;
  /// Drops the open requests without an answer.
  ~http_client();

  /// A POST, or a GET if `body` is empty. `body` must live until `done` is called. A header is
  /// `name: value`.
  void start(std::string_view body, const std::vector<std::string>& headers, milliseconds timeout,
             answer_handler done);
  /// Waits for the network, for `wake`, or until that time, and calls the handlers of the requests
  /// that have ended.
  void run(time_point until);
  /// Ends all open requests with a timeout.
  void abort();
  /// Any thread.
  void wake();

 private:
  struct transfer;
  struct callbacks;
  [[nodiscard]] transfer& idle_transfer();
  /// Returns when the next one is due.
  [[nodiscard]] time_point close_idle_connections();
  void finish(transfer& request, int code);
  /// Lets libcurl act on a socket or on its timers. True if a request has ended.
  bool advance(int fd, int events);

  const std::string url_;
  const std::size_t body_bytes_max_;
  socket_set sockets_;
  void* multi_ = nullptr;
  time_point timer_at_ = time_point::max();  // when libcurl wants a call
  std::vector<std::unique_ptr<transfer>> transfers_;
  std::vector<transfer*> idle_;   // The last one has ended last, and is used next.
  std::size_t closed_count_ = 0;  // So many of the first ones have no connection.
  /// The open requests whose sockets epoll cannot watch.
  std::map<transfer*, std::error_code> watch_errors_;
};

}  // namespace gossamer::outbound
