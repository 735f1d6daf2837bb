#include "runtime/redis/lane_stream.hpp"

#include <sys/epoll.h>
#include <utility>

namespace gossamer::redis {

lane_stream::owned lane_stream::open(lane& home, const target& server, const tls_context& tls,
                                     handlers to) {
  const auto made = std::make_shared<lane_stream>(home);
  made->set_handlers(std::move(to));
  made->failed_ = made->stream_.open(server, tls);
  home.mark_dirty(*made);
  return {made.get(), closer{made}};
}

void lane_stream::close() {
  if (std::exchange(watched_, 0) != 0) home_.forget(stream_.fd(), *this);
  to_.reset();
}

void lane_stream::send(const std::vector<std::string_view>& words) {
  stream_.send(words);
  if (!stream_.is_blocked()) home_.mark_dirty(*this);
}

void lane_stream::on_ready(std::uint32_t events) {
  const auto self = shared_from_this();
  home_.mark_dirty(*this);
  if (events != EPOLLOUT && !failed_) read();
}

void lane_stream::read() {
  failed_ = stream_.read();
  while (const auto to = to_) {
    const reply* const next = stream_.next_reply();
    if (next == nullptr) break;
    try {
      to->replied(*next);
    } catch (...) {  // the other replies would wait for more bytes
      home_.report_exception();
    }
  }
  if (!failed_) failed_ = stream_.protocol_failure();
}

void lane_stream::flush() {
  if (to_ == nullptr) return;
  if (!failed_) failed_ = stream_.write();
  const std::uint32_t wanted = stream_.is_blocked() ? EPOLLIN | EPOLLOUT : EPOLLIN;
  if (!failed_ && wanted != watched_) {
    const auto done = watched_ == 0 ? home_.watch(stream_.fd(), *this, wanted)
                                    : home_.modify(stream_.fd(), *this, wanted);
    if (done) watched_ = wanted;
    if (!done) failed_.emplace(done.error());
  }
  if (!failed_) return;
  const auto self = shared_from_this();
  const auto to = to_;
  close();
  to->broke(*failed_);
}

}  // namespace gossamer::redis
