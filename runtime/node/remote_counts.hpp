// The counts of other nodes that a server reads: sockets of its namespaces, and of watched rooms.
//
// A count exists as long as somebody keeps it. Any thread.
#pragma once

#include "runtime/cluster/adapter.hpp"
#include "runtime/cluster/message.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

namespace gossamer::node {

class remote_counts {
 public:
  using count = cluster::adapter::count;

  /// Returns the counter for `key`, and creates it if necessary. `room` is set if other nodes must
  /// be told to count that room. Returns null if too many rooms are watched.
  [[nodiscard]] count get(std::uint64_t key, std::optional<cluster::room_watched> room = {});
  /// Stores a new value. Does nothing if nobody keeps the counter.
  void set(std::uint64_t key, std::uint64_t value);
  /// Returns the rooms that other nodes must count.
  [[nodiscard]] std::vector<cluster::room_watched> rooms();

 private:
  struct entry {
    std::weak_ptr<std::atomic<std::uint64_t>> value;
    std::optional<cluster::room_watched> room;
  };
  void forget_unread();

  std::mutex mutex_;
  std::unordered_map<std::uint64_t, entry> entries_;
  std::size_t rooms_ = 0;
  std::size_t forget_at_ = 64;  // At this number of entries, the unused ones are removed.
};

}  // namespace gossamer::node
