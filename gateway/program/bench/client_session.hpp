// The client's side of Engine.IO 4 and Socket.IO 5, for one namespace: handshake, upgrade,
// heartbeat and packets. It makes the requests that socket.io-client makes.
//
// Pure: the driver executes requests, and reports what comes back.
// Limits: at most `waiting_bytes_max` and one more message wait for a POST. Attachments are
// ignored.
// Errors: the session calls `driver::on_failed`, and then ignores all input.
#pragma once

#include "gateway/program/bench/settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::bench {

/// An event or an ack from the server.
struct packet {
  bool is_ack = false;
  std::optional<std::uint64_t> id;
  std::string_view json;  // A JSON array, unless the server is faulty.
};

class client_session {
 public:
  static constexpr std::size_t waiting_bytes_max = std::size_t{4} << 20U;

  /// Does the session's I/O, and receives its events. Its functions may call the session's `emit`,
  /// `acknowledge`, `leave` and `stop`.
  class driver {
   public:
    virtual void poll() = 0;
    virtual void post(std::string_view payload) = 0;
    virtual void open_websocket() = 0;
    virtual void send_frame(std::string_view text) = 0;
    virtual void close_polling() = 0;
    /// The client has joined the namespace, and is on its final transport.
    virtual void on_ready() = 0;
    /// A packet may arrive before `on_ready`.
    virtual void on_packet(const packet& incoming) = 0;
    virtual void on_left() = 0;
    virtual void on_failed(std::string_view error) = 0;

   protected:
    ~driver() = default;
  };

  /// `auth` is a JSON object, or empty.
  client_session(driver& owner, transport transport_mode, std::string_view nsp, std::string auth);
  void start();
  /// Sends a disconnect packet, and then calls `on_left`. Call it only after `on_ready`.
  void leave();
  /// Sends a disconnect packet if the client is on a WebSocket, and ignores all further input.
  void stop();

  /// Sends an event. `json` is an array with the event's name and arguments.
  void emit(std::string_view json, std::optional<std::uint64_t> ack_id = {});
  void acknowledge(std::uint64_t id);

  void on_poll_response(std::string_view payload);
  void on_post_response();
  void on_websocket_open();
  void on_frame(std::string_view text);

  /// Returns the Engine.IO session id, which is empty before the handshake.
  [[nodiscard]] const std::string& sid() const { return sid_; }
  [[nodiscard]] bool is_stopped() const { return state_ == state::stopped; }

 private:
  enum class state : std::uint8_t { polling, probing, pausing, websocket, leaving, stopped };

  void receive(std::string_view text);
  void open(std::string_view json);
  void receive_message(std::string_view text);
  void send(std::string_view text);
  void continue_polling();
  void finish_upgrade();
  void report_if_ready();
  void fail(std::string_view error);

  driver& driver_;
  const std::string prefix_;  // The namespace in packets: `/name,`, or empty for `/`.
  const std::string auth_;
  const transport transport_mode_;
  state state_;
  bool is_polling_ = false;
  bool is_posting_ = false;
  bool has_joined_ = false;
  bool is_ready_ = false;
  std::string sid_;
  std::size_t post_bytes_max_ = 1'000'000;
  std::string waiting_;  // The packets for the next POST, each followed by the separator.
  std::string scratch_;
};

}  // namespace gossamer::bench
