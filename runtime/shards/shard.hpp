// Divides the keys of a service into *shards*, the groups that move between nodes together. Pure.
#pragma once

#include "runtime/base/siphash.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::shards {

/// The number of shards must be the same on all nodes and in all releases.
inline constexpr std::size_t shard_count = 256;
using shard_index = std::uint8_t;

[[nodiscard]] inline shard_index shard_of(std::string_view key) {
  return static_cast<shard_index>(siphash({}, key) % shard_count);
}

}  // namespace gossamer::shards
