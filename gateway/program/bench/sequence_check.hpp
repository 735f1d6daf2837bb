// Tells whether the events 0, 1, 2... of one sender reach one receiver once, and in order.
//
// Pure.
// Limits: it remembers `gaps_max` gaps, which are ranges of missing numbers. The events of an older
// gap stay lost, and count as doubled if they come.
#pragma once

#include <cstdint>
#include <vector>

namespace gossamer::bench {

class sequence_check {
 public:
  static constexpr std::size_t gaps_max = 256;
  enum class verdict : std::uint8_t { in_order, reordered, doubled };

  /// Records an event's arrival. The event is `reordered` if a higher number came before it.
  [[nodiscard]] verdict receive(std::uint64_t number);
  /// Returns one more than the highest number so far.
  [[nodiscard]] std::uint64_t next() const { return next_; }
  /// Returns how many of the first `sent` events have not come.
  [[nodiscard]] std::uint64_t missing(std::uint64_t sent) const { return sent - received_; }

 private:
  struct gap {
    std::uint64_t first;
    std::uint64_t end;
  };
  std::vector<gap> gaps_;  // The gaps are in ascending order.
  std::uint64_t next_ = 0;
  std::uint64_t received_ = 0;
};

}  // namespace gossamer::bench
