// Keeps one node's copy of a list of revocations equal to the copies of all other nodes. A *call*
// is one use of `revoke`, and a *bucket* is a part of the list with its own digest.
//
// A node pushes its own calls to all peers, so that they take effect at once. Anti-entropy repairs
// the rest: the node pulls the buckets that differ from each peer that it meets or has lost
// messages of, and from one peer after the other in between. So an entry spreads from any node that
// has it.
//
// A revocation covers the tokens issued up to its own time. An *early* token, whose `iat` is ahead
// of some node's clock, could escape the revocation. So the node that admits an early token
// remembers it, and extends the next revocation of its user to that `iat`.
//
// When the token life grows (see entry_table.hpp), each node *lengthens* the entries that follow
// it, also those that have ended. All nodes compute the same entries, so only the life must travel.
//
// Pure. Call `tick` after each other call, and at `wake`.
// Limits: `calls_max` calls wait. One push and one pull are under way for each peer, with about
// `batch_entries_max` entries.
#pragma once

#include "runtime/cluster/service.hpp"
#include "runtime/revocation/replica_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::revocation {

class replica {
 public:
  static constexpr std::size_t calls_max = 65'536;
  static constexpr std::size_t batch_entries_max = 1'000;
  /// The timeout for the acks of a call.
  static constexpr seconds call_time_max{5};
  /// A request is repeated after this time, which doubles while the peer is silent.
  static constexpr seconds retry_time{1};
  static constexpr seconds pull_interval{1};
  /// A node that has a list waits this long for a silent peer before `is_current` becomes true.
  static constexpr seconds silence_max{1};
  /// Replaces `silence_max` after this node was suspended. Its links must open again first, and the
  /// peers that answer at once may have been paused with it.
  static constexpr seconds silence_after_pause_max{4};

  struct effects {
    std::vector<std::pair<node_id, message>> messages;
    /// For each call that has ended, in their order: the peers that have not confirmed it.
    std::vector<std::vector<node_id>> ended_calls;
    /// The users with a new revocation.
    std::vector<std::string> revoked;
  };

  /// The number of users whose early tokens are remembered. The oldest is forgotten first.
  static constexpr std::size_t early_tokens_max = 100'000;

  /// `kind` must outlive the replica.
  explicit replica(std::size_t active_max, const list_kind& kind = user_list)
      : kind_(kind), table_(active_max, kind.key_bytes_max) {}

  /// Remembers an accepted token whose `iat` is ahead of the slowest clock of the cluster.
  void note_early_token(std::string_view user, wall_time iat, wall_time wall);

  /// Raises the token life to this length, and tells all peers. Returns false if it was as long.
  bool note_token_life(wall_time life, wall_time wall);

  [[nodiscard]] bool takes_calls() const { return calls_.size() < calls_max; }
  /// Records a revocation as `entry_table::set` does, and pushes it to all peers. Returns false if
  /// the table is full. Call it only if `takes_calls`.
  [[nodiscard]] bool revoke(std::string user, std::optional<wall_time> until, time_point now,
                            wall_time wall, wall_time time_min = 0);
  void set_roster(const cluster::roster& members, time_point now);
  void receive(const node_id& sender, const message& incoming, time_point now, wall_time wall);
  void lost(const node_id& peer_id);
  /// Takes entries of another node or of a file.
  void merge(const std::vector<entry>& entries, wall_time wall) {
    merge(entries, /*are_fresh=*/false, wall);
  }

  /// Notes that a database has the list. This node is then not current before it has got the list
  /// from there or from a peer.
  void expect_stored_list() { expects_stored_list_ = true; }
  void set_has_stored_list() { has_list_ = true; }

  [[nodiscard]] effects tick(time_point now, wall_time wall);
  [[nodiscard]] time_point wake() const { return wake_; }

  [[nodiscard]] const entry_table& table() const { return table_; }
  /// False from the start, and from the end of a partition or a pause, until the node has pulled
  /// what its peers know.
  [[nodiscard]] bool is_current() const { return is_current_; }
  /// True until the node has joined, and while a peer has not answered a whole pull.
  [[nodiscard]] bool is_pulling() const;
  /// True if a peer that stays has all entries, or if the list is empty.
  [[nodiscard]] bool is_handed_over() const;
  /// True if the list `is_handed_over`, or if no peer stays.
  [[nodiscard]] bool may_leave() const;

 private:
  struct call {
    std::uint64_t number;
    entry change;
    time_point until;
  };
  struct retry_timer {
    time_point due{};
    duration pause = retry_time;
    /// Returns true if a request should be sent now, and then plans the next attempt.
    [[nodiscard]] bool fires(time_point now);
  };
  struct peer {
    std::uint64_t acked = 0;  // The number of the last call that the peer has confirmed.
    retry_timer next_push{};
    std::uint64_t pull_number = 0;
    std::uint8_t next_bucket = 0;
    std::size_t buckets_left = 0;
    retry_timer next_pull{};
    time_point heard_at{};
    bool has_copy = false;  // The peer has pulled all buckets since this node began to leave.
    bool is_leaving = false;
  };

  struct early_token {
    wall_time iat = 0;
    wall_time accepted_at = 0;
  };

  /// Extends a revocation to its user's early token. Returns false if the entry needs no change. An
  /// entry that `is_fresh` comes straight from its call, so it follows all accepted tokens,
  /// whatever its time says.
  bool extend(entry& revoked, bool is_fresh, wall_time wall);
  void merge(const std::vector<entry>& entries, bool are_fresh, wall_time wall);
  /// Lengthens an entry that follows a shorter token life. Returns false if it needs no change.
  bool lengthen(entry& revoked) const;
  /// Takes an entry of the token life. Returns false if this node knew as long a life.
  bool merge_token_life(const entry& life, wall_time wall);
  void send_to_all(const push& request);
  void begin_pull(peer& peer_state);
  [[nodiscard]] pull_answer answer(const pull& request) const;
  void send_requests(const node_id& id, peer& peer_state, time_point now);
  void end_calls(time_point now);
  [[nodiscard]] bool lacks_stored_list() const { return expects_stored_list_ && !has_list_; }
  void check_current(time_point now);

  const list_kind& kind_;
  entry_table table_;
  std::map<std::string, early_token, std::less<>> early_tokens_;
  std::deque<decltype(early_tokens_)::iterator> early_order_;
  cluster::roster roster_;
  std::map<node_id, peer> peers_;  // The members that have this service, or may have it.
  std::deque<call> calls_;
  std::uint64_t last_call_ = 0;
  std::uint64_t last_pull_ = 0;
  node_id last_pulled_;
  time_point next_pull_{};
  bool has_list_ = false;
  bool expects_stored_list_ = false;
  bool is_current_ = false;
  bool was_paused_ = false;  // This node has stood still since it was last current.
  effects effects_;
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::revocation
