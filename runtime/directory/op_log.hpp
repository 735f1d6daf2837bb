// Keeps the newest changes of this node's rooms and counts, numbered from 1, so that a peer that is
// behind can still get them. All changes of one boot are its *stream*.
//
// Limits: `window` changes. A peer that lacks older changes needs a *sync* instead, which copies
// the current state.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/directory/op.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <unordered_map>

namespace gossamer::directory {

class op_log {
 public:
  explicit op_log(std::size_t window) : window_(window) {}

  /// Returns the number of the newest change; 0 before the first.
  [[nodiscard]] std::uint64_t head() const { return forgotten_ + ops_.size(); }
  [[nodiscard]] std::size_t size() const { return ops_.size(); }
  /// Returns true if all changes after `seq` are still here.
  [[nodiscard]] bool reaches_back_to(std::uint64_t seq) const {
    return seq >= forgotten_ && seq <= head();
  }
  [[nodiscard]] const op& at(std::uint64_t seq) const { return ops_[seq - forgotten_ - 1].change; }
  /// Returns when the change was published.
  [[nodiscard]] time_point time_of(std::uint64_t seq) const {
    return ops_[seq - forgotten_ - 1].published_at;
  }

  /// Returns the number of the last change that has added this room, or 0 if the log has none.
  [[nodiscard]] std::uint64_t last_join(std::uint64_t room) const {
    const auto found = joins_.find(room);
    return found == joins_.end() ? 0 : found->second;
  }

  /// Returns the number of the last change that has added any room, or that begins the stream.
  [[nodiscard]] std::uint64_t last_join() const { return last_join_; }
  /// Returns what `last_join()` was at the time `until`, or 0 if the log has no change that old.
  [[nodiscard]] std::uint64_t last_join_by(time_point until) const {
    const auto later = std::ranges::upper_bound(ops_, until, {}, &entry::published_at);
    return later == ops_.begin() ? 0 : std::prev(later)->last_join;
  }

  void push(const op& change, time_point now) {
    if (change.kind == op_kind::room_on) joins_[change.key] = last_join_ = head() + 1;
    ops_.push_back({change, now, last_join_});
    if (ops_.size() <= window_) return;
    if (last_join(ops_.front().change.key) == forgotten_ + 1) joins_.erase(ops_.front().change.key);
    ops_.pop_front();
    ++forgotten_;
  }
  /// Begins a new stream. No peer can have its first change, so every peer needs a sync.
  void restart() {
    ops_.clear();
    joins_.clear();
    forgotten_ = last_join_ = 1;
  }

 private:
  struct entry {
    op change;
    time_point published_at;
    std::uint64_t last_join = 0;
  };

  std::size_t window_;
  std::uint64_t forgotten_ = 0;
  std::uint64_t last_join_ = 0;
  std::deque<entry> ops_;
  std::unordered_map<std::uint64_t, std::uint64_t> joins_;
};

}  // namespace gossamer::directory
