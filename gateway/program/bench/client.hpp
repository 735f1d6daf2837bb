// One Socket.IO client of a load test. It runs the protocol of a `client_session` over real
// connections, and can be started again after it has stopped.
//
// The client sends back the cookies that it gets, for load balancers whose affinity needs them.
//
// Runs on: the thread of its `event_loop`.
#pragma once

#include "gateway/program/bench/client_session.hpp"
#include "gateway/program/bench/http_channel.hpp"

#include <map>
#include <optional>
#include <string>

namespace gossamer::bench {

/// What the clients of one thread share.
struct client_context {
  const settings& config;
  const network& net;
  event_loop& loop;
  tally& counts;
  std::uint32_t run;  // The test's random id, which is the value of `${run}`.

  /// Returns the configured headers, with variables such as `${client}` filled in.
  [[nodiscard]] std::vector<std::string> headers_of(std::size_t client_number) const;
};

class client final : private client_session::driver, private connection::owner {
 public:
  /// Receives what happens to a client. Its functions may call the client's `emit`, `leave` and
  /// `stop`, but not `start`.
  class listener {
   public:
    virtual void on_ready(client& participant) = 0;
    virtual void on_packet(client& participant, const packet& incoming) = 0;
    /// The client has already stopped when `on_left` or `on_failed` is called.
    virtual void on_left(client&) {}
    virtual void on_failed(client& participant, std::string_view error) = 0;

   protected:
    ~listener() = default;
  };

  /// `number` is unique in the test. `slot` is the client's index in its listener's own lists.
  client(const client_context& context, listener& handler, std::size_t number, std::size_t slot);

  void start(std::string auth);
  void leave() {
    if (session_) session_->leave();
  }
  void stop();
  void emit(std::string_view json, std::optional<std::uint64_t> ack_id = {}) {
    if (session_) session_->emit(json, ack_id);
  }
  [[nodiscard]] std::size_t number() const { return number_; }
  [[nodiscard]] std::size_t slot() const { return slot_; }

 private:
  void poll() override;
  void post(std::string_view payload) override;
  void open_websocket() override;
  void send_frame(std::string_view text) override;
  void close_polling() override;
  void on_ready() override { listener_.on_ready(*this); }
  void on_packet(const packet& incoming) override;
  void on_left() override;
  void on_failed(std::string_view error) override;
  void on_data(std::string_view& data) override;
  void on_closed(std::string_view error) override;

  [[nodiscard]] http_channel::handlers handlers_for(bool is_poll);
  /// Chooses the server for a connection: 0 is the client's first connection, 1 is the WebSocket of
  /// an upgrade, and 2 carries the POST requests.
  [[nodiscard]] const target& server(std::size_t connection_number) const;
  [[nodiscard]] std::string head(std::string_view method, const target& destination,
                                 bool is_websocket) const;
  [[nodiscard]] bool take_handshake(std::string_view& data);

  const client_context& context_;
  listener& listener_;
  const std::size_t number_;
  const std::size_t slot_;
  std::optional<client_session> session_;
  std::optional<http_channel> polls_;
  std::optional<http_channel> posts_;
  connection websocket_;
  bool is_upgraded_ = false;
  std::string fragments_;
  bool is_text_ = false;  // True if the WebSocket message in `fragments_` is text.
  std::map<std::string, std::string> cookies_;  // Maps a cookie's name to `name=value`.
};

}  // namespace gossamer::bench
