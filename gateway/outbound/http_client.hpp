// Sends concurrent HTTP requests to one URL, for hooks and key sets. It keeps its connections open,
// and uses libcurl's multi interface.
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
  long status = 0;  // The status is 0 if no response has come.
  std::string body{};
  std::string problem{};  // Why no response has come. The text has no part of the URL.
  bool is_timeout = false;
  std::string redirect{};  // The target of a redirect, without the parts that may be secret.

  /// Returns a text such as `status 404`, or `status 301, a redirect to URL`.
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

  /// Begins a POST, or a GET if `body` is empty. `body` must live until `done` is called. A header
  /// is `name: value`.
  void start(std::string_view body, const std::vector<std::string>& headers, milliseconds timeout,
             answer_handler done);
  /// Waits for the network, for `wake`, or until that time, and calls the handlers of the requests
  /// that have ended.
  void run(time_point until);
  /// Ends all open requests with a timeout.
  void abort();
  /// Makes `run` return early. Runs on: any thread.
  void wake();

 private:
  struct transfer;
  struct callbacks;
  [[nodiscard]] transfer& idle_transfer();
  /// Closes the connections that have been idle for too long, and returns when to call it again.
  [[nodiscard]] time_point close_idle_connections();
  void finish(transfer& request, int code);
  /// Lets libcurl act on a socket or on its timers. Returns true if a request has ended.
  bool advance(int fd, int events);

  const std::string url_;
  const std::size_t body_bytes_max_;
  socket_set sockets_;
  void* multi_ = nullptr;
  time_point timer_at_ = time_point::max();  // When libcurl's next timer is due.
  std::vector<std::unique_ptr<transfer>> transfers_;
  std::vector<transfer*> idle_;  // The transfer at the back has ended last, and is used next.
  /// The number of transfers at the front of `idle_` whose connections are closed.
  std::size_t closed_count_ = 0;
  /// The open requests whose sockets epoll cannot watch.
  std::map<transfer*, std::error_code> watch_errors_;
};

}  // namespace gossamer::outbound
