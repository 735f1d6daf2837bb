// Reads and writes the Unix socket between the children of two workers.
#include "gateway/program/npm_child/worker_socket.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/wire.hpp"

#include <cerrno>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

namespace gossamer::npm_child {
namespace {

/// Returns the size of the complete messages at the start of `input`.
std::size_t complete_bytes_of(std::string_view input) {
  std::size_t size_bytes = 0;
  for (wire::reader reader(input); reader.left() != 0; size_bytes = input.size() - reader.left()) {
    (void)reader.text(reader.left());
    if (reader.failed()) break;
  }
  return size_bytes;
}

}  // namespace

worker_socket::worker_socket(lane& home, unique_fd fd, std::function<void()> on_change)
    : home_(home), fd_(std::move(fd)), on_change_(std::move(on_change)), interest_(EPOLLRDHUP) {
  has_ended_ = !home_.watch(fd_.get(), *this, interest_);
}

worker_socket::~worker_socket() {
  home_.forget(fd_.get(), *this);
}

void worker_socket::start_reading() {
  is_reading_ = true;
  update_interest();
}

std::string worker_socket::read() {
  constexpr int reads_max = 16;  // Together they take more than the kernel holds for a socket.
  const std::span<char> buffer = home_.read_buffer();
  for (int i = 0; i < reads_max && is_reading_ && !has_ended_; ++i) {
    const auto size = ::recv(fd_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (size > 0) input_.append(buffer.data(), static_cast<std::size_t>(size));
    has_ended_ = size <= 0 || input_.size() > message_bytes_max;
    if (static_cast<std::size_t>(size) < buffer.size()) break;
  }
  const std::size_t complete_bytes = complete_bytes_of(input_);
  if (complete_bytes == 0) return {};
  std::string messages = std::exchange(input_, input_.substr(complete_bytes));
  messages.resize(complete_bytes);
  return messages;
}

void worker_socket::write(std::string messages) {
  output_.push_back(std::move(messages));
  if (output_.size() == 1) write_some();
}

void worker_socket::await_written(time_point deadline) {
  constexpr int poll_ms = 10;
  while (!output_.empty() && clock::now() < deadline) {
    pollfd watched{fd_.get(), POLLOUT, 0};
    (void)::poll(&watched, 1, poll_ms);
    write_some();
  }
}

// After an error, the socket is shut down, so that both sides read its end.
void worker_socket::write_some() {
  while (!output_.empty()) {
    const auto rest = std::string_view(output_.front()).substr(written_bytes_);
    const auto size = ::send(fd_.get(), rest.data(), rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (size < 0) (void)::shutdown(fd_.get(), SHUT_RDWR);
    written_bytes_ += size < 0 ? rest.size() : static_cast<std::size_t>(size);
    if (written_bytes_ < output_.front().size()) break;
    output_.pop_front();
    written_bytes_ = 0;
  }
  update_interest();
}

void worker_socket::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) write_some();
  if (events == EPOLLOUT) return;
  has_ended_ |= !is_reading_;
  const auto on_change = on_change_;  // The copy outlives this socket.
  on_change();
}

void worker_socket::update_interest() {
  const std::uint32_t new_interest =
      EPOLLRDHUP | (is_reading_ ? EPOLLIN : 0U) | (output_.empty() ? 0U : EPOLLOUT);
  if (std::exchange(interest_, new_interest) == new_interest || has_ended_) return;
  const auto watched = home_.modify(fd_.get(), *this, new_interest);
  GOSSAMER_CHECK(watched);
}

}  // namespace gossamer::npm_child
