// One TCP connection of BASP, with TLS and with limits on what a peer can make this node buffer. To
// *cut* the connection is to shut it down at once.
#include "runtime/links/basp/guarded_scribe_caf.hpp"

#include <algorithm>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <utility>
#include <vector>

namespace gossamer::links {
namespace {

constexpr std::size_t idle_capacity_max = std::size_t{1} << 20U;
constexpr std::size_t quiet_write_bytes_max = 1024;

/// Frees a large buffer that now holds only a few bytes, such as a heartbeat. A burst of messages,
/// as after a reconnect, can leave buffers as large as the link's flow control window.
void shrink_if_quiet(std::vector<char>& buffer) {
  if (buffer.capacity() > idle_capacity_max && buffer.size() <= quiet_write_bytes_max)
    buffer.shrink_to_fit();
}

}  // namespace

guarded_scribe::guarded_scribe(lane_multiplexer& network, int fd, guard_limits limits,
                               std::shared_ptr<tls_stream> tls)
    : scribe(caf::io::connection_handle::from_int(fd)),
      network_(network),
      fd_(fd),
      limits_(limits),
      state_{.tls = std::move(tls)},
      stream_(network, fd, state_) {
  stream_.ack_writes(true);  // This makes CAF call `data_transferred`.
}

void guarded_scribe::graceful_shutdown() {
  stream_.graceful_shutdown();
  detach(&network_, /*invoke_disconnect_message=*/false);
}

std::string guarded_scribe::addr() const {
  const auto address = caf::io::network::remote_addr_of_fd(fd_);
  return address ? *address : std::string();
}

std::uint16_t guarded_scribe::port() const {
  const auto remote_port = caf::io::network::remote_port_of_fd(fd_);
  return remote_port ? *remote_port : std::uint16_t{0};
}

link_traffic guarded_scribe::traffic() const {
  int in_kernel = 0;
  if (written_ != delivered_ && ::ioctl(fd_, SIOCOUTQ, &in_kernel) != 0) in_kernel = 0;
  const std::uint64_t undelivered = unsent_bytes() + static_cast<std::size_t>(in_kernel);
  delivered_ = written_ - std::min(written_, undelivered);
  return {state_.received, delivered_, undelivered};
}

void guarded_scribe::configure_read(caf::io::receive_policy::config next) {
  // BASP asks for exactly the length that the peer has announced.
  if (next.second > limits_.frame_bytes_max) return cut_over_limit();
  stream_.configure_read(next);
  if (!std::exchange(reads_, true)) stream_.start(this);
}

void guarded_scribe::flush() {
  if (write_is_due_) return;
  write_is_due_ = network_.write_after_turn(*this, this);
  if (!write_is_due_) write_now();
}

// Sends directly, and removes the sent bytes from `data`. CAF itself would first ask the kernel
// whether the socket is writable, which costs three more system calls.
void guarded_scribe::offer_to_kernel(std::vector<char>& data) noexcept {
  const auto sent_bytes = ::send(fd_, data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  // CAF writes what remains, and so finds any error itself.
  if (sent_bytes > 0) data.erase(data.begin(), data.begin() + sent_bytes);
}

// Encrypts and sends what BASP has written, and cuts the connection if too many bytes are unsent.
void guarded_scribe::write_now() {
  write_is_due_ = false;
  std::vector<char>& waiting = stream_.wr_buf();
  if (!plain_.empty() && !state_.tls->write({plain_.data(), plain_.size()}, waiting)) cut();
  shrink_if_quiet(plain_);
  shrink_if_quiet(waiting);
  plain_.clear();
  written_ += waiting.size() - counted_;
  if (unsent_bytes() == 0 && !state_.is_cut && !waiting.empty()) {
    // CAF swaps two buffers whenever it has something to write. If it holds a large buffer, this
    // write goes through CAF, so that the large buffer comes back and can shrink.
    if (!std::exchange(gave_large_buffer_, false)) offer_to_kernel(waiting);
  }
  gave_large_buffer_ |= !waiting.empty() && waiting.capacity() > idle_capacity_max;
  const std::size_t unsent = unsent_bytes() + waiting.size() - counted_;
  if (unsent > limits_.unsent_bytes_max) cut_over_limit();
  if (state_.is_cut) {
    std::vector<char>().swap(waiting);  // Unlike `clear`, this frees the memory.
    unsent_ = counted_ = 0;
    return;
  }
  unsent_ = unsent;
  stream_.flush(this);
  counted_ = waiting.size();  // The rest of `unsent_` is in the buffer that CAF is sending.
}

void guarded_scribe::data_transferred(caf::execution_unit*, std::size_t, std::size_t remaining) {
  unsent_ = remaining;
  // When the buffer that is being sent is empty, CAF swaps it with wr_buf().
  counted_ = remaining == stream_.wr_buf().size() ? 0 : stream_.wr_buf().size();
}

void guarded_scribe::cut() noexcept {
  // CAF's network loop then sees the end of the stream, as if the peer had closed it.
  if (!state_.is_cut.exchange(true)) static_cast<void>(::shutdown(fd_, SHUT_RDWR));
}

void guarded_scribe::cut_over_limit() noexcept {
  exceeded_ = true;
  cut();
}

}  // namespace gossamer::links
