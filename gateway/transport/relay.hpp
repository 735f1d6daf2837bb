// Relays a WebSocket whose connection and session are apart: on two lanes, or on two nodes. The
// *front* is the end that has the connection. The client's bytes go to the session, and frames come
// back.
//
//     front's lane                         session's lane
//     http::connection
//       relay_front  -- received -->    relayed_websocket -- session
//                    <-- consumed --
//                    <-- send -------
//                    -- sent ------->
//                    <-- end --------
//                    -- closed ----->   the last call: destroys the relayed_websocket
//
// Within one node a relay is used for connections that cannot move to another lane: those with TLS,
// or with an earlier answer still queued.
//
// Limits: each end stops when its window (stream_credit.hpp) is full, or the channel is congested.
// The front then stops reading. The relayed_websocket keeps the frames, which it shares with their
// other receivers. They count for the client's byte budget, and so does the front's queue. A
// relayed_websocket on a lane that backpressure has paused consumes nothing, so its front stops
// reading too.
#pragma once

#include "gateway/transport/stream_credit.hpp"
#include "gateway/transport/websocket_stream.hpp"
#include "gossamer/result.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/pollable.hpp"
#include "runtime/lanes/read_share.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::transport {

class relay_front;
class relayed_websocket;

/// The bytes that a relay's message counts for in a lane's queue, besides its data.
inline constexpr std::size_t relay_message_cost = 128;

/// The channel from a front to its session. Calls in either direction do nothing if the other end
/// is gone.
/// Runs on: the front's lane.
class channel_to_session {
 public:
  virtual ~channel_to_session() = default;
  virtual void received(std::string data) = 0;
  /// Reports how many bytes of frames the kernel has taken in all.
  virtual void sent(std::uint64_t total) = 0;
  virtual void closed() = 0;
  /// True while too much data of all relays waits on this channel. Ask again later.
  [[nodiscard]] virtual bool is_congested() const { return false; }

  relay_front* front = nullptr;  // Null once the front is gone.
};

/// The channel from a session to the front. Runs on: the session's lane.
class channel_to_front {
 public:
  virtual ~channel_to_front() = default;
  /// Reports how many of the client's bytes the session has read in all.
  virtual void consumed(std::uint64_t total) = 0;
  virtual void send(std::vector<shared_frame> frames) = 0;
  virtual void end(bool at_once) = 0;
  /// Charges the connection to the session's user or address. A front on another node ignores this,
  /// and keeps charging the client's address.
  virtual void charge_to(account_id /*account*/) {}
  /// True while too much data of all relays waits on this channel. Ask again later.
  [[nodiscard]] virtual bool is_congested() const { return false; }

  relayed_websocket* websocket = nullptr;     // Null once the WebSocket is gone.
  std::function<void()> destroy_websocket{};  // The WebSocket calls this after `closed`.
};

/// Calls `call(*channel)` on the lane of the front, unless the front is gone by then. `size_bytes`
/// is the size of the data in `call`.
template <class Channel, class Call>
void post_to_front(lane& home, std::shared_ptr<Channel> channel, std::size_t size_bytes,
                   Call call) {
  auto deliver = [channel = std::move(channel), call = std::move(call)]() mutable {
    if (channel->front != nullptr) call(*channel);
  };
  static_cast<void>(home.post(std::move(deliver), relay_message_cost + size_bytes));
}
/// As `post_to_front`, but for the session's end of the relay.
template <class Channel, class Call>
void post_to_websocket(lane& home, std::shared_ptr<Channel> channel, std::size_t size_bytes,
                       Call call) {
  auto deliver = [channel = std::move(channel), call = std::move(call)]() mutable {
    if (channel->websocket != nullptr) call(*channel);
  };
  static_cast<void>(home.post(std::move(deliver), relay_message_cost + size_bytes));
}

/// The channels in both directions between two lanes of one node.
class relay final : public channel_to_session,
                    public channel_to_front,
                    public std::enable_shared_from_this<relay> {
 public:
  relay(lane& front_lane, lane& session_lane)
      : front_lane_(front_lane), session_lane_(session_lane) {}
  void received(std::string data) override;
  void sent(std::uint64_t total) override;
  void closed() override;
  void consumed(std::uint64_t total) override;
  void send(std::vector<shared_frame> frames) override;
  void end(bool at_once) override;
  void charge_to(account_id account) override;

 private:
  lane& front_lane_;
  lane& session_lane_;
};

/// The connection's end of a relay.
/// Runs on: the front's lane.
class relay_front final : public http::protocol {
 public:
  /// The front closes the connection if the session has sent nothing by `answer_until`.
  relay_front(http::connection& connection, std::shared_ptr<channel_to_session> session,
              time_point answer_until = time_point::max());
  ~relay_front() override;

  void on_bytes(std::span<char> data) override;
  void on_drained() override { report_sent(stream_step_bytes); }
  /// Keeps the connection open, because the session's last frames and its end are still to come.
  bool on_half_closed() override;
  void on_timer(time_point now) override;
  void on_closed(error_code) override;

  /// Notes how many of the client's bytes the session has read in all. Ignores a total that cannot
  /// be true, and then returns false.
  bool consumed(std::uint64_t total);
  [[nodiscard]] std::size_t queued_bytes() const;
  void send(const std::vector<shared_frame>& frames);
  void end(bool at_once);
  /// Reads no more, and waits briefly for the session's last frames and its end. Returns true if
  /// the caller must tell the session, which has not been told of a close before.
  [[nodiscard]] bool begin_end();
  void charge_to(account_id account);

 private:
  void pace_reading();
  void wake_by(time_point time);
  void report_sent(std::size_t step_bytes);
  void report_closed();

  http::connection& connection_;
  std::shared_ptr<channel_to_session> session_;
  credit_sender to_session_;   // The flow control of the client's bytes.
  credit_receiver to_client_;  // The flow control of the session's frames.
  time_point ends_at_;
  time_point wakes_at_ = time_point::max();
  bool has_reported_close_ = false;
};

/// The session's end of a relay. Its lane_sessions owns it.
/// Runs on: the session's lane.
class relayed_websocket final : public websocket_stream, private flushable, private timer {
 public:
  relayed_websocket(lane& home, std::shared_ptr<channel_to_front> front,
                    std::size_t message_bytes_max, bool deflate);
  ~relayed_websocket() override;

  std::size_t send(const shared_frame& frame) override;
  /// Returns the bytes that wait here and at the front. It leaves out `stream_step_bytes`, because
  /// the front may have sent that much without reporting it.
  [[nodiscard]] std::size_t queued_bytes() const override {
    return waiting_bytes_ + std::max<std::uint64_t>(to_client_.unreported(), stream_step_bytes) -
           stream_step_bytes;
  }
  [[nodiscard]] bool unsent_from_earlier_turn() const override {
    // The bound is two steps, because one report of the front may be on its way.
    return armed() || to_client_.unreported() >= 2 * stream_step_bytes;
  }
  [[nodiscard]] time_point last_progress() const override { return last_progress_; }
  [[nodiscard]] bool relayed() const override { return true; }
  void charge_to(account_id account) override { front_->charge_to(account); }
  [[nodiscard]] std::size_t input_bytes() const override {
    return websocket_stream::input_bytes() + held_data_.size();
  }
  [[nodiscard]] std::span<const shared_frame> waiting_frames() const override { return frames_; }
  void hold() override { is_held_ = true; }
  void release() override;
  void end() override;
  void abort() override;

  /// Takes bytes of the client. Returns false if the front has sent more than it may, which ends
  /// the WebSocket.
  bool received(std::string data);
  /// Notes how many bytes of frames the front's kernel has taken in all. Ignores a total that
  /// cannot be true, and then returns false.
  bool sent(std::uint64_t total);
  /// The client sends nothing more. The session still gets what the client has sent, and then this
  /// object is destroyed, perhaps in this call.
  void closed();
  /// Works like `closed`, but the front's node stops, and the client still gets a last message.
  void front_stops();

 private:
  void hold_back(std::span<char> rest) override;
  [[nodiscard]] bool held() const override { return is_held_; }
  void flush() override;
  void on_timer(time_point) override { flush(); }
  void post_frames();
  void close_later();
  void stop_taking();
  void process(std::string data);
  void resume_later();
  void resume();
  void post_end(bool at_once);

  lane& home_;
  std::shared_ptr<channel_to_front> front_;
  std::vector<shared_frame> frames_;  // The frames that are not yet passed to the front.
  std::string held_data_;             // The client's bytes that wait to be decoded.
  std::size_t waiting_bytes_ = 0;     // The size of `frames_`.
  credit_receiver to_session_;        // The flow control of the client's bytes.
  credit_sender to_client_;           // The flow control of the session's frames.
  time_point last_progress_{};
  read_share share_;
  bool is_held_ = false;
  bool resuming_ = false;  // A call of `resume` is queued, to consume `held_data_`.
  bool ended_ = false;     // The WebSocket takes no more frames.
  bool has_posted_end_ = false;
  bool is_closing_ = false;  // The connection has closed, and its last data is still held.
};

}  // namespace gossamer::transport
