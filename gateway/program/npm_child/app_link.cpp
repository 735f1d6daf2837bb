// Reads and writes the link, the Unix socket to the application. While the application is behind,
// the clients that send to it are paused. Increasing `reliefs_` ends their pauses.
#include "gateway/program/npm_child/app_link.hpp"

#include "actors/table/callback_scope.hpp"
#include "runtime/base/check.hpp"

#include <cerrno>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace gossamer::npm_child {

// On any other thread, the lane has already ended.
app_link::~app_link() {
  if (interest_ != 0 && lane::current() == &home_) home_.forget(fd_, *this);
}

void app_link::send(const to_app::message& message) {
  writer_.add(message);
  if (!is_flushing_) request_turn();
}

void app_link::send_input(const to_app::message& message) {
  // A client is paused in proportion to the bytes that it is charged. This charge would last for
  // hours, so in effect the client waits until the link's queue is empty.
  constexpr std::size_t until_relief_bytes = std::size_t{1} << 30U;
  const std::size_t old_bytes = writer_.size_bytes();
  send(message);
  if (++unconfirmed_count_ == unconfirmed_max) send(to_app::alive{});
  source_scope* const source = source_scope::current();
  if (source == nullptr) return;
  if (old_bytes > input_bytes_max) return source->charge(until_relief_bytes, reliefs_);
  constexpr std::size_t message_cost = source_pause::bytes_per_second / unconfirmed_max;
  if (is_blocked_) return source->charge(message_cost + writer_.size_bytes() - old_bytes, reliefs_);
  if (unconfirmed_count_ > unconfirmed_max) source->charge(message_cost, reliefs_);
}

void app_link::confirm_input() {
  unconfirmed_count_ = 0;
  if (!is_blocked_) ++*reliefs_;
}

bool app_link::has_caught_up() const {
  char next_byte = 0;
  return is_reading_ && ::recv(fd_, &next_byte, 1, MSG_DONTWAIT | MSG_PEEK) < 0;
}

void app_link::on_ready(std::uint32_t events) {
  if (is_blocked_ && events != EPOLLIN) request_turn();
  if (is_reading_ && events != EPOLLOUT) read_some();
  update_interest();
}

std::size_t app_link::unread_bytes() const {
  int size_bytes = 0;
  return ::ioctl(fd_, FIONREAD, &size_bytes) == 0 ? static_cast<std::size_t>(size_bytes) : 0;
}

// The flag is set before each read, so bytes that are no longer on the board or in the socket show
// in the flag.
bool app_link::is_ahead() const {
  return has_unexecuted_ || board_.has_post() || unread_bytes() != 0 || has_unexecuted_;
}

// After a pause, the application needs a moment to pass on what it could not write.
bool app_link::is_backed_up() const {
  return home_.now() - seconds(1) < paused_at_;
}

// The board comes first, because all parts before its post are then in the socket.
void app_link::read_announced() {
  const link_board::post post = board_.read();
  const std::uint64_t end_bytes = received_bytes_ + unread_bytes();
  while (is_reading_ && received_bytes_ < end_bytes) read_some();
  update_interest();
  if (is_reading_ && post.follows(reader_.part_count())) reader_.add_ahead(post.messages);
}

void app_link::catch_up() {
  read_announced();
  if (!is_reading_ || !reader_.has_pieces()) return;
  home_.hold_deliveries(true);
  home_.arm(piece_timer_, piece_wait_max);
}

void app_link::stop_awaiting_batch() {
  piece_timer_.cancel();
  home_.hold_deliveries(false);
}

void app_link::piece_timer::on_timer(time_point now) {
  const std::uint64_t batch_count = link.reader_.batch_count();
  link.read_announced();
  if (!link.is_reading_ || link.reader_.batch_count() != batch_count) return;  // The wait is over.
  link.reader_.release_pieces();
  link.on_timer(now);
  link.stop_awaiting_batch();
}

void app_link::read_some() {
  const std::uint64_t batch_count = reader_.batch_count();
  has_unexecuted_ = true;
  read_and_execute();
  if (!is_reading_) paused_at_ = home_.now();
  has_unexecuted_ = reader_.has_pieces() || is_backed_up();
  if (!is_reading_ || reader_.batch_count() != batch_count) stop_awaiting_batch();
}

void app_link::read_and_execute() {
  constexpr int reads_per_turn = 4;
  const detail::callback_scope scope(home_);
  const std::span<char> buffer = home_.read_buffer();
  for (int i = 0; i < reads_per_turn; ++i) {
    is_reading_ = execute_messages() && receiver_.has_space();
    if (!is_reading_) return home_.arm(*this, timer_wheel::tick);
    const auto size = ::recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR) && !reader_.has_failed()) return;
    if (size > 0) {
      received_bytes_ += static_cast<std::size_t>(size);
      reader_.add({buffer.data(), static_cast<std::size_t>(size)});
      board_.retire(reader_.part_count());
    } else {
      if (const auto post = board_.read(); post.follows(reader_.part_count()))
        reader_.add_ahead(post.messages);
      reader_.release_pieces();
    }
    is_reading_ = execute_messages();
    if (!is_reading_) return home_.arm(*this, timer_wheel::tick);
    if (size <= 0 || reader_.has_failed()) {
      is_reading_ = false;
      return receiver_.on_end(reader_.has_failed());
    }
    if (static_cast<std::size_t>(size) < buffer.size()) return;
  }
}

bool app_link::execute_messages() {
  is_executing_ = true;
  bool is_finished = receiver_.finish_message();
  while (is_finished) {
    auto message = reader_.next();
    if (!message) break;
    receiver_.on_message(*message);
    is_finished = receiver_.finish_message();
  }
  is_executing_ = false;
  return is_finished;
}

void app_link::on_timer(time_point) {
  read_some();
  update_interest();
}

void app_link::flush() {
  if (is_blocked_) write_some();
  if (!is_blocked_) {
    is_flushing_ = true;
    receiver_.on_writable();
    is_flushing_ = false;
    write_some();
  }
  update_interest();
}

bool app_link::write_rest() {
  write_some();
  return queued_bytes() == 0;
}

// Writes until the socket is full. If the application has closed its end, the output is dropped.
void app_link::write_some() {
  for (auto rest = writer_.front(); !rest.empty(); rest = writer_.front()) {
    const auto size = ::send(fd_, rest.data(), rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    is_blocked_ = size < 0 && errno != EPIPE && errno != ECONNRESET;
    if (is_blocked_) return;
    writer_.consume(size < 0 ? rest.size() : static_cast<std::size_t>(size));
  }
  if (unconfirmed_count_ < unconfirmed_max) ++*reliefs_;
}

// If the link neither reads nor writes, the fd is not watched, because epoll always reports a
// hang-up.
void app_link::update_interest() {
  const std::uint32_t new_interest = (is_reading_ ? EPOLLIN : 0U) | (is_blocked_ ? EPOLLOUT : 0U);
  const std::uint32_t old_interest = std::exchange(interest_, new_interest);
  if (new_interest == old_interest) return;
  if (new_interest == 0) return home_.forget(fd_, *this);
  const auto watched = old_interest == 0 ? home_.watch(fd_, *this, new_interest)
                                         : home_.modify(fd_, *this, new_interest);
  GOSSAMER_CHECK(watched);
}

}  // namespace gossamer::npm_child
