// How many bytes of one client a lane handles in a turn.
//
// 64 KiB can be a part of one message, or thousands of events that keep all other clients waiting.
// So the share follows the time that the client's last bytes have taken.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gossamer {

class read_share {
 public:
  static constexpr std::size_t bytes_max = 64U << 10U;
  static constexpr std::size_t bytes_min = 1U << 10U;
  static constexpr std::chrono::microseconds time_max{500};

  explicit read_share(std::uint8_t halvings = 0) : halvings_(halvings) {}

  /// The whole state, which fits into three bits.
  [[nodiscard]] std::uint8_t halvings() const { return halvings_; }
  [[nodiscard]] std::size_t size_bytes() const { return bytes_max >> halvings_; }

  /// Calls `handle()`, which handles so many bytes. `now()` is called only for larger amounts.
  template <class Now, class Handle>
  void measure(std::size_t handled_bytes, Now now, Handle handle) {
    if (handled_bytes < bytes_min) return handle();
    const time_point began = now();
    handle();
    const duration took = std::max<duration>(now() - began, duration(1));
    const std::size_t fitting_bytes = static_cast<std::size_t>(
        static_cast<duration::rep>(handled_bytes) * duration(time_max) / took);
    if (halvings_ != 0) --halvings_;
    while (size_bytes() > std::max(fitting_bytes, bytes_min)) ++halvings_;
  }

 private:
  std::uint8_t halvings_;
};

}  // namespace gossamer
