// Which node looks after a key, and numbers by which a store can refuse an earlier owner.
//
// Pure. All nodes with the same members get the same owner: the one with the highest hash of its
// name and the key (rendezvous hashing, Thaler and Ravishankar 1998). So if a member comes or goes,
// only its own keys change their owner, and a node that returns gets its keys back.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::directory {

/// Returns the owner among these nodes; null if there are none.
[[nodiscard]] const std::string* owner_of(std::string_view key, std::span<const std::string> nodes);

/// Numbers the views that a node has of its members. After a change, a node's number is higher than
/// all numbers that it has heard from others. So whoever notices that an owner has gone has a
/// higher number than that owner.
class view_number {
 public:
  /// Numbers begin with the time, so that they grow over restarts of all nodes.
  explicit view_number(std::uint64_t wall_microseconds) : now_(wall_microseconds) {}

  [[nodiscard]] std::uint64_t now() const { return now_; }
  /// Notes the number of another node. It counts only from this node's next change on: an owner
  /// that was paused, and does not know yet that it was replaced, must keep its old number.
  void heard(std::uint64_t number) { highest_ = std::max(highest_, number); }
  /// Raises the number. Call it when a member has come or gone.
  void changed(std::uint64_t wall_microseconds) {
    now_ = std::max({now_ + 1, highest_ + 1, wall_microseconds});
  }

 private:
  std::uint64_t now_;
  std::uint64_t highest_ = 0;
};

}  // namespace gossamer::directory
