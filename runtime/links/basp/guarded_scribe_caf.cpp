#include "runtime/links/basp/guarded_scribe_caf.hpp"

#include <sys/socket.h>
#include <utility>
#include <vector>

namespace gossamer::links {

guarded_scribe::guarded_scribe(lane_multiplexer& network, int fd, guard_limits limits)
    : scribe_impl(network, fd), network_(network), fd_(fd), limits_(limits) {
  ack_writes(true);  // makes CAF call data_transferred
}

void guarded_scribe::configure_read(caf::io::receive_policy::config next) {
  // BASP asks for exactly the length that the peer has announced.
  if (next.second > limits_.frame_bytes_max) return exceed();
  scribe_impl::configure_read(next);
}

void guarded_scribe::flush() {
  if (write_is_due_) return;
  write_is_due_ = network_.write_after_turn(*this, this);
  if (!write_is_due_) write_now();
}

// CAF itself would first ask the kernel whether it takes data, which is three system calls more.
void guarded_scribe::offer_to_kernel(std::vector<char>& data) noexcept {
  const auto taken = ::send(fd_, data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  // After an error CAF finds it too, because it writes the rest.
  if (taken > 0) data.erase(data.begin(), data.begin() + taken);
}

void guarded_scribe::write_now() {
  write_is_due_ = false;
  std::vector<char>& waiting = wr_buf();
  if (unsent_bytes() == 0 && !cut_) offer_to_kernel(waiting);
  const std::size_t unsent = unsent_bytes() + waiting.size() - counted_;
  if (unsent > limits_.unsent_bytes_max) exceed();
  if (cut_) {
    std::vector<char>().swap(waiting);  // also returns the memory
    unsent_ = counted_ = 0;
    return;
  }
  unsent_ = unsent;
  scribe_impl::flush();
  counted_ = waiting.size();  // the rest is in the buffer that is being sent
}

void guarded_scribe::data_transferred(caf::execution_unit*, std::size_t, std::size_t remaining) {
  unsent_ = remaining;
  // When the buffer that is being sent is empty, CAF swaps it with wr_buf().
  counted_ = remaining == wr_buf().size() ? 0 : wr_buf().size();
}

void guarded_scribe::cut() noexcept {
  // The network thread then sees the end of the stream, as if the peer had closed it.
  if (!cut_.exchange(true)) static_cast<void>(::shutdown(fd_, SHUT_RDWR));
}

void guarded_scribe::exceed() noexcept {
  exceeded_ = true;
  cut();
}

}  // namespace gossamer::links
