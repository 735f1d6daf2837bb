// Sends the load generator's HTTP requests, one at a time, on a connection that is kept alive.
//
// As in a browser, a request is sent again if a reused connection closes before any answer.
//
// Runs on: the thread of its `event_loop`.
// Limits: a response's body has at most `connection::unread_bytes_max`.
#pragma once

#include "gateway/program/bench/connection.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::bench {

struct http_response {
  unsigned status = 0;
  std::string body;
  std::vector<std::string> cookies;  // Each cookie is `name=value`.
};

/// Returns the request line and the headers, without the final empty line. Each of `headers` has
/// the form `Name: value`.
[[nodiscard]] std::string request_head(std::string_view method, std::string_view resource,
                                       const target& destination,
                                       const std::vector<std::string>& headers);

class http_channel final : private connection::owner {
 public:
  /// Both handlers may send the next request, or close the channel.
  struct handlers {
    std::function<void(const http_response&)> on_response;
    std::function<void(std::string_view error)> on_failed;
  };

  http_channel(event_loop& loop, tally& counts, handlers callbacks);
  ~http_channel();

  /// Sends a complete request. `destination` and `source` are ignored if the connection is open.
  void send(const target& destination, const socket_address* source, std::string request);
  void close();

 private:
  struct parser;
  void on_data(std::string_view& data) override;
  void on_closed(std::string_view error) override;
  void finish();
  void fail(std::string_view error);

  connection connection_;
  const handlers handlers_;
  const target* destination_ = nullptr;
  const socket_address* source_ = nullptr;
  std::string request_;
  bool may_repeat_ = false;
  std::unique_ptr<parser> parser_;  // Exists only while a request awaits its response.
};

}  // namespace gossamer::bench
