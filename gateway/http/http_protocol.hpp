// HTTP/1.1 on one connection: reads requests, and sends the answers in the same order.
//
//     bytes -> request_reader -> head: route_table, request_handler::on_head
//                             -> body: request_handler::on_body
//                                          |
//     connection.send <- first slots, if answered <- exchange::respond
//
// One timer of the connection serves all timeouts.
//
// Runs on: the connection's lane.
// Owns: the request that is being read, and a slot for each request without an answer. An idle
// connection has neither.
// Limits: those of server_options. It stops reading at `pipeline_max` open requests, or at 4 MiB of
// unsent answers.
// Errors: every refusal is answered and counted, and closes the connection.
#pragma once

#include "gateway/http/errc.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/protocol.hpp"
#include "gateway/http/request_reader.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/response.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace gossamer::http {

class connection;
class lane_server;

class http_protocol final : public protocol, public exchange_owner {
 public:
  /// With `surplus` (see detached_connection), the connection serves only one request.
  http_protocol(connection& client, lane_server& lane_part,
                std::shared_ptr<const void> surplus = {});
  ~http_protocol() override;

  void on_bytes(std::span<char> data) override;
  void on_closed(error_code error) override;
  void on_drained() override;
  void on_timer(time_point now) override;
  bool on_half_closed() override;
  [[nodiscard]] bool keeps_flushing(time_point now) const override;
  void on_stopping() override;
  [[nodiscard]] std::size_t buffered_bytes() const override;

  /// Answers in place of a handler, then closes the connection.
  void refuse(refusal reason);

 private:
  // A request whose answer is due.
  struct slot {
    exchange* open_exchange = nullptr;  // Null once the request is answered.
    std::shared_ptr<request_handler> handler;
    std::uint64_t number = 0;  // The number of the exchange.
    encoded_response encoded;  // The answer, until the earlier answers are sent.
    bool head_only = false;
    bool close = false;
  };
  // The progress of the first slot's answer, if its body is read in pieces from a `body_source`.
  struct body_transfer {
    std::size_t sent_bytes = 0;
    bool is_reading = false;
  };
  // The request that is being read.
  struct incoming_request {
    incoming_request(std::size_t head_bytes_max, std::size_t fields_max)
        : reader(head_bytes_max, fields_max) {}
    request_reader reader;
    std::shared_ptr<request_handler> handler;
    std::shared_ptr<http::exchange> exchange;  // Null until the head is complete.
    std::optional<response> early_answer;      // An answer given before the body was complete.
    time_point deadline{};                     // The deadline of the head, then of the body.
    /// If the handler takes requests whose body is too large: a length over its limit. Otherwise 0.
    std::size_t oversize_bytes = 0;
    bool continue_due = false;  // `100 Continue` is due after the earlier answers.
    bool deferred = false;      // The request is a complete upgrade, and waits for earlier answers.
  };

  void answer(std::uint32_t place, response&& content) override;
  void watch_write(std::uint32_t place, write_listener&& listener) override;
  void dropped(std::uint32_t place) override;
  [[nodiscard]] connection* own_connection() override { return &connection_; }
  [[nodiscard]] connection* hijack(std::uint32_t place) override;

  [[nodiscard]] bool read_request(std::string_view& data);
  [[nodiscard]] request_reader::progress on_head(std::string_view& data);
  [[nodiscard]] request_reader::progress begin_body(std::size_t bytes_max, std::string_view& data);
  void on_complete();
  void dispatch();
  void send_answered();
  [[nodiscard]] bool send_body(const body_source& source);
  void on_piece(const std::optional<std::string>& piece);
  [[nodiscard]] bool skips_rest();
  void send_continue();
  void warn_of_old_proxy() const;
  void abort_incoming(bool notify = true);
  void abort_open(bool notify = true);
  [[nodiscard]] bool may_read() const;
  void update_reading();
  void update_timer();
  [[nodiscard]] head_context context_of(const slot& request_slot) const;

  connection& connection_;
  lane_server& server_;
  const std::shared_ptr<const void> surplus_;
  const time_point opened_at_;
  std::unique_ptr<incoming_request> incoming_;
  std::vector<slot> slots_;
  std::shared_ptr<body_transfer> transfer_;
  std::string_view* unconsumed_ = nullptr;  // During on_bytes, the input that is not read yet.
  std::uint32_t first_place_ = 0;           // The position of `slots_[0]` among all requests.
  bool no_more_requests_ = false;           // Further input is discarded.
  bool upgrade_pending_ = false;
  bool hijacked_ = false;
  bool is_half_closed_ = false;
};

}  // namespace gossamer::http
