// Keeps each shard of a service on several nodes, so that confirmed writes survive a crash. A
// shard's *owner* serves it for a period called a *term*, and its *replicas* keep copies. A
// *provider* is a node that has the service, and the *roster* lists the other nodes.
//
//     owner ── survey ──> all ── report: the versions of their copies ──> owner
//     owner ── pull ──> one node with each version that it lacks ── pulled ──> owner: merges
//     owner ── update ──> each replica, until it equals the owner's copy ── confirmation ──> owner
//     owner: serves in a new term ── announcement ──> all; ── update ──> others drop their copies
//
// A node reports only to an owner with the same roster, and then refuses the updates of all other
// nodes. So an earlier owner gets no further write confirmed, and the new one finds all that were.
// Each change of the roster causes a survey. A shard whose owner and replicas stay is served
// meanwhile, and is taken over again only if a report shows a copy of another term. Announcements
// wait for the survey, so that a node which returns from a partition does not write to an outdated
// copy.
//
// A service may need a quorum (`roster::has_quorum`). Without the quorum, this node confirms no
// write, and takes over shards only while a node leaves. A shard without a reachable copy waits for
// the *held* members, which are down or cut off but may return.
//
// With `roster::votes`, a term begins only on a side that agrees. A copy is *doubted* once its
// author or its heirs may have gone on without it. A shard that has only such copies, or none, is
// taken over only by a majority that expects no node to return.
//
// Pure. Limits: this node takes over `takeovers_max` shards at a time, each page by page. The
// driver bounds its unconfirmed writes.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/time.hpp"
#include "runtime/shards/messages.hpp"
#include "runtime/shards/shard_placement.hpp"
#include "runtime/shards/start_wait.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace gossamer::shards {

/// The content of this node's copies.
class shard_store {
 public:
  /// Encodes the part of this node's copy that begins at `cursor`, which is empty for the first
  /// part.
  [[nodiscard]] virtual shard_page page(shard_index shard, const std::string& cursor) = 0;
  /// Combines a page of another copy with this node's copy. The two copies may have diverged.
  virtual void merge(shard_index shard, const bytes& page) = 0;
  /// Begins a term on the merged copy, and returns the first write of the term. With `is_lost`, the
  /// shard has been served before, but no whole copy was found.
  [[nodiscard]] virtual bytes open(shard_index shard, bool is_lost) = 0;
  /// Applies a page or a write of the owner to this replica. The owner's data overwrites any local
  /// version of the same rooms or records.
  virtual void apply(shard_index shard, const bytes& data) = 0;
  virtual void drop(shard_index shard) = 0;
  /// Returns the number of rooms or records with content in this node's copy.
  [[nodiscard]] virtual std::size_t item_count(shard_index shard) const = 0;

 protected:
  ~shard_store() = default;
};

class shard_replication {
 public:
  static constexpr std::size_t takeovers_max = 8;
  static constexpr duration survey_interval = seconds(1);
  /// When a partition ends, nodes believe for a moment the other side's reports that their own
  /// neighbours are down. So after a node has returned, takeovers wait this long for the nodes that
  /// are still absent.
  static constexpr duration reunion_time = seconds(5);

  /// The driver's functions may call back only the constant functions of `shard_replication`.
  class driver {
   public:
    /// Sends a message to another node, never to this node itself.
    virtual void send(const node_id& target, const message& outgoing) = 0;
    /// Reports that a replica has confirmed further writes; see `confirmed`.
    virtual void on_confirmed(shard_index shard) = 0;
    /// Reports that this node has begun or ended a term. Unconfirmed writes may or may not survive.
    virtual void on_term(shard_index shard) = 0;
    /// `route_of` has changed. Requests on the earlier route may get no answer.
    virtual void on_route(shard_index shard) = 0;
    /// Reports that messages to or from the peer may be lost, or that it is no provider any more.
    virtual void on_loss(const node_id& peer_id) = 0;
    /// True if the shard should be taken over before those for which nobody waits.
    [[nodiscard]] virtual bool is_awaited(shard_index /*shard*/) const { return false; }

   protected:
    ~driver() = default;
  };
  /// Where a shard is served. The term is 0 while that is unknown.
  struct route {
    node_id owner;
    std::uint64_t term = 0;
    bool operator==(const route&) const = default;
  };

  shard_replication(driver& owner, shard_store& store, random_source& random, std::size_t copies,
                    bool needs_quorum = false)
      : driver_(owner),
        store_(store),
        random_(random),
        copies_(copies),
        needs_quorum_(needs_quorum),
        placement_(copies) {}

  void set_roster(const cluster::roster& members);
  void lost(const node_id& peer_id);
  /// Ends all terms, so that reads and writes wait for a survey. Call it when another node may have
  /// taken over.
  void doubt_terms();
  /// `sender` must be a provider.
  void receive(const node_id& sender, const message& incoming);
  /// Sends surveys and begins takeovers. Call it soon after each other function, and at `wake`.
  void tick(time_point now);
  [[nodiscard]] time_point wake() const {
    return std::min({survey_at_, reunion_ends_at_, start_.wake()});
  }

  /// Returns the term in which this node serves the shard, or 0. `write`, `written` and `confirmed`
  /// need such a term.
  [[nodiscard]] std::uint64_t term_of(shard_index shard) const {
    return shards_[shard].stage == phase::serving ? shards_[shard].term : 0;
  }
  /// Sends the replicas a change that the driver has made to this node's copy.
  void write(shard_index shard, const bytes& data);
  /// Returns the number of writes in this term.
  [[nodiscard]] std::uint64_t written(shard_index shard) const {
    return shards_[shard].own_copy.writes;
  }
  /// Returns the number of writes in this term that all replicas have.
  [[nodiscard]] std::uint64_t confirmed(shard_index shard) const;
  [[nodiscard]] const route& route_of(shard_index shard) const { return shards_[shard].served_at; }

  /// The shards whose calls should fail, because they lack the quorum or wait for a held member.
  [[nodiscard]] std::bitset<shard_count> blocked() const {
    const bool is_refused = lacks_quorum() || roster_.votes.side == quorum::standing::outnumbered;
    return is_refused && roster_.has_joined ? ~std::bitset<shard_count>() : blocked_;
  }

  /// Returns a counter that grows while copies move between nodes.
  [[nodiscard]] std::uint64_t progress_count() const { return progress_count_; }
  void note_progress() { ++progress_count_; }
  [[nodiscard]] const start_wait& start() const { return start_; }

  /// Begins to give this node's shards away. Call it after the other nodes were told that this
  /// node's service is leaving.
  void leave();
  /// True if no other node stays, or if no copy of this node is needed any more.
  [[nodiscard]] bool has_left() const;
  /// Counts the items that would be lost with this node, because no node that stays is known to
  /// have them.
  [[nodiscard]] std::size_t last_item_count() const;

  [[nodiscard]] const cluster::roster& roster() const { return roster_; }
  /// True for other nodes that have the service.
  [[nodiscard]] bool is_provider(const node_id& id) const { return providers_.contains(id); }
  [[nodiscard]] std::size_t served_count() const;
  /// Counts the shards that this node is taking over, or serves with too few replicas since a node
  /// failed.
  [[nodiscard]] std::size_t underreplicated_count() const;
  /// How often this node has found no copy of a shard that had been served.
  [[nodiscard]] std::uint64_t emptied_count() const { return emptied_count_; }
  /// How often all nodes that last held a shard have gone from the roster without leaving.
  [[nodiscard]] std::uint64_t unreachable_count() const { return unreachable_count_; }
  /// The served shards whose copies are all on one of several hosts.
  [[nodiscard]] std::size_t confined_count() const;
  /// Checks the invariants, and aborts if one is broken. O(shards).
  void audit() const;

 private:
  enum class phase : std::uint8_t { foreign, waiting, pulling, copying, serving };
  struct shard_state {
    copy_version own_copy;
    node_id writer;  // The only node that may change this copy.
    node_id author;  // The node that has last changed this copy.
    bool is_doubted = false;
    std::vector<node_id> heirs;  // The holders of a next term that leaves this copy out.
    route served_at;
    bool was_served = false;
    bool has_lone_writes = false;   // This node has answered writes before it met another node.
    std::vector<node_id> partners;  // The owner and replicas at this copy's last write.
    std::vector<node_id> holders;   // The owner and replicas when the shard was last announced.
    phase stage = phase::foreign;
    // Only the shard's owner uses the members below.
    std::uint64_t term = 0;
    std::vector<node_id> replicas;
    std::map<node_id, copy_version> copies;  // The versions of the other nodes' copies.
    bool has_sure_replica = false;           // One of those copies is not doubted.
    std::vector<node_id> sources;            // The nodes left to pull from; the last is current.
    copy_version merged;  // The version that this node's copy has after the pulls.
    bytes opening;
    std::string cursor;
    bool has_sent_pages = false;
    bool is_lost = false;
  };

  void change_view(const std::set<node_id>& after_loss);
  void follow_votes(const quorum::verdict& old_votes);
  void forget(const node_id& peer_id);
  void count_unreachable();
  void end_term(shard_index shard);
  void set_route(shard_index shard, const route& new_route);
  void start_survey(survey_cause cause, const std::set<node_id>& after_loss = {});
  void send_survey(const node_id& peer_id, survey_cause cause);
  /// True if all nodes that may have copies have reported them.
  [[nodiscard]] bool knows_all_copies() const;
  void announce(const std::set<node_id>& targets, std::span<const shard_index> shards);
  void take_over_waiting();
  void take_over(shard_index shard);
  void pull_next(shard_index shard);
  void copy_next(shard_index shard);
  void serve(shard_index shard);
  /// True if this node has chosen a term for a shard in this phase, and that term has not ended.
  [[nodiscard]] static bool has_term(phase stage);
  [[nodiscard]] std::uint64_t new_term() { return random_.next() | 1U; }
  [[nodiscard]] std::uint64_t new_term(std::uint64_t generation);
  /// Returns a unique term for a copy in the middle of a transfer. `is_whole` gives the same result
  /// for it as for `old_term`.
  [[nodiscard]] std::uint64_t transfer_term(std::uint64_t old_term);
  [[nodiscard]] bool lacks_quorum() const { return needs_quorum_ && !roster_.has_quorum; }
  [[nodiscard]] std::size_t missing_count() const;

  void on(const node_id& sender, const survey& incoming);
  void on(const node_id& sender, const report& incoming);
  void on(const node_id& sender, const pull& incoming);
  void on(const node_id& sender, const pulled& incoming);
  void on(const node_id& sender, const update& incoming);
  void on(const node_id& sender, const confirmation& incoming);
  void on(const node_id& sender, const announcement& incoming);

  driver& driver_;
  shard_store& store_;
  random_source& random_;
  const std::size_t copies_;
  const bool needs_quorum_;
  shard_placement placement_;
  cluster::roster roster_;
  std::set<node_id> providers_;
  /// The providers that have gone without leaving, and were not replaced.
  std::size_t failed_count_ = 0;
  std::array<shard_state, shard_count> shards_;
  std::map<node_id, std::uint64_t> unanswered_;  // The number of each peer's unanswered survey.
  std::uint64_t last_survey_ = 0;
  time_point survey_at_ = time_point::max();
  bool needs_survey_ = false;
  /// A node that has joined has the same roster, so this node need not wait until it has joined
  /// too.
  bool is_roster_confirmed_ = false;
  std::vector<shard_index> waiting_;
  std::bitset<shard_count> blocked_;  // The shards whose takeover waits for the next survey.
  std::uint64_t progress_count_ = 0;
  start_wait start_;
  std::size_t takeover_count_ = 0;
  std::uint64_t emptied_count_ = 0;
  std::uint64_t unreachable_count_ = 0;
  std::vector<shard_index> unannounced_;
  /// The peers that have sent a survey, and still need an announcement of all shards.
  std::set<node_id> uninformed_;
  bool has_node_returned_ = false;
  time_point reunion_ends_at_ = time_point::max();
  bool is_leaving_ = false;
};

}  // namespace gossamer::shards
