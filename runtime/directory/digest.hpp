// Lets two nodes compare their copies of a table of rooms without sending it. 257 numbers summarise
// the table: for each bucket of rooms the XOR of its hashes, and one number for the counts. Tables
// with equal digests count as equal.
#pragma once

#include "runtime/directory/bucket_table.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace gossamer::directory {

/// The index of the digest for the counts, which follows the buckets of rooms.
inline constexpr std::size_t extras_bucket = bucket_count;
inline constexpr std::size_t digest_count = bucket_count + 1;

/// Scrambles the bits of a number, with the finisher of splitmix64.
[[nodiscard]] inline std::uint64_t mixed(std::uint64_t bits) {
  bits = (bits ^ (bits >> 30U)) * 0xbf58476d1ce4e5b9U;
  bits = (bits ^ (bits >> 27U)) * 0x94d049bb133111ebU;
  return bits ^ (bits >> 31U);
}

class bucket_digests {
 public:
  using numbers = std::array<std::uint64_t, digest_count>;

  /// Call it when a room is added or removed.
  void toggle_room(std::uint64_t hash) { by_bucket_[bucket_of(hash)] ^= hash; }
  void toggle_count(std::uint64_t key, std::uint32_t value) {
    by_bucket_[extras_bucket] ^= mixed(key ^ mixed(value));
  }
  void clear(std::size_t bucket) { by_bucket_[bucket] = 0; }

  [[nodiscard]] const numbers& all() const { return by_bucket_; }
  [[nodiscard]] std::uint64_t root() const {
    std::uint64_t sum = 0;
    for (const std::uint64_t d : by_bucket_) sum = mixed(sum ^ d) + 0x9e3779b97f4a7c15U;
    return sum;
  }
  bool operator==(const bucket_digests&) const = default;

 private:
  numbers by_bucket_{};
};

}  // namespace gossamer::directory
