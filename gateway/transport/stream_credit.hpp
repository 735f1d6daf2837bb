// Flow control of one stream of bytes: a relayed WebSocket in either direction, or a large body
// between nodes. The receiver reports how many bytes it has taken in all, and the sender stays
// within a window of that number.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace gossamer::transport {

inline constexpr std::size_t stream_window_bytes = 256U << 10U;
/// A receiver reports only after this many new bytes, so short messages cost no report.
inline constexpr std::size_t stream_step_bytes = stream_window_bytes / 4;

class credit_sender {
 public:
  [[nodiscard]] bool may_send() const { return unreported() < stream_window_bytes; }
  void add(std::size_t size_bytes) { sent_ += size_bytes; }
  /// Takes the receiver's report. Ignores a total that cannot be true or is not new, and then
  /// returns false.
  bool credit(std::uint64_t total) {
    if (total <= credited_ || total > sent_) return false;
    credited_ = total;
    return true;
  }

  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  [[nodiscard]] std::uint64_t unreported() const { return sent_ - credited_; }

 private:
  std::uint64_t sent_ = 0;
  std::uint64_t credited_ = 0;
};

class credit_receiver {
 public:
  void add(std::size_t size_bytes) { received_ += size_bytes; }
  /// Returns the total to report now, if it has grown by at least `step`. Of the received bytes,
  /// `held_bytes` still wait and do not count yet.
  [[nodiscard]] std::optional<std::uint64_t> report(std::size_t held_bytes = 0,
                                                    std::size_t step = stream_step_bytes) {
    if (received_ < reported_ + held_bytes + step) return std::nullopt;
    reported_ = received_ - held_bytes;
    return reported_;
  }

 private:
  std::uint64_t received_ = 0;
  std::uint64_t reported_ = 0;
};

}  // namespace gossamer::transport
