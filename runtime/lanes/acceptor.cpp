// Accepts connections in bounded batches. It *rests* (backs off) when fds or memory run out, and
// can wait for other processes that share the listening socket, to spread the clients among them.
#include "runtime/lanes/acceptor.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <utility>

namespace gossamer {
namespace {

constexpr milliseconds rest_first{100};
constexpr milliseconds rest_longest{3'200};
// The time that other processes with the same listening socket get to accept a connection.
constexpr milliseconds wait_for_others{1};
// If the other processes leave a connection unaccepted in this many waits in a row, this process
// stops waiting for them for the time `alone_for`.
constexpr int vain_waits_max = 3;
constexpr duration alone_for = seconds(1);

}  // namespace

acceptor::acceptor(lane& home, owner& handler, const logger& log)
    : home_(home), owner_(handler), log_(log) {}

acceptor::~acceptor() {
  close();
}

result<void> acceptor::start(unique_fd listening) {
  fd_ = std::move(listening);
  return watch();
}

void acceptor::pause() {
  paused_ = true;
  timer::cancel();
  unwatch();
}

void acceptor::resume() {
  if (std::exchange(paused_, false)) on_timer(home_.now());
}

void acceptor::close() {
  unwatch();
  timer::cancel();
  fd_ = unique_fd();
}

result<void> acceptor::watch() {
  const auto watched = home_.watch(fd_.get(), *this, EPOLLIN);
  watched_ = watched.has_value();
  return watched;
}

void acceptor::unwatch() {
  if (std::exchange(watched_, false)) home_.forget(fd_.get(), *this);
}

void acceptor::on_ready(std::uint32_t) {
  const auto now = home_.now();
  const bool has_waited = std::exchange(has_waited_, false);
  // Until `alone_until_`, this process waits for other processes only if the owner asks for a
  // longer wait than the last time.
  const unsigned ignored_ticks = now < alone_until_ ? ticks_ : 0;
  if (const unsigned ticks = has_waited ? 0 : owner_.ticks_for_others(); ticks > ignored_ticks) {
    ticks_ = ticks;
    alone_until_ = now;
    has_waited_ = true;
    unwatch();
    return home_.arm(*this, now + wait_for_others + (ticks - 1) * timer_wheel::tick);
  }
  const int count_max = has_waited ? allowance_ : batch_max;
  int accepted = 0;
  bool has_more = true;
  while (has_more && accepted < count_max && watched_) {
    has_more = accept_one();
    accepted += has_more ? 1 : 0;
    if (!has_waited && has_more && owner_.ticks_for_others() > ignored_ticks) return;
  }
  if (has_waited) adapt_after_wait(accepted, has_more, now);
}

// Runs after other processes had time to accept. If connections were still waiting, those processes
// are slow or absent, so this process accepts more at a time, and at last stops waiting.
void acceptor::adapt_after_wait(int accepted, bool has_more, time_point now) {
  allowance_ = has_more ? std::min(2 * allowance_, batch_max) : allowance_first;
  vain_waits_ = accepted == 0 ? 0 : vain_waits_ + 1;
  if (vain_waits_ < vain_waits_max) return;
  vain_waits_ = 0;
  alone_until_ = now + alone_for;
}

// Accepts one connection. Returns true if it is worth trying for another.
bool acceptor::accept_one() {
  socket_address source;
  source.size = sizeof source.storage;
  unique_fd accepted(
      ::accept4(fd_.get(), source.get(), &source.size, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!accepted) {
    const bool is_exhausted =
        errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
    if (is_exhausted) rest(errno);
    // Other errors concern one client, which has already left.
    return !is_exhausted && errno != EAGAIN && errno != EWOULDBLOCK;
  }
  rest_ = milliseconds(0);
  if (source.family() != AF_UNIX) {
    const int enabled = 1;
    static_cast<void>(
        ::setsockopt(accepted.get(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled));
  }
  owner_.on_accepted(std::move(accepted), source);
  return true;
}

void acceptor::rest(int error) {
  rest_ = std::min(rest_longest, rest_ == milliseconds(0) ? rest_first : rest_ * 2);
  owner_.on_exhausted();
  const auto now = home_.now();
  if (logged_at_ == time_point{} || now - logged_at_ >= seconds(1)) {
    logged_at_ = now;
    log_.warn("accept paused reason={} pause_ms={}", std::strerror(error), rest_.count());
  }
  unwatch();
  home_.arm(*this, now + rest_);
}

// Watches the socket again after a rest, a pause, or a wait for other processes.
void acceptor::on_timer(time_point) {
  if (fd_ && !watched_ && !paused_ && !watch()) rest(ENOMEM);
}

}  // namespace gossamer
