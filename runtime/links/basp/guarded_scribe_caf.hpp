// Adds TLS and memory limits to a connection of BASP, CAF's protocol between nodes. CAF calls such
// a connection a *scribe*.
//
// BASP itself allocates whatever length a peer announces, up to 4 GiB, and queues without limit for
// a peer that does not read.
//
// Runs on: the service lane, except functions marked "any thread".
// Owns: the descriptor. It stays open as long as this object lives, so its number is not reused.
// Limits: `guard_limits`. A connection that exceeds one is cut.
#pragma once

#include "runtime/links/basp/lane_multiplexer_caf.hpp"
#include "runtime/links/basp/tls_policy_caf.hpp"
#include "runtime/links/link_carrier.hpp"

#include <caf/io/network/stream_impl.hpp>
#include <caf/io/receive_policy.hpp>
#include <caf/io/scribe.hpp>

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::links {

struct guard_limits {
  std::size_t frame_bytes_max = 0;   // The largest incoming message.
  std::size_t unsent_bytes_max = 0;  // The most bytes that may wait to be sent.
};

class guarded_scribe final : public caf::io::scribe, public late_writer {
 public:
  guarded_scribe(lane_multiplexer& network, int fd, guard_limits limits,
                 std::shared_ptr<tls_stream> tls);

  void ack_writes(bool) override {}  // Acks stay on, because `data_transferred` needs them.
  std::vector<char>& wr_buf() override { return plain_; }
  std::vector<char>& rd_buf() override { return stream_.rd_buf(); }
  void graceful_shutdown() override;
  [[nodiscard]] std::string addr() const override;
  [[nodiscard]] std::uint16_t port() const override;
  void add_to_loop() override { stream_.activate(this); }
  void remove_from_loop() override { stream_.passivate(); }

  void configure_read(caf::io::receive_policy::config next) override;
  /// BASP calls this after each message. It defers the write, so that all messages of the lane's
  /// turn go out together.
  void flush() override;
  void write_now() override;
  void data_transferred(caf::execution_unit*, std::size_t, std::size_t remaining) override;

  /// Ends the connection at once, in both directions. BASP then forgets it. Any thread.
  void cut() noexcept;
  /// Returns the bytes that BASP has written and the kernel has not taken. Any thread.
  [[nodiscard]] std::size_t unsent_bytes() const noexcept {
    return unsent_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] link_traffic traffic() const;
  /// True if a limit was exceeded. Any thread.
  [[nodiscard]] bool exceeded() const noexcept { return exceeded_.load(); }

 private:
  void cut_over_limit() noexcept;
  void offer_to_kernel(std::vector<char>& data) noexcept;

  lane_multiplexer& network_;
  const int fd_;
  const guard_limits limits_;
  tls_policy::state state_;
  caf::io::network::stream_impl<tls_policy> stream_;
  std::vector<char> plain_;  // The bytes that BASP has written in this turn, before encryption.
  std::uint64_t written_ = 0;
  mutable std::uint64_t delivered_ = 0;  // It saves `traffic` a system call on an idle link.
  bool reads_ = false;
  std::atomic<std::size_t> unsent_{0};
  std::size_t counted_ = 0;  // The part of the stream's wr_buf() that is in `unsent_`.
  bool write_is_due_ = false;
  bool gave_large_buffer_ = false;  // True if CAF got a large buffer, which should shrink later.
  std::atomic<bool> exceeded_{false};
};

}  // namespace gossamer::links
