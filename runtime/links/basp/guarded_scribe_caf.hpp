// A connection of BASP, CAF's protocol between nodes, with limits.
//
// BASP itself allocates whatever length a peer announces, up to 4 GiB, and queues without limit for
// a peer that does not read.
//
// Runs on: the service lane, except functions marked "any thread".
// Owns: the descriptor. It stays open as long as this object lives, so its number is not reused.
// Limits: `guard_limits`. A connection that exceeds one is cut.
#pragma once

#include "runtime/links/basp/lane_multiplexer_caf.hpp"

#include <caf/io/network/scribe_impl.hpp>
#include <caf/io/receive_policy.hpp>

#include <atomic>
#include <cstddef>
#include <vector>

namespace gossamer::links {

struct guard_limits {
  std::size_t frame_bytes_max = 0;   // of one incoming message
  std::size_t unsent_bytes_max = 0;  // waiting to be sent
};

class guarded_scribe final : public caf::io::network::scribe_impl, public late_writer {
 public:
  guarded_scribe(lane_multiplexer& network, int fd, guard_limits limits);

  void configure_read(caf::io::receive_policy::config next) override;
  /// BASP calls it for each message. The messages of a turn are written together.
  void flush() override;
  void write_now() override;
  void data_transferred(caf::execution_unit*, std::size_t, std::size_t remaining) override;

  /// Ends the connection at once, in both directions. BASP then forgets it. Any thread.
  void cut() noexcept;
  /// What BASP has written and the kernel has not taken. Any thread.
  [[nodiscard]] std::size_t unsent_bytes() const noexcept {
    return unsent_.load(std::memory_order_relaxed);
  }
  /// True if a limit was exceeded. Any thread.
  [[nodiscard]] bool exceeded() const noexcept { return exceeded_.load(); }

 private:
  void exceed() noexcept;
  void offer_to_kernel(std::vector<char>& data) noexcept;

  lane_multiplexer& network_;
  const int fd_;
  const guard_limits limits_;
  std::atomic<std::size_t> unsent_{0};
  std::size_t counted_ = 0;  // the part of wr_buf() that is in `unsent_`
  bool write_is_due_ = false;
  std::atomic<bool> cut_{false};
  std::atomic<bool> exceeded_{false};
};

}  // namespace gossamer::links
