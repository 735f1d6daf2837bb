// One connection of a test's client, which speaks the client's side of Engine.IO and Socket.IO. It
// carries one `client_core` for each namespace. The test's `environment` owns it.
//
// Runs on: the test's thread.
#pragma once

#include "actors/socketio/decoder.hpp"
#include "actors/socketio/encode.hpp"
#include "gateway/server/server_inside.hpp"
#include "gateway/testing/include/gossamer/testing.hpp"
#include "gateway/testing/memory_websocket.hpp"
#include "gateway/websocket/frame_header.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::testing::detail {

class environment;

/// The server at the other end of a connection.
struct destination {
  const void* server = nullptr;
  lane_group* lanes = nullptr;                     // Null after the event loops have ended.
  transport::engine* engine = nullptr;             // Null after the server has ended.
  std::shared_ptr<const gossamer::parser> parser;  // Null means the default format.
};

class wire : public std::enable_shared_from_this<wire> {
 public:
  wire(const std::shared_ptr<environment>& owner, destination target, connect_options options);

  /// Opens the connection. Its sockets then join their namespaces.
  void open();
  void add(const std::shared_ptr<client_core>& core);
  /// Handles the frames that have arrived, and the end of the connection. Returns false if there
  /// was nothing to do.
  bool read_frames();

  [[nodiscard]] bool leads_to(const void* server) const { return target_.server == server; }
  [[nodiscard]] const connect_options& options() const { return options_; }
  [[nodiscard]] bool is_open() const { return opened_ && !closed_; }
  [[nodiscard]] const gossamer::parser* parser() const { return target_.parser.get(); }
  [[nodiscard]] const std::vector<std::shared_ptr<client_core>>& sockets() const { return cores_; }

  /// Sends Socket.IO frames as a client does.
  void send(const socketio::frame_set& frames);
  void send_text(std::string_view message);
  /// Sends a close frame, or just breaks the connection if `breaks` is true.
  void close(bool breaks, std::string_view reason);
  /// Ends the client's side of the connection.
  void end();
  void set_frozen(bool is_frozen);
  void run();
  /// Makes a new connection to the same server, with the same options.
  [[nodiscard]] std::shared_ptr<wire> another() const;

 private:
  friend struct pending_handshake;
  void send_frame(websocket::opcode code, std::string_view payload);
  void on_frame(const shared_frame& frame);
  void on_text(std::string_view message);
  void on_packet(result<std::optional<socketio::packet>> packet);
  [[nodiscard]] socketio::decoder_options decoding() const;

  const std::weak_ptr<environment> environment_;
  const destination target_;
  const connect_options options_;
  std::shared_ptr<memory_websocket> websocket_;
  std::vector<std::shared_ptr<client_core>> cores_;
  socketio::decoder decoder_;
  parser_memory_ptr memory_;
  std::string close_reason_ = "transport close";
  bool opened_ = false;
  bool closed_ = false;
  bool frozen_ = false;
};

struct answer_state {
  std::string event_name;
  std::optional<args> arguments;
};

}  // namespace gossamer::testing::detail
