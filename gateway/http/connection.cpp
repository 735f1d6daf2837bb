// The socket I/O of a client's connection, driven by the epoll set of its lane. Writes are
// collected until the end of the turn. A closing connection first *flushes* its queue, and then
// *lingers*: it discards input until the client closes, so that no reset destroys the last bytes.
// The TLS *backlog* is ciphertext that is not sent yet.
#include "gateway/http/connection.hpp"

#include "gateway/http/connection_registry.hpp"
#include "gateway/http/socket_writes.hpp"
#include "gateway/http/tls_filter.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/lanes/read_share.hpp"
#include "runtime/lanes/silence.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace gossamer::http {
namespace {

constexpr std::size_t vectors_max = 64;  // The frames in one system call.
// After these writes, other connections are served.
constexpr std::size_t writes_per_turn = 16;
// This much plaintext is encrypted before the result is sent.
constexpr std::size_t encrypted_bytes_max = 128U << 10U;
// A closing connection discards the input of this many reads, each of at most 64 KiB.
constexpr std::uint8_t linger_reads_max = 200;
constexpr milliseconds linger_time{2'000};
constexpr seconds linger_time_max{60};  // A client that still takes bytes gets this time.
constexpr milliseconds stall_time{limits::send_stall_ms};

bool is_transient_error(int error) {
  return error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
}

}  // namespace

connection::connection(connection_registry& owner, int fd, peer_address peer,
                       std::unique_ptr<tls_filter> tls)
    : fd_(fd),
      peer_(peer),
      owner_(&owner),
      tls_(std::move(tls)),
      last_progress_(owner.home().now()),
      opened_at_(last_progress_),
      account_(address_account(peer.bytes())) {}

connection::~connection() {
  if (state_ != state::closed) finish(errc::aborted, /*notify=*/false);
}

lane& connection::home() const {
  return owner_->home();
}

void connection::become(std::unique_ptr<protocol> next) {
  owner_->retire(std::exchange(protocol_, std::move(next)));
}

void connection::proxied(const peer_address& client, bool secure, std::unique_ptr<tls_filter> tls,
                         std::span<char> rest) {
  peer_ = client;
  account_ = address_account(client.bytes());
  secure_at_proxy_ = secure;
  tls_ = std::move(tls);
  count_address(/*is_new=*/true);
  if (rest.empty() || !open()) return;
  if (tls_ == nullptr) return deliver(rest);
  read_tls(rest);
}

// Counts the connection towards its address's limit, and aborts a new connection beyond that limit.
// Trusted proxies are exempt.
void connection::count_address(bool is_new) {
  const auto& options = owner_->options_;
  if (options.addresses == nullptr || options.proxies.has(peer_)) return;
  counted_ = true;
  if (!options.addresses->open_connection(peer_, is_new)) abort();
}

void connection::unread(std::span<const char> data) {
  if (state_ == state::open && !data.empty()) owner_->keep_unread(*this, data);
}

void connection::send(const shared_frame& frame) {
  if (state_ != state::open || was_reset_ || frame.size_bytes() == 0) return;
  if (queue_.empty()) last_progress_ = home().now();
  queue_.push(frame, owner_->chunks_);
  drain_wanted_ = true;
  if (blocked_) {
    note_buffered(frame.share_bytes());
  } else {
    home().mark_dirty(*this);
  }
}

void connection::note_buffered(std::size_t size_bytes) {
  if (state_ == state::closed) return;
  if (!is_audited_) owner_->buffers()->add(*this);
  is_audited_ = true;
  owner_->buffers()->note_growth(size_bytes);
}

buffer_usage connection::measure_buffers() {
  constexpr milliseconds limit{limits::buffer_stall_ms};
  const buffer_usage usage{account_, protocol_ == nullptr ? 0 : protocol_->buffered_bytes(),
                           queue_.share_bytes() + tls_backlog_bytes(),
                           blocked_ && home().now() - last_progress_ >= limit &&
                               owner_->buffers()->is_under_pressure() && !has_delivered(limit)};
  is_audited_ = usage.size_bytes() != 0;
  return usage;
}

void connection::evict() {
  if (state_ == state::closed) return;
  const linger no_linger{1, 0};
  static_cast<void>(::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &no_linger, sizeof no_linger));
  finish(errc::aborted);
}

void connection::close_after_flush(milliseconds timeout, errc reason) {
  if (state_ != state::open) return;
  state_ = state::flushing;
  end_reason_ = reason;
  reading_ = false;
  if (has_unread_) static_cast<void>(owner_->take_unread(*this));
  // The timer fires every `stall_time`, so that a client that takes nothing is noticed early.
  rounds_ = static_cast<std::uint8_t>(std::min<std::int64_t>(timeout / stall_time, 255));
  home().arm(*this, home().now() + timeout - rounds_ * stall_time);
  // Unless writing is blocked, epoll is updated only after the flush. That flush mostly sends
  // everything, and the connection then reads again to linger, so two system calls are saved.
  if (blocked_) {
    update_interest();
  } else {
    home().mark_dirty(*this);
  }
}

bool connection::has_delivered(milliseconds period) const {
  return time_since_delivery(fd_).value_or(period) < period;
}

time_point connection::last_delivery() const {
  const auto age = blocked_ ? time_since_delivery(fd_) : std::nullopt;
  return age ? std::max<time_point>(last_progress_, home().now() - *age) : last_progress_;
}

void connection::retry_write() {
  if (blocked_ && state_ != state::closed) write_some();
}

bool connection::is_being_read() const {
  return (queued_bytes() != 0 && home().now() - last_progress_ < stall_time) ||
         has_delivered(stall_time) || is_catching_up();
}

// A client that was behind may have megabytes in its own kernel's buffer. No progress is visible
// there, but a reset would still make the client drop them.
bool connection::is_catching_up() const {
  constexpr seconds catch_up_time{15};
  return state_ == state::lingering && was_behind_ && home().now() - last_progress_ < catch_up_time;
}

void connection::abort(error_code reason) {
  if (state_ != state::closed) finish(reason);
}

void connection::stopping() {
  if (state_ == state::open && protocol_ != nullptr) protocol_->on_stopping();
}

void connection::pause_reading() {
  if (state_ != state::open || !reading_) return;
  reading_ = false;
  update_interest();
}

void connection::resume_reading() {
  if (state_ != state::open || reading_) return;
  reading_ = true;
  if (has_unread_) owner_->wake();
  update_interest();
}

void connection::wake_at(time_point time) {
  if (state_ == state::open) home().arm(*this, time);
}

void connection::cancel_wake() {
  if (state_ == state::open) timer::cancel();
}

detached_connection connection::detach() {
  detached_connection detached;
  if (state_ != state::open || tls_ != nullptr || !queue_.empty()) return detached;
  home().forget(fd_, *this);
  detached.peer = peer_;
  detached.has_moved = true;
  if (has_unread_) detached.unread = owner_->take_unread(*this);
  detached.fd = unique_fd(std::exchange(fd_, -1));
  finish(errc::closed_by_us, /*notify=*/false);
  owner_->ended(*this, {}, /*notify=*/false);
  return detached;
}

void connection::on_ready(std::uint32_t events) {
  if (state_ == state::closed) return;
  if ((events & EPOLLOUT) != 0) write_some();
  if (state_ == state::closed) return;
  if (state_ == state::lingering) return drain_some();
  if ((events & EPOLLIN) != 0 && reading_) return read_some();
  // epoll reports these events even while reading is paused.
  if ((events & (EPOLLHUP | EPOLLERR)) != 0) on_peer_gone(errc::closed_by_peer);
}

void connection::on_failed() noexcept {
  if (state_ != state::closed) finish(errc::aborted);
}

void connection::flush() {
  if (state_ != state::closed && !blocked_) write_some();
  if (state_ == state::flushing) update_interest();
}

void connection::on_timer(time_point now) {
  if (!has_listened(home(), *this)) return;
  switch (state_) {
    case state::open:
      if (tls_ != nullptr && tls_->handshaking()) return finish(errc::tls_timeout);
      if (protocol_ != nullptr) protocol_->on_timer(now);
      return;
    case state::flushing: return check_flush(now);
    case state::lingering:
      if (now - last_progress_ >= linger_time_max || !is_being_read()) return finish(end_reason_);
      return home().arm(*this, now + linger_time);
    case state::closed: return;
  }
}

// Ends a closing connection whose time is over. A client that takes no bytes does not get the whole
// time if much is queued.
void connection::check_flush(time_point now) {
  retry_write();
  if (state_ != state::flushing) return;
  const bool is_stalled =
      queued_bytes() > limits::send_hard_bytes && now - last_progress_ >= stall_time;
  if ((rounds_ == 0 || is_stalled) && (protocol_ == nullptr || !protocol_->keeps_flushing(now))) {
    if (end_reason_ != errc::closed_by_peer && owner_->log_limiter_.allows("cut", now))
      owner_->options_.log.warn(
          "a closed client has not read its last output in time peer={} lost_bytes={}", peer_.ip(),
          queued_bytes());
    return finish(errc::close_timeout);
  }
  if (rounds_ != 0) --rounds_;
  home().arm(*this, now + stall_time);
}

void connection::read_some() {
  if (has_unread_) deliver_unread();
  if (state_ != state::open || !reading_) return;
  read_share share(read_halvings_);
  const auto buffer = home().read_buffer().first(share.size_bytes());
  const auto size = ::recv(fd_, buffer.data(), buffer.size(), 0);
  if (size == 0) return end_of_stream();
  if (size < 0) {
    if (!is_transient_error(errno)) finish(last_error());
    return;
  }
  const auto data = buffer.first(static_cast<std::size_t>(size));
  owner_->counters_.bytes_in.fetch_add(data.size(), std::memory_order_relaxed);
  share.measure(data.size(), home(), [&] {
    if (tls_ == nullptr) {
      deliver(data);
    } else {
      read_tls(data);
    }
  });
  read_halvings_ = share.halvings() & 7U;
}

// The lane's buffer holds the ciphertext, so the plaintext needs its own buffer, for one record.
void connection::read_tls(std::span<char> ciphertext) {
  static thread_local std::array<char, 16U << 10U> plaintext;
  tls_->feed(ciphertext);
  while (state_ == state::open) {
    const auto [size, status] = tls_->read(plaintext);
    if (status == tls_filter::outcome::data) {
      deliver(std::span(plaintext).first(size));
      continue;
    }
    if ((!tls_->backlog().empty() || !queue_.empty()) && !blocked_) home().mark_dirty(*this);
    if (status == tls_filter::outcome::more) return;
    if (status == tls_filter::outcome::closed) return end_of_stream();
    // The queue cannot be encrypted any more, but the alert in the backlog is still sent.
    queue_.clear(owner_->chunks_);
    owner_->counters_.tls_failures.fetch_add(1, std::memory_order_relaxed);
    return close_after_flush(linger_time, errc::tls_failed);
  }
}

// Reads and discards input while the connection lingers.
void connection::drain_some() {
  const auto buffer = home().read_buffer();
  const auto size = ::recv(fd_, buffer.data(), buffer.size(), 0);
  if (size < 0 && is_transient_error(errno)) return;
  if (size <= 0 || ++rounds_ > linger_reads_max) finish(end_reason_);
}

void connection::deliver(std::span<char> data) {
  if (has_unread_) return owner_->keep_unread(*this, data);
  if (protocol_ != nullptr) protocol_->on_bytes(data);
}

void connection::deliver_unread() {
  std::string data = owner_->take_unread(*this);
  if (!data.empty()) deliver(data);
}

void connection::end_of_stream() {
  peer_done_ = true;
  const bool more_follows = protocol_ != nullptr && protocol_->on_half_closed();
  if (more_follows) return update_interest();
  close_after_flush(linger_time, errc::closed_by_peer);
}

void connection::write_some() {
  if (was_reset_) return on_peer_gone(errc::closed_by_peer);
  if (blocked_ && state_ == state::flushing) was_behind_ = true;
  const bool is_alive = tls_ == nullptr ? write_plain() : write_tls();
  if (!is_alive) return;
  if (blocked_ && !is_audited_) note_buffered(queue_.share_bytes() + tls_backlog_bytes());
  if (queue_.empty() && tls_backlog_bytes() == 0) {
    on_all_sent();
  } else if (!blocked_ && (tls_ == nullptr || !tls_->handshaking())) {
    home().mark_dirty(*this);  // The kernel would take more, but other connections go first.
  }
}

// Writes queued frames. Returns false if the connection has failed.
bool connection::write_plain() {
  std::array<iovec, vectors_max> vectors;
  bool is_full = false;
  for (std::size_t round = 0; round < writes_per_turn && !queue_.empty() && !is_full; ++round) {
    const std::span frames(vectors.data(), queue_.gather(vectors.data(), vectors.size()));
    std::size_t offered_bytes = 0;
    for (const iovec& frame : frames) offered_bytes += frame.iov_len;
    const auto sent_bytes = send_frames(fd_, frames, offered_bytes);
    if (sent_bytes < 0 && !is_transient_error(errno)) {
      on_peer_gone(last_error());
      return false;
    }
    const std::size_t taken_bytes = sent_bytes < 0 ? 0 : static_cast<std::size_t>(sent_bytes);
    queue_.consume(taken_bytes, owner_->chunks_);
    note_progress(taken_bytes);
    is_full = taken_bytes != offered_bytes;
  }
  // After a partial write the socket's buffer is full, so the rest waits for EPOLLOUT.
  set_blocked(is_full);
  return true;
}

// Encrypts and writes queued frames. Returns false if the connection has failed.
bool connection::write_tls() {
  std::array<iovec, vectors_max> vectors;
  set_blocked(false);
  for (std::size_t round = 0; round < writes_per_turn; ++round) {
    if (!push_backlog()) return false;
    if (blocked_ || tls_->handshaking() || queue_.empty()) return true;
    std::size_t encrypted_bytes = 0;
    while (!queue_.empty() && encrypted_bytes < encrypted_bytes_max) {
      const std::span frames(vectors.data(), queue_.gather(vectors.data(), vectors.size()));
      const auto plaintext = joined_front(frames).substr(0, encrypted_bytes_max);
      if (!tls_->write(plaintext)) {
        finish(errc::tls_failed);
        return false;
      }
      // A filter that leaves no backlog has passed the bytes on by itself.
      if (tls_->backlog().empty()) note_progress(plaintext.size());
      encrypted_bytes += plaintext.size();
      queue_.consume(plaintext.size(), owner_->chunks_);
    }
  }
  return push_backlog();
}

// Writes the TLS backlog. Returns false if the connection has failed.
bool connection::push_backlog() {
  const auto backlog = tls_->backlog();
  if (backlog.empty()) return true;
  const auto sent_bytes = ::send(fd_, backlog.data(), backlog.size(), MSG_NOSIGNAL);
  if (sent_bytes < 0 && !is_transient_error(errno)) {
    on_peer_gone(last_error());
    return false;
  }
  const std::size_t taken_bytes = sent_bytes < 0 ? 0 : static_cast<std::size_t>(sent_bytes);
  const bool is_all_taken = taken_bytes == backlog.size();
  tls_->consume_backlog(taken_bytes);
  note_progress(taken_bytes);
  if (!is_all_taken) set_blocked(true);
  return true;
}

void connection::note_progress(std::size_t taken_bytes) {
  if (taken_bytes == 0) return;
  last_progress_ = home().now();
  owner_->counters_.bytes_out.fetch_add(taken_bytes, std::memory_order_relaxed);
  owner_->counters_.writes.fetch_add(1, std::memory_order_relaxed);
}

void connection::on_all_sent() {
  if (state_ == state::flushing) return begin_linger();
  if (state_ != state::open || !drain_wanted_) return;
  drain_wanted_ = false;
  if (protocol_ != nullptr) protocol_->on_drained();
}

void connection::begin_linger() {
  if (tls_ != nullptr && !tls_->handshaking()) {
    tls_->shut_down();  // The closing alert is sent only if the kernel takes it now.
    if (!push_backlog()) return;
  }
  if (peer_done_) return finish(end_reason_);
  ::shutdown(fd_, SHUT_WR);
  state_ = state::lingering;
  rounds_ = 0;
  home().arm(*this, home().now() + linger_time);
  update_interest();
}

void connection::set_blocked(bool blocked) {
  if (blocked_ == blocked) return;
  blocked_ = blocked;
  update_interest();
}

// Tells epoll whether the connection now waits to read or to write.
void connection::update_interest() {
  if (state_ == state::closed) return;
  const bool reads = (state_ == state::open && reading_) || state_ == state::lingering;
  const bool wants_in = reads && !peer_done_;
  if (wants_in != watches_in_) {
    watches_in_ = wants_in;
    // Without EPOLLONESHOT, a reset would be reported in each turn of a pause.
    const auto outcome = home().modify(fd_, *this, wants_in ? EPOLLIN : EPOLLONESHOT);
    if (!outcome) return finish(outcome.error());
  }
  if (blocked_ == watches_out_) return;
  watches_out_ = blocked_;
  const auto outcome = watch_writable(home(), fd_, *this, blocked_);
  if (!outcome) finish(outcome.error());
}

// Ends the connection after a reset or an error. If the protocol wants the bytes that have already
// arrived, only sending ends.
void connection::on_peer_gone(error_code reason) {
  int received_bytes = 0;
  const bool has_rest =
      open() && protocol_ != nullptr && protocol_->takes_rest() &&
      (has_unread_ || (::ioctl(fd_, FIONREAD, &received_bytes) == 0 && received_bytes > 0));
  if (!has_rest) return finish(reason);
  was_reset_ = true;
  queue_.clear(owner_->chunks_);
  if (tls_ != nullptr) tls_->consume_backlog(tls_backlog_bytes());
  set_blocked(false);
}

// Closes the fd and frees the buffers. With `notify`, the protocol gets on_closed later.
void connection::finish(error_code reason, bool notify) {
  state_ = state::closed;
  reading_ = blocked_ = false;
  timer::cancel();
  if (has_unread_) static_cast<void>(owner_->take_unread(*this));
  queue_.clear(owner_->chunks_);
  tls_.reset();
  if (is_audited_) owner_->buffers()->remove(this);
  if (counted_) owner_->options_.addresses->close_connection(peer_);
  counted_ = false;
  if (fd_ >= 0) {
    if (watches_out_) static_cast<void>(watch_writable(home(), fd_, *this, false));
    home().forget(fd_, *this);
    ::close(std::exchange(fd_, -1));
  }
  if (notify) owner_->ended(*this, reason, /*notify=*/true);
}

std::size_t connection::tls_backlog_bytes() const {
  return tls_ == nullptr ? 0 : tls_->backlog().size();
}

}  // namespace gossamer::http
