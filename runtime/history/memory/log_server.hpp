// Answers the requests for the shards that this node serves, and pushes new entries to the lanes
// that watch their rooms.
//
// A reply or a push waits until the replicas have all earlier writes of its shard. So nobody sees
// an entry that a crash could take back. The end of a term discards them and the shard's watchers;
// callers and lanes then repeat their requests.
//
// Pure. Limits: the callers' windows bound what waits. A node that owes credit for
// `pushed_bytes_max` gets no pushes, and later `pushes_skipped`.
#pragma once

#include "runtime/history/memory/memory_logs.hpp"
#include "runtime/shards/shard_calls.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::room_history {

/// Sends a message to a node, which may be this one. It does not call back.
using message_sender = std::function<void(const node_id& target, message outgoing)>;

class log_server {
 public:
  static constexpr std::size_t pushed_bytes_max = std::size_t{8} << 20U;
  /// For so long after a takeover, logs may exceed their size. The publishes that have waited would
  /// otherwise remove entries before the readers' lanes have fetched them.
  static constexpr wall_time catch_up_time = 5 * wall_second;
  static constexpr seconds provisional_time{300};

  log_server(shards::shard_replication& copies, memory_logs& logs, const log_limits& limits,
             message_sender send)
      : copies_(copies), logs_(logs), limits_(limits), send_(std::move(send)) {}

  /// A request of another term gets no reply.
  void on(const node_id& sender, request query);
  void on(const node_id& sender, const unwatch& notice);
  void on(const node_id& sender, const push_credit& credit);
  // See shard_replication::driver.
  void on_confirmed(shard_index shard);
  void on_term(shard_index shard);
  void on_loss(const node_id& peer_id);
  /// Lets the readers of quiet rooms know how long they have missed nothing. They then need no
  /// reset if the shard evicts older logs.
  void send_progress();
  /// Frees some of the watchers that have ended. True if there are more.
  [[nodiscard]] bool sweep();

 private:
  using lanes_by_room = std::unordered_map<std::string, std::uint64_t>;
  struct held_reply {
    node_id caller;
    std::string room;
    operation op = operation::append;
    reply answer;
    bool is_retry = false;  // An earlier attempt of the same call has stored the entry.
  };
  struct shard_state {
    shards::held_replies<held_reply> replies;
    std::map<node_id, lanes_by_room> watchers;
    wall_time began = 0;
    wall_time unreported_time = 0;  // of the newest pushed entry, until `tell_progress`
  };
  struct push_window {
    std::uint64_t size_bytes = 0;
    bool skips = false;
  };

  /// Adds what only the shard knows.
  void complete_head(shard_index shard, log_head& head) const;
  [[nodiscard]] reply append(shard_index shard, request& query);
  [[nodiscard]] reply read(shard_index shard, const request& query);
  [[nodiscard]] reply fetch(shard_index shard, const request& query);
  void push_entry(shard_index shard, const std::string& room, const log_slice& appended);

  shards::shard_replication& copies_;
  memory_logs& logs_;
  const log_limits limits_;
  const message_sender send_;
  std::array<shard_state, shard_count> shards_;
  std::map<node_id, push_window> windows_;
  std::vector<lanes_by_room> ended_;
};

}  // namespace gossamer::room_history
