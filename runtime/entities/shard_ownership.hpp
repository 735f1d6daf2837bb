// Lets only one node at a time serve each shard of an entity type, and moves shards when nodes come
// and go.
//
// A shard's owner follows from the nodes that have the type and stay (rendezvous hashing). Whenever
// those nodes change, every node claims its shards from all others in a *round*:
//
//     owner ── shard_claim ──> all ── claim_answer: held, busy or neither ──> owner
//     owner ── shard_pull ──> each node with the shard: stops it ── shard_part, pull_end ──> owner
//     owner: serves the shard in a new term ── shards_served ──> all
//
// A node answers `busy` if it knows other nodes than the claimant, or is claiming, pulling or
// stopping that shard itself; the claim is then repeated. So two claims never succeed at once (as
// in Ricart and Agrawala), and state that is on its way is never missed. There is no coordinator.
//
// A term is higher than all terms that any node of the round has heard of, and than the wall clock.
//
// After a partition has healed (`roster::merges`), and when a shard has been on two nodes, another
// node may have changed the store. The shard is then *doubted*: its entities load again, at once
// and in the next term, and none of them moves on with its old state.
//
// A node that has just been met may have served the same shards. So it learns a shard's term, and
// can send calls for it, only when a round has settled that shard, or has found no shard held
// twice.
//
// With `roster::votes`, a node without a lease serves and gives nothing. A shard that no node of
// the roster holds is served only by a majority. If its states were in memory alone, that majority
// also waits while an absent node may return.
//
// A *caller* is a node that only calls the type. It claims no shards, and learns from the answers
// where they are served. It learns a term only from a node that knows the same nodes, and has
// settled the shard with them.
//
// Pure. The driver's functions must not call back into this class.
// Limits: `pulls_max` shards are on their way to this node.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/entities/entity_codec.hpp"
#include "runtime/shards/shard_placement.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace gossamer::entities {

class shard_ownership {
 public:
  static constexpr std::size_t pulls_max = 8;
  static constexpr duration retry_pause = milliseconds(20);
  /// A claim is repeated at this interval to the nodes that have not answered it.
  static constexpr duration claim_interval = seconds(1);

  class driver {
   public:
    /// Sends a message to a node, which may be this node itself.
    virtual void send(const node_id& target, const entity_message& message) = 0;
    /// Ends the shard's entities when their calls are done, and then calls `on_stopped`.
    virtual void stop_shard(shard_index shard) = 0;
    /// Adds entities to a shard, before any later call.
    virtual void import(shard_index shard, bytes entities) = 0;
    /// If the type has a store, makes the shard's entities save what is unsaved and forget their
    /// states, before any later call or stop.
    virtual void reload(shard_index shard) = 0;
    [[nodiscard]] virtual std::uint64_t wall_microseconds() = 0;

   protected:
    ~driver() = default;
  };
  /// `is_durable` is true if a store or copies have the states of a shard whose node is absent.
  explicit shard_ownership(driver& owner, bool is_durable = false)
      : driver_(owner), is_durable_(is_durable) {}

  void set_roster(const cluster::roster& members, time_point now);
  void lost(const node_id& peer_id, time_point now);
  void on(const node_id& sender, const shard_claim& message, time_point now);
  void on(const node_id& sender, const claim_answer& message, time_point now);
  void on(const node_id& sender, const shard_pull& message, time_point now);
  void on(const node_id& sender, const shard_part& message, time_point now);
  void on(const node_id& sender, const pull_end& message, time_point now);
  void on(const node_id& sender, const leave_notice& message, time_point now);
  /// Records a term in which another node serves.
  void note_term(std::uint64_t term) { clock_ = std::max(clock_, term); }
  /// Notes that some node serves the shard, so that its move has ended.
  void note_served(shard_index shard) { shards_[shard].is_in_transit = false; }
  /// The shards whose entities were sent, and may not have arrived.
  [[nodiscard]] std::size_t in_transit_count() const;
  /// Takes the answer to `stop_shard`. `parts` has all entities of the shard.
  void on_stopped(shard_index shard, const std::vector<bytes>& parts, time_point now);
  /// Claims the shard again for a higher term, as when a store has refused a save of this term.
  void renew(shard_index shard, std::uint64_t term, time_point now);

  /// Begins to leave. Call it after the other nodes were told that this node's service is leaving.
  void leave(time_point now);
  /// True after `leave` if no other node stays, or if this node has no shard and gets no more
  /// calls.
  [[nodiscard]] bool has_left() const;
  /// From now on this node claims, pulls and gives no shard. The moves that have begun continue.
  void close(time_point now);
  /// True while a shard is on its way from or to this node.
  [[nodiscard]] bool is_moving() const;

  /// The term in which this node serves the shard, or 0 while it accepts no calls for the shard.
  [[nodiscard]] std::uint64_t term_of(shard_index shard) const { return shards_[shard].term; }
  /// True from `stop_shard` until `on_stopped`.
  [[nodiscard]] bool is_stopping(shard_index shard) const { return shards_[shard].is_stopping; }
  [[nodiscard]] const node_id& owner_of(shard_index shard) const { return shards_[shard].owner; }
  /// True for the nodes that have the entity type, but not for its callers.
  [[nodiscard]] bool is_provider(const node_id& id) const;
  /// False if it is known that no node has the entity type.
  [[nodiscard]] bool may_have_provider() const;
  /// True if the votes keep a shard that no node of the roster holds from being served, and will do
  /// so until hosts return or time passes.
  [[nodiscard]] bool is_barred() const {
    const quorum::standing side = roster_.votes.side;
    return side == quorum::standing::outnumbered || (roster_.votes.is_agreed() && !may_take());
  }
  /// Begins another round. A caller uses it to ask again where the shards are served.
  void claim(time_point now);

  void tick(time_point now);
  [[nodiscard]] time_point wake() const { return claim_at_; }
  /// Checks the invariants, and aborts if one is broken. O(shards).
  void audit() const;
  [[nodiscard]] const cluster::roster& roster() const { return roster_; }

 private:
  struct shard_state {
    node_id owner;
    std::uint64_t term = 0;
    bool is_held = false;     // The shard's entities are on this node.
    bool is_settled = false;  // No other node of the present roster holds the shard.
    bool is_claimed = false;  // The open round claims the shard.
    /// The nodes from which the shard must be pulled. If `is_pulled`, the first has been asked.
    std::vector<node_id> holders;
    bool is_pulled = false;
    bool may_serve = false;  // This node may serve the shard once it has pulled all its parts.
    bool is_stopping = false;
    bool is_doubted = false;
    bool has_lapsed = false;  // This node has held the shard while it had no lease.
    bool is_in_transit = false;
    /// The node to which a stopping shard moves. Empty if that node has gone.
    std::optional<node_id> target;
    [[nodiscard]] bool is_busy() const { return is_claimed || !holders.empty() || is_stopping; }
  };

  [[nodiscard]] bool may_take() const {
    return roster_.votes.may_take() && (is_durable_ || !roster_.votes.may_return);
  }
  /// True if no absent node can be serving a shard of which this node has the given state.
  [[nodiscard]] bool is_sole(const shard_state& state) const {
    if (!state.is_held) return may_take();
    return state.has_lapsed ? roster_.votes.may_take() : roster_.votes.may_keep();
  }
  void change_view(time_point now);
  void start_again(time_point now);
  void forget(const node_id& peer_id);
  void end_round(time_point now);
  void advance(time_point now);
  /// Tells a node the terms of the shards served here. With `includes_target_shards`, a node in
  /// `unchecked_` also learns which of its own shards are served here.
  void announce_served(const node_id& target, bool includes_target_shards = false);
  void send_leave_notices();
  void answer_caller(const node_id& caller, std::uint64_t digest);
  [[nodiscard]] std::vector<node_id> other_providers() const;

  driver& driver_;
  const bool is_durable_;
  cluster::roster roster_;
  shards::shard_placement placement_{1};
  std::array<shard_state, shard_count> shards_;
  std::uint64_t clock_ = 0;
  std::uint64_t round_ = 0;
  std::optional<shard_claim> open_claim_;  // The claim of the open round.
  std::set<node_id> unanswered_;           // The nodes that have not answered the open round.
  std::set<node_id> unchecked_;            // These nodes may hold shards that this node holds too.
  std::map<node_id, std::uint64_t> callers_;  // The digest of each caller's last claim.
  time_point claim_at_ = time_point::max();
  bool is_leaving_ = false;
  bool is_closed_ = false;
  std::map<node_id, bool> leave_notices_;  // For each notified peer, whether it has answered.
};

}  // namespace gossamer::entities
