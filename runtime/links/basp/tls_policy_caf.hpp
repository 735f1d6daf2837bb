// How CAF's `stream_impl` reads a link: through TLS, if the link has it. It writes bytes as they
// are, because `guarded_scribe` encrypts all messages of a turn together.
//
// Runs on: the service lane.
#pragma once

#include "runtime/links/crypto/tls_stream.hpp"

#include <caf/io/network/rw_state.hpp>
#include <caf/policy/tcp.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::links {

class tls_policy {
 public:
  using rw_state = caf::io::network::rw_state;

  /// What the policy shares with its connection.
  struct state {
    std::shared_ptr<tls_stream> tls;  // null: a plain stream
    std::atomic<bool> is_cut{false};
    std::uint64_t received = 0;  // bytes from the kernel
  };

  explicit tls_policy(state& shared) : state_(shared) {}

  /// CAF calls it until it returns no bytes, or a number of times and then while `must_read_more`.
  rw_state read_some(std::size_t& size, int fd, void* output, std::size_t size_max) {
    size = 0;
    if (state_.is_cut) return rw_state::failure;
    if (state_.tls == nullptr) return receive(size, fd, output, size_max);
    for (;;) {
      if (has_buffered()) {
        const auto plain_bytes = state_.tls->read(input_, {static_cast<char*>(output), size_max});
        if (!plain_bytes) return rw_state::failure;
        size = *plain_bytes;
        if (size != 0) return rw_state::success;
      }
      if (std::exchange(waits_for_event_, false)) return rw_state::success;
      buffer_.resize(buffer_bytes);
      std::size_t arrived = 0;
      const rw_state outcome = receive(arrived, fd, buffer_.data(), buffer_.size());
      if (outcome != rw_state::success || arrived == 0) return outcome;
      input_ = {buffer_.data(), arrived};
      waits_for_event_ = arrived < buffer_.size();  // the kernel has no more
    }
  }

  /// The kernel reports no event for bytes that are here already.
  bool must_read_more(int, std::size_t) {
    waits_for_event_ = has_buffered();
    return waits_for_event_;
  }

  static rw_state write_some(std::size_t& size, int fd, const void* data, std::size_t size_max) {
    return caf::policy::tcp::write_some(size, fd, data, size_max);
  }

 private:
  static constexpr std::size_t buffer_bytes = 64U << 10U;

  [[nodiscard]] bool has_buffered() const {
    return !input_.empty() || (state_.tls != nullptr && state_.tls->has_decrypted());
  }

  rw_state receive(std::size_t& size, int fd, void* output, std::size_t size_max) {
    const rw_state outcome = caf::policy::tcp::read_some(size, fd, output, size_max);
    if (outcome == rw_state::success) state_.received += size;
    return outcome;
  }

  state& state_;
  std::vector<char> buffer_;
  std::string_view input_;  // in `buffer_`, not decrypted yet
  bool waits_for_event_ = false;
};

}  // namespace gossamer::links
