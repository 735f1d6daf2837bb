// The client's side of Engine.IO 4 and Socket.IO 5, for one namespace: handshake, upgrade,
// heartbeat and packets. It makes the requests that socket.io-client makes.
//
// Pure: the driver executes requests, and reports what comes back.
// Limits: `waiting_bytes_max` may wait for a POST, beyond one message. Attachments are ignored.
// Errors: `driver::on_failed`, after which it ignores all input.
#pragma once

#include "gateway/program/bench/settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::bench {

/// An event, or an ack.
struct packet {
  bool is_ack = false;
  std::optional<std::uint64_t> id;
  std::string_view json;  // an array, if the server is right
};

class client_session {
 public:
  static constexpr std::size_t waiting_bytes_max = std::size_t{4} << 20U;

  /// Its functions may call `emit`, `acknowledge`, `leave` and `stop`.
  class driver {
   public:
    virtual void poll() = 0;
    virtual void post(std::string_view payload) = 0;
    virtual void open_websocket() = 0;
    virtual void send_frame(std::string_view text) = 0;
    virtual void close_polling() = 0;
    /// It has joined the namespace, and is on its final transport.
    virtual void on_ready() = 0;
    /// May come before `on_ready`.
    virtual void on_packet(const packet& incoming) = 0;
    virtual void on_left() = 0;
    virtual void on_failed(std::string_view error) = 0;

   protected:
    ~driver() = default;
  };

  /// `auth` is a JSON object, or empty.
  client_session(driver& owner, transport transport_mode, std::string_view nsp, std::string auth);
  void start();
  /// Says goodbye, and then calls `on_left`. Only when it is ready.
  void leave();
  /// Says goodbye if that takes no request, and ignores all further input.
  void stop();

  /// `json` is an array with the name and the arguments.
  void emit(std::string_view json, std::optional<std::uint64_t> ack_id = {});
  void acknowledge(std::uint64_t id);

  void on_poll_response(std::string_view payload);
  void on_post_response();
  void on_websocket_open();
  void on_frame(std::string_view text);

  /// Of Engine.IO. Empty before the handshake.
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
  const std::string prefix_;  // `/name,` or empty
  const std::string auth_;
  const transport transport_mode_;
  state state_;
  bool is_polling_ = false;
  bool is_posting_ = false;
  bool has_joined_ = false;
  bool is_ready_ = false;
  std::string sid_;
  std::size_t post_bytes_max_ = 1'000'000;
  std::string waiting_;  // packets for the next POST, each followed by the separator
  std::string scratch_;
};

}  // namespace gossamer::bench
