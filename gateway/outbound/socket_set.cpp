#include "gateway/outbound/socket_set.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <system_error>

namespace gossamer::outbound {
namespace {

constexpr milliseconds wait_max{60'000};

bool control(int set, int operation, int fd, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  return ::epoll_ctl(set, operation, fd, &event) == 0;
}

}  // namespace

socket_set::socket_set()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)), wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // The eventfd is edge-triggered, so each write wakes the thread and nobody needs to read it.
  if (epoll_.get() < 0 || wake_.get() < 0 ||
      !control(epoll_.get(), EPOLL_CTL_ADD, wake_.get(), EPOLLIN | EPOLLET))
    throw std::system_error(errno, std::system_category(), "the epoll fd of an HTTP client");
}

std::error_code socket_set::watch(const socket_state& interest, bool is_new) {
  const std::uint32_t events = (interest.reads ? EPOLLIN : 0U) | (interest.writes ? EPOLLOUT : 0U);
  if (control(epoll_.get(), is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, interest.fd, events)) return {};
  return {errno, std::system_category()};
}

void socket_set::forget(int fd) {
  // This fails for a closed socket, which epoll has dropped already.
  (void)control(epoll_.get(), EPOLL_CTL_DEL, fd, 0);
}

std::span<const socket_set::socket_state> socket_set::wait(time_point until) {
  const time_point now = clock::now();
  const auto limit = std::chrono::ceil<milliseconds>(std::clamp(until, now, now + wait_max) - now);
  std::array<epoll_event, 64> events{};
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()),
                                 static_cast<int>(limit.count()));
  ready_.clear();
  for (const epoll_event& event : std::span(events).first(std::max(count, 0))) {
    if (event.data.fd == wake_.get()) continue;
    const bool has_failed = (event.events & (EPOLLERR | EPOLLHUP)) != 0;
    ready_.push_back({event.data.fd, has_failed || (event.events & EPOLLIN) != 0,
                      has_failed || (event.events & EPOLLOUT) != 0});
  }
  return ready_;
}

void socket_set::wake() {
  GOSSAMER_CHECK(::eventfd_write(wake_.get(), 1) == 0);
}

}  // namespace gossamer::outbound
