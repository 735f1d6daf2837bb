// What the payload of a numbered event begins with: its stream, its number and its time, as hex
// digits. It is found without parsing the JSON, and a server may add arguments.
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
  std::uint64_t number = 0;  // 40 bits
  time_point scheduled{};    // 60 bits

  /// Overwrites `size_bytes`.
  void write(char* output) const;
  /// The first one in the text, which is removed up to its end.
  [[nodiscard]] static std::optional<stamp> take(std::string_view& json);
  bool operator==(const stamp&) const = default;
};

}  // namespace gossamer::bench
