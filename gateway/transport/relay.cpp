// Relays a WebSocket between the *front*, which has its connection, and its session on another lane
// or node. Each end reports the bytes that it has taken, and the sender stays within a *window* of
// that total. *Held* data has arrived while the session does not read.
#include "gateway/transport/relay.hpp"

#include "gateway/http/connection.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/release_memory.hpp"
#include "runtime/lanes/paused_lanes.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gossamer::transport {

namespace {

// After a client has ended its side, its connection waits this long for the session's last frames.
constexpr seconds last_frames_timeout{2};
constexpr milliseconds congestion_pause{10};
// The front reports the progress of a client that reads slowly at this interval.
constexpr milliseconds report_interval{100};

}  // namespace

// ---- between two lanes ----

void relay::received(std::string data) {
  const std::size_t size = data.size();
  post_to_websocket(session_lane_, shared_from_this(), size,
                    [data = std::move(data)](relay& channel) mutable {
                      channel.websocket->received(std::move(data));
                    });
}

void relay::sent(std::uint64_t total) {
  post_to_websocket(session_lane_, shared_from_this(), 0,
                    [total](relay& channel) { channel.websocket->sent(total); });
}

void relay::closed() {
  post_to_websocket(session_lane_, shared_from_this(), 0,
                    [](relay& channel) { channel.websocket->closed(); });
}

void relay::consumed(std::uint64_t total) {
  post_to_front(front_lane_, shared_from_this(), 0,
                [total](relay& channel) { channel.front->consumed(total); });
}

void relay::send(std::vector<shared_frame> frames) {
  std::size_t size = 0;
  for (const auto& frame : frames) size += frame.size_bytes();
  post_to_front(front_lane_, shared_from_this(), size,
                [frames = std::move(frames)](relay& channel) { channel.front->send(frames); });
}

void relay::end(bool at_once) {
  post_to_front(front_lane_, shared_from_this(), 0,
                [at_once](relay& channel) { channel.front->end(at_once); });
}

void relay::charge_to(account_id account) {
  post_to_front(front_lane_, shared_from_this(), 0,
                [account](relay& channel) { channel.front->charge_to(account); });
}

// ---- the connection's end ----

relay_front::relay_front(http::connection& connection, std::shared_ptr<channel_to_session> session,
                         time_point answer_until)
    : connection_(connection), session_(std::move(session)), ends_at_(answer_until) {
  session_->front = this;
  wake_by(ends_at_);
}

relay_front::~relay_front() {
  session_->front = nullptr;
}

void relay_front::on_bytes(std::span<char> data) {
  to_session_.add(data.size());
  session_->received(std::string(data.data(), data.size()));
  pace_reading();
}

// Reads from the client only while the window has room and the channel is not congested.
void relay_front::pace_reading() {
  if (has_reported_close_) return;
  if (!to_session_.may_send()) return connection_.pause_reading();
  if (!session_->is_congested()) return connection_.resume_reading();
  connection_.pause_reading();
  wake_by(connection_.home().now() + congestion_pause);
}

// Makes the timer fire at `time` or earlier.
void relay_front::wake_by(time_point time) {
  if (time >= wakes_at_) return;
  wakes_at_ = time;
  connection_.wake_at(time);
}

void relay_front::on_timer(time_point now) {
  wakes_at_ = time_point::max();
  if (now >= ends_at_) return end(/*at_once=*/false);
  wake_by(ends_at_);
  pace_reading();
  connection_.retry_write();
  report_sent(connection_.queued_bytes() == 0 ? stream_step_bytes : 1);
}

bool relay_front::consumed(std::uint64_t total) {
  if (!to_session_.credit(total)) return false;
  pace_reading();
  return true;
}

std::size_t relay_front::queued_bytes() const {
  return connection_.queued_bytes();
}

void relay_front::send(const std::vector<shared_frame>& frames) {
  if (!has_reported_close_) ends_at_ = time_point::max();
  for (const shared_frame& frame : frames) {
    connection_.send(frame);
    to_client_.add(frame.size_bytes());
  }
  report_sent(stream_step_bytes);
}

// Tells the session how many bytes the kernel has taken, if that total has grown by `step_bytes`.
void relay_front::report_sent(std::size_t step_bytes) {
  const std::size_t queued = connection_.queued_bytes();
  // The session ends a client that takes nothing, so it must hear of slow progress too.
  if (queued >= stream_step_bytes) wake_by(connection_.home().now() + report_interval);
  if (const auto total = to_client_.report(queued, step_bytes)) session_->sent(*total);
}

void relay_front::end(bool at_once) {
  if (at_once) {
    connection_.abort();
  } else {
    connection_.close_after_flush(milliseconds(limits::polling_close_ms));
  }
}

bool relay_front::begin_end() {
  if (std::exchange(has_reported_close_, true)) return false;
  connection_.pause_reading();
  ends_at_ = connection_.home().now() + last_frames_timeout;
  wake_by(ends_at_);
  return true;
}

void relay_front::charge_to(account_id account) {
  connection_.charge_to(account);
}

void relay_front::report_closed() {
  if (!std::exchange(has_reported_close_, true)) session_->closed();
}

bool relay_front::on_half_closed() {
  report_closed();
  ends_at_ = connection_.home().now() + last_frames_timeout;
  wake_by(ends_at_);
  return true;
}

void relay_front::on_closed(error_code) {
  session_->front = nullptr;
  report_closed();
}

// ---- the session's end ----

relayed_websocket::relayed_websocket(lane& home, std::shared_ptr<channel_to_front> front,
                                     std::size_t message_bytes_max, bool deflate)
    : websocket_stream(message_bytes_max, deflate), home_(home), front_(std::move(front)) {
  front_->websocket = this;
  last_progress_ = home_.now();
}

relayed_websocket::~relayed_websocket() {
  front_->websocket = nullptr;
}

std::size_t relayed_websocket::send(const shared_frame& frame) {
  if (ended_) return 0;
  if (queued_bytes() == 0) last_progress_ = home_.now();
  frames_.push_back(frame);
  waiting_bytes_ += frame.size_bytes();
  home_.mark_dirty(*this);
  return queued_bytes();
}

void relayed_websocket::flush() {
  if (frames_.empty()) return;
  post_frames();
  if (!frames_.empty()) return;
  if (ended_) return post_end(/*at_once=*/false);
  if (queued_bytes() == 0) drained();
}

// Passes the front as many frames as the window allows. After the end, the window is ignored,
// because the front gives the client only a limited time for the last frames.
void relayed_websocket::post_frames() {
  if (frames_.empty()) return;
  const bool is_short_goodbye = ended_ && waiting_bytes_ <= stream_step_bytes;
  if (!is_short_goodbye && front_->is_congested()) {
    if (!armed()) home_.arm(*this, home_.now() + congestion_pause);
    return;
  }
  auto last = frames_.begin();
  for (; last != frames_.end() && (ended_ || to_client_.may_send()); ++last) {
    to_client_.add(last->size_bytes());
    waiting_bytes_ -= last->size_bytes();
  }
  if (last == frames_.end()) return front_->send(std::exchange(frames_, {}));
  if (last == frames_.begin()) return;
  front_->send({std::make_move_iterator(frames_.begin()), std::make_move_iterator(last)});
  frames_.erase(frames_.begin(), last);
}

bool relayed_websocket::sent(std::uint64_t total) {
  const bool was_queued = queued_bytes() != 0;
  if (!to_client_.credit(total)) return false;
  last_progress_ = home_.now();
  if (!frames_.empty()) home_.mark_dirty(*this);
  if (was_queued && queued_bytes() == 0) drained();
  return true;
}

bool relayed_websocket::received(std::string data) {
  if (ended_) return true;
  if (held_data_.size() > 2 * stream_window_bytes) {
    abort();
    return false;
  }
  if (!is_held_ && is_paused(home_)) resume_later();
  if (is_held_ || resuming_) {
    held_data_ += data;
  } else {
    process(std::move(data));
  }
  return true;
}

// Decodes as much data as one client may have in a turn, and holds the rest for later.
void relayed_websocket::process(std::string data) {
  const auto part = std::span(data).first(std::min(data.size(), share_.size_bytes()));
  share_.measure(part.size(), home_, [&] { consume(part); });
  if (part.size() < data.size() && !ended_) {
    held_data_.append(data, part.size());
    if (!is_held_) resume_later();
  }
  // Held data counts as consumed only after its release.
  to_session_.add(data.size() - held_data_.size());
  if (const auto total = to_session_.report()) front_->consumed(*total);
}

void relayed_websocket::hold_back(std::span<char> rest) {
  held_data_.append(rest.data(), rest.size());
}

// Held data is consumed in a separate call, before any data that arrives until then.
void relayed_websocket::release() {
  is_held_ = false;
  resume_later();
}

void relayed_websocket::resume_later() {
  if (std::exchange(resuming_, true)) return;
  auto call = [channel = front_] {
    if (channel->websocket != nullptr) channel->websocket->resume();
  };
  if (is_paused(home_)) return when_reading(home_, std::move(call));
  (void)home_.post(std::move(call), relay_message_cost);
}

void relayed_websocket::resume() {
  resuming_ = false;
  if (is_paused(home_)) return resume_later();
  if (!is_held_) process(std::exchange(held_data_, {}));
  if (is_closing_) close_later();
}

void relayed_websocket::closed() {
  is_closing_ = true;
  if (!ended_ && !held_data_.empty()) return;
  end();
  // The front must end even if the channel is too congested for the last frames.
  post_end(/*at_once=*/false);
  lost();
  const auto destroy = std::move(front_->destroy_websocket);
  destroy();
}

// With held data, the session does not end in this turn.
void relayed_websocket::front_stops() {
  if (!ended_ && held_data_.empty()) announce_stop();
  closed();
}

// Calls `closed` later, because that destroys this WebSocket, which the session may be using now.
void relayed_websocket::close_later() {
  post_to_websocket(home_, front_, 0,
                    [](channel_to_front& channel) { channel.websocket->closed(); });
}

void relayed_websocket::end() {
  stop_taking();
  if (frames_.empty()) post_end(/*at_once=*/false);
}

void relayed_websocket::abort() {
  if (ended_) return;
  post_frames();
  post_end(/*at_once=*/true);
  stop_taking();
}

// Accepts no more frames or data, and passes the remaining frames to the front.
void relayed_websocket::stop_taking() {
  if (std::exchange(ended_, true)) return;
  release_memory(held_data_);
  if (is_closing_) close_later();
  post_frames();
}

void relayed_websocket::post_end(bool at_once) {
  if (std::exchange(has_posted_end_, true)) return;
  frames_.clear();
  front_->end(at_once);
}

}  // namespace gossamer::transport
