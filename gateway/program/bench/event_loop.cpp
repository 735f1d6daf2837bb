// The load generator's epoll loop. It waits with a timerfd, because epoll's own timeout has only
// milliseconds.
#include "gateway/program/bench/event_loop.hpp"

#include <array>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <system_error>

namespace gossamer::bench {

event_loop::event_loop()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)),
      waker_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  for (const int fd : {timer_.get(), waker_.get()}) {
    // Each expiry of the timer and each write to the waker is an edge, so neither is ever read.
    epoll_event event{EPOLLIN | EPOLLET, {nullptr}};
    if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) != 0) {
      throw std::system_error(errno, std::system_category(), "cannot make an event loop");
    }
  }
}

bool event_loop::watch(int fd, watcher& handler) {
  epoll_event event{EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, {&handler}};
  return ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

void event_loop::wake() {
  (void)::eventfd_write(waker_.get(), 1);
}

void event_loop::arm(time_point deadline) {
  if (std::exchange(armed_for_, deadline) == deadline) return;
  const auto ns = std::chrono::nanoseconds(deadline.time_since_epoch()).count();
  const itimerspec expiry{{}, {ns / 1'000'000'000, ns % 1'000'000'000}};
  (void)::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &expiry, nullptr);
}

void event_loop::turn(time_point until) {
  while (!dirty_.empty()) {
    for (watcher* handler : std::exchange(dirty_, {})) handler->flush();
  }
  std::array<epoll_event, 256> events;
  int count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
  if (const auto now = clock::now(); count == 0 && now < until) {
    arm(until);
    count = ::epoll_wait(epoll_.get(), events.data(), events.size(), -1);
    idle_ += clock::now() - now;
  }
  for (const epoll_event& event : std::span(events).first(std::max(count, 0))) {
    const bool is_closed = (event.events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0;
    auto* const handler = static_cast<watcher*>(event.data.ptr);
    if (handler != nullptr)
      handler->on_ready(is_closed || (event.events & EPOLLIN) != 0, is_closed);
  }
}

}  // namespace gossamer::bench
