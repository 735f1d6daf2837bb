// One change that a node publishes about its rooms and counts. It holds the new state of one key,
// not a difference.
#pragma once

#include <cstdint>

namespace gossamer::directory {

enum class op_kind : std::uint8_t {
  room_on = 1,   // The node has members in the room.
  room_off = 2,  // The node no longer has members in the room.
  count = 3,     // The count for this key is now `value`.
};

struct op {
  std::uint64_t key = 0;
  std::uint32_t value = 0;
  op_kind kind = op_kind::room_on;
  bool operator==(const op&) const = default;
};

}  // namespace gossamer::directory
