// Lets CAF's `stream_impl` read a link to another node through TLS. The policy writes bytes
// unchanged, because `guarded_scribe` encrypts all messages of a turn together.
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
    std::shared_ptr<tls_stream> tls;
    std::atomic<bool> is_cut{false};
    std::uint64_t received = 0;  // The number of bytes read from the kernel.
  };

  explicit tls_policy(state& shared) : state_(shared) {}

  /// Reads decrypted bytes into `output`, and sets `size` to their number. CAF repeats the call
  /// until it yields no bytes; after a fixed number of calls, only while `must_read_more` is true.
  rw_state read_some(std::size_t& size, int fd, void* output, std::size_t size_max) {
    size = 0;
    if (state_.is_cut) return rw_state::failure;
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
      waits_for_event_ = arrived < buffer_.size();  // A short read has emptied the socket.
    }
  }

  /// Makes CAF read on while bytes are buffered here, because the kernel reports no event for them.
  bool must_read_more(int, std::size_t) {
    waits_for_event_ = has_buffered();
    return waits_for_event_;
  }

  static rw_state write_some(std::size_t& size, int fd, const void* data, std::size_t size_max) {
    return caf::policy::tcp::write_some(size, fd, data, size_max);
  }

 private:
  static constexpr std::size_t buffer_bytes = 64U << 10U;

  [[nodiscard]] bool has_buffered() const { return !input_.empty() || state_.tls->has_decrypted(); }

  rw_state receive(std::size_t& size, int fd, void* output, std::size_t size_max) {
    const rw_state outcome = caf::policy::tcp::read_some(size, fd, output, size_max);
    if (outcome == rw_state::success) state_.received += size;
    return outcome;
  }

  state& state_;
  std::vector<char> buffer_;
  std::string_view input_;  // The part of `buffer_` that is not decrypted yet.
  bool waits_for_event_ = false;
};

}  // namespace gossamer::links
