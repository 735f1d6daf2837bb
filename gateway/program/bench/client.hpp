// A Socket.IO client: gives a `client_session` its connections. It can be started again.
//
// It returns the cookies that it gets, for balancers whose affinity needs them.
//
// Runs on: its loop.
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
  std::uint32_t run;  // the value of `${run}`

  /// The headers of the settings, with the variables of this client.
  [[nodiscard]] std::vector<std::string> headers_of(std::size_t client_number) const;
};

class client final : private client_session::driver, private connection::owner {
 public:
  /// Its functions may emit, leave and stop, but not start.
  class listener {
   public:
    virtual void on_ready(client& participant) = 0;
    virtual void on_packet(client& participant, const packet& incoming) = 0;
    /// After either, it has stopped.
    virtual void on_left(client&) {}
    virtual void on_failed(client& participant, std::string_view error) = 0;

   protected:
    ~listener() = default;
  };

  /// `number` is unique in the test, `slot` is for the listener.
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
  bool is_text_ = false;                        // the message in `fragments_`
  std::map<std::string, std::string> cookies_;  // name -> `name=value`
};

}  // namespace gossamer::bench
