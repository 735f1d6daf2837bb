// An exchange is one HTTP request with its answer. It begins when the head is complete, and lets a
// handler answer at any later time.
//
// A handler may keep an exchange longer than the connection lives; the exchange then does nothing.
// If the last pointer to it is dropped without an answer, the client gets a 500. Several exchanges
// of one connection may be open at once (pipelining). Their answers are sent in the order of the
// requests.
//
// Runs on: the connection's lane. The last pointer must be dropped there too.
// Owns: the request, until drop_request.
#pragma once

#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"

#include <cstdint>
#include <functional>
#include <memory>

namespace gossamer::http {

class connection;
class exchange;

/// Learns whether an answer leaves for its client, or is lost.
using write_listener = std::function<void(bool is_written)>;

/// Sends the answers of exchanges: an HTTP connection, or the link of a process that relays
/// requests. `place` is the position of an exchange among the requests of its owner.
class exchange_owner {
 public:
  virtual void answer(std::uint32_t place, response&& content) = 0;
  /// Implements `exchange::watch_write`.
  virtual void watch_write(std::uint32_t place, write_listener&& listener) = 0;
  /// Called when the exchange is destroyed without an answer.
  virtual void dropped(std::uint32_t place) = 0;
  [[nodiscard]] virtual connection* own_connection() { return nullptr; }
  [[nodiscard]] virtual connection* hijack(std::uint32_t /*place*/) { return nullptr; }

 protected:
  ~exchange_owner() = default;
  static void mark_complete(exchange& target);
  /// Closes the exchange, so that it calls its owner no more.
  static void detach(exchange& target);
};

class exchange {
 public:
  exchange(exchange_owner& owner, std::uint32_t place, std::uint64_t number,
           std::unique_ptr<request> incoming);
  exchange(const exchange&) = delete;
  exchange& operator=(const exchange&) = delete;
  ~exchange();

  /// Identifies the exchange on its lane. Never 0, never reused.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  /// True once the body has arrived. Until then only the head of the request is complete.
  [[nodiscard]] bool complete() const { return complete_; }
  /// Returns the request. Do not call this after drop_request().
  [[nodiscard]] request& req() { return *request_; }
  [[nodiscard]] const request& req() const { return *request_; }
  /// Frees the request, so that a poll that waits for minutes is small. Does nothing before
  /// complete().
  void drop_request() {
    if (complete_) request_.reset();
  }
  [[nodiscard]] bool has_request() const { return request_ != nullptr; }

  /// Sends the answer. Does nothing if there was an answer already, or if the client has gone.
  void respond(response&& answer);
  /// Calls `listener` once, when it is known whether the answer leaves by the end of the current
  /// turn. A connection knows that at once, and a process that relays the request reports it later.
  /// Call this right before `respond`.
  void watch_write(write_listener&& listener);

  /// True until the exchange is answered or hijacked, or the client has gone.
  [[nodiscard]] bool open() const { return owner_ != nullptr; }
  [[nodiscard]] bool is_upgrade() const { return upgrade_; }
  /// True if the server is full, and the connection ends with the answer. Such a request must not
  /// begin a session or a WebSocket.
  [[nodiscard]] bool is_surplus() const { return is_surplus_; }
  /// Returns the connection, or null if the exchange is not open() or another process relayed it.
  [[nodiscard]] connection* connection_or_null() const;

  /// Takes the connection from HTTP. The caller sends the 101 and whatever else it likes, and then
  /// calls connection.become(). Bytes that came after the request go to the new protocol at the end
  /// of the turn. Only for an open exchange with is_upgrade(). Returns nullptr if the client has
  /// gone or earlier answers are still due.
  [[nodiscard]] connection* hijack();
  /// Like `hijack`, but for any complete request, whose answer the caller leaves to another server.
  [[nodiscard]] connection* release();

 private:
  friend class exchange_owner;
  friend class http_protocol;

  exchange_owner* owner_;  // Null once the exchange is no longer open().
  std::unique_ptr<request> request_;
  std::uint64_t number_;
  std::uint32_t place_;  // The position among the requests of the connection.
  bool upgrade_;
  bool complete_ = false;
  bool is_surplus_ = false;
};

}  // namespace gossamer::http
