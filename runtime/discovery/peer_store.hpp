// What a node remembers from one boot to the next: its last boot epoch, and the addresses of the
// last members that were alive.
//
//     gossamer peers 1
//     epoch 1797610355123456
//     peer 10.0.0.2:7946
//     peer [fd00:0:0:0:0:0:0:2]:7946
//     end 2
//
// A file `peers` in the folder has it. Each node needs a folder of its own.
//
// Runs on: its lane, except where marked. A thread of its own writes, because a disk may be slow.
// Limits: `seeds_max` peers. Writes at most once in `write_interval`, and only changes.
// Errors: a file that is damaged or cannot be read counts as empty. This, and a file that cannot be
//   written, are warnings in the log; the node works without it.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/membership/address.hpp"

#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::discovery {

struct remembered_peers {
  std::uint64_t epoch = 0;  // 0: none
  std::vector<membership::address> peers;
  friend bool operator==(const remembered_peers&, const remembered_peers&) = default;

  [[nodiscard]] std::string text() const;
  /// Empty if the text is damaged or not complete.
  [[nodiscard]] static std::optional<remembered_peers> parse(std::string_view text);
};

class peer_store final : private timer {
 public:
  static constexpr duration write_interval = seconds(10);

  /// Reads the file. Any thread.
  peer_store(lane& home, const std::string& folder);
  peer_store(const peer_store&) = delete;
  peer_store& operator=(const peer_store&) = delete;
  /// Waits for a write that is under way.
  ~peer_store() override;

  /// Returns the epoch for this boot (see `membership::next_epoch`) when it is on disk. Waits for
  /// the disk, so call it before the node starts. Any thread.
  [[nodiscard]] std::uint64_t begin_epoch(std::uint64_t wall_microseconds);
  /// The peers of the last boot, and then those of `keep`.
  [[nodiscard]] const std::vector<membership::address>& peers() const { return latest_.peers; }
  /// Call it when members come or go, with this node's epoch and the addresses of the others. If
  /// there are no others, the last ones are kept, because the node may need them to return.
  void keep(std::uint64_t epoch, std::vector<membership::address> living);

 private:
  void on_timer(time_point now) override;
  void write(const remembered_peers& content);

  lane& home_;
  std::string path_;
  remembered_peers latest_;
  remembered_peers written_;
  time_point write_at_;  // not earlier
  std::atomic<bool> failing_{false};
  std::future<void> writing_;
};

}  // namespace gossamer::discovery
