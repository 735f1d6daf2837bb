// Implements `testing::client`: it holds the state of one socket of a test's client, and the events
// that it has received. A `wire` is the connection, which several sockets may share.
//
// Runs on: the test's thread.
#pragma once

#include "actors/socketio/encode.hpp"
#include "gateway/testing/include/gossamer/testing.hpp"
#include "gateway/testing/wire.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::testing::detail {

class client_core : public std::enable_shared_from_this<client_core> {
 public:
  client_core(std::string nsp, boost::json::value auth)
      : nsp_(nsp.starts_with('/') ? std::move(nsp) : "/" + nsp), auth_(std::move(auth)) {}

  void attach_to(const std::shared_ptr<wire>& connection) {
    wire_ = connection;
    options_ = connection->options();
  }
  /// Returns the options of the socket's latest connection.
  [[nodiscard]] const connect_options& options() const { return options_; }
  [[nodiscard]] std::shared_ptr<wire> connection() const { return wire_.lock(); }
  /// Returns the connection. Errors: throws std::logic_error if the socket is not connected.
  [[nodiscard]] wire& connected_wire() const;
  [[nodiscard]] const std::string& nsp() const { return nsp_; }
  [[nodiscard]] socketio::packet_address address() const;

  // -- calls from the connection ----------------------------------------------------------------

  /// Sends the CONNECT packet for the namespace. Call it when the connection is open.
  void join();
  void on_packet(const socketio::packet& packet);
  void on_end(const std::string& reason);

  // -- state ------------------------------------------------------------------------------------

  bool connected = false;
  bool recovered = false;
  bool has_left = false;  // True if the client itself has left the namespace.
  std::string id;
  std::optional<connect_refusal> refusal;
  std::optional<std::string> disconnect_reason;
  std::deque<event> events;
  std::map<std::string, std::function<void(const event&)>, std::less<>> handlers;
  std::map<std::uint64_t, std::weak_ptr<answer_state>> answers;
  std::uint64_t next_id = 0;

 private:
  void on_connect(std::string_view payload);
  void on_event(const socketio::packet& packet);
  void on_refusal(std::string_view payload);

  const std::string nsp_;
  const boost::json::value auth_;
  std::string pid_;     // The session's private id for recovery. It is empty if recovery is off.
  std::string offset_;  // The last event's offset, from which recovery continues.
  std::weak_ptr<wire> wire_;
  connect_options options_;
};

}  // namespace gossamer::testing::detail
