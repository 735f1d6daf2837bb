// Marks an event of a load test, so that a receiver can check its order and measure its latency.
// The payload begins with `~` and, in hex digits, the sender's stream, the event's number and its
// scheduled time. The stamp is found without parsing the JSON, so a server may add arguments.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace gossamer::bench {

struct stamp {
  static constexpr std::size_t size_bytes = 34;

  std::uint32_t stream = 0;
  std::uint64_t number = 0;  // The text holds 40 bits of the number.
  time_point scheduled{};    // The text holds 60 bits of the time.

  /// Writes the stamp over `size_bytes` bytes at `output`.
  void write(char* output) const;
  /// Returns the first stamp in `json`, if there is one, and removes the text up to its end.
  [[nodiscard]] static std::optional<stamp> take(std::string_view& json);
  bool operator==(const stamp&) const = default;
};

}  // namespace gossamer::bench
