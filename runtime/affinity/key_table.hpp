// Decides which node holds each key, such as the name of a game whose state is in the variables of
// one process. Every node knows all keys, so finding a holder takes no message.
//
//     claim ──> all peers ── grant ──> the claimant holds the key ── hold ──> all peers
//
// A node grants one claim for a key at a time, and none while it knows a holder. A claimant
// withdraws when it learns of an older claim. It needs the votes of all peers, but does without
// those of silent peers if it has a majority. So a frozen node delays only its own keys. The
// votes must also come from more than half of the voting hosts (runtime/quorum/verdict.hpp).
//
// The claim for a key that the application has made is marked as used. It outranks an unused key,
// whose holder releases that key when it sees the claim. A node of release 0.8 sends a claim and a
// hold together for a made key, and gets its vote like any other claimant.
//
// The keys of a node that has gone are *orphans* for `orphan_time`, because its application may
// bring them back under a new node. They stay for as long as the verdict forbids a takeover.
// A node that loses its lease turns its holds into *lapsed* claims. With its next lease it wins
// them again, unless another node has taken them.
//
// A key can still get two holders while the hosts do not vote, or if an application brings it back
// late. When these meet, a used key wins over an unused key, and then the older hold wins. News can
// be stale, so a node gives a used key up only when the winner has confirmed that it still holds
// it.
//
// Pure. The functions of `listener` must not call the table. Call `flush` after other calls, and
// again at the time that it returns.
// Limits: key_quota.hpp limits the keys. `lookups_max` lookups wait, each for `lookup_timeout`,
// or for `make_timeout` if the key is made.
#pragma once

#include "runtime/affinity/key_messages.hpp"
#include "runtime/affinity/key_quota.hpp"
#include "runtime/affinity/key_spread.hpp"
#include "runtime/cluster/service.hpp"

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace gossamer::affinity {

struct key_lookup {
  std::uint64_t number = 0;
  lookup_mode mode{};
  std::uint64_t account = 0;
};

class key_table {
 public:
  static constexpr std::size_t lookups_max = 32'768;
  static constexpr seconds lookup_timeout{15};
  /// The application's thread waits for the vote on a made key.
  static constexpr milliseconds make_timeout{500};
  static constexpr milliseconds orphan_time{900};
  /// Orphans stay this long while some node is starting, because that node may bring them back.
  static constexpr seconds orphan_time_max{10};
  /// A peer is silent if it has not answered a claim for this time.
  static constexpr milliseconds vote_timeout{400};
  /// The same for a peer whose keys are not known yet.
  static constexpr seconds first_vote_timeout{2};

  class listener {
   public:
    virtual void send(const node_id& target, const key_update& update) = 0;
    /// Answers a lookup. If this node has taken the key for it, `on_taken` comes first.
    virtual void on_located(std::uint64_t number, lookup_result result, const node_id& node) = 0;
    virtual void on_taken(const std::string& key, const tenure& terms) = 0;
    /// Reports that `holder` has a key of this node, after a conflict or a handover.
    virtual void on_displaced(const std::string& key, const node_id& holder, bool is_conflict) = 0;
    /// Reports that a key must not be served until `on_taken` or `on_displaced` has come for it.
    virtual void on_lapsed(const std::string& key) = 0;
    /// Reports that so many used keys are free, because their holder has not returned in time.
    virtual void on_abandoned(std::size_t key_count) = 0;
    /// Returns the wall clock's time in microseconds since 1970.
    [[nodiscard]] virtual std::uint64_t wall_time_us() const = 0;

   protected:
    ~listener() = default;
  };

  explicit key_table(listener& owner) : listener_(owner) {}

  void set_roster(const cluster::roster& members, time_point now);
  void receive(const node_id& sender, const key_update& update, time_point now);
  /// Reports that messages to or from a peer are lost.
  void lost(const node_id& peer_id);

  void set_limit(std::size_t keys_max) { quota_.set_limit(keys_max); }
  /// A claim wins only if this many members, including this node, are not silent. The roster's
  /// quorum lasts for some seconds into a partition, which is longer than `orphan_time`.
  void set_members_min(std::size_t count) { members_min_ = count; }
  /// If the application can load a key's state, orphans need not wait for their holder's return.
  void set_has_store(bool has_store) { has_store_ = has_store; }
  void set_phase(node_phase phase);
  void locate(const std::string& key, const key_lookup& lookup, time_point now);
  /// Holds a key without a vote: after a restart or a handover, or to mark the key as used. A
  /// mark that has crossed `on_displaced` on its way is ignored. A key that has lapsed, here or at
  /// its former node, is only claimed.
  void hold(const std::string& key, const tenure& terms, time_point now, bool is_lapsed = false);
  /// Gives a key up. Does nothing unless this node holds the key, or has it lapsed.
  void release(const std::string& key, time_point now);
  void release_all(time_point now);

  /// Handles timeouts, and sends the changes that are due. Returns the time of the next call.
  [[nodiscard]] time_point flush(time_point now);

  /// Returns nothing for a key that is free, only claimed, or an orphan.
  [[nodiscard]] std::optional<node_id> holder_of(const std::string& key) const;
  [[nodiscard]] std::size_t held_count() const { return held_count_; }
  [[nodiscard]] node_phase phase_of(const node_id& peer_id) const;

 private:
  /// Timeouts are checked at this interval. The news of an uncontested key waits as long, so that
  /// it shares a message with other changes.
  static constexpr milliseconds tick{10};
  /// If a check is this late, this node was paused, and the votes that it lacks may wait unread.
  static constexpr milliseconds pause_min = vote_timeout / 2;
  static constexpr milliseconds retry_time_max{1280};
  static constexpr std::size_t displaced_max = 4096;

  /// One node's claim or hold. A key has several records only during a race or a conflict.
  struct record {
    node_id node;
    tenure terms;
    bool is_held = false;
    bool is_granted = false;  // True if this node has voted for the claim.
    /// The `since_us` of this node's own tenure, once it has challenged this hold.
    std::optional<std::uint64_t> challenged_us{};
    bool is_confirmed = false;
    bool is_lapsed = false;  // True for this node's claim to a key that it has held.
    [[nodiscard]] bool is_owned() const { return is_held || is_lapsed; }
  };
  struct peer {
    bool has_service = false;  // False until the peer has listed its services.
    bool is_synced = false;    // True once the peer's snapshot has arrived.
    bool is_silent = false;
    bool is_senior = false;  // True if the peer was there before this node had joined.
    node_phase phase = node_phase::starting;
    time_point asked_at{};  // The time for a vote begins no earlier than this.
    std::string host{};
    key_update unsent{};
    time_point send_at = time_point::max();
  };
  struct departure {
    time_point time;
    bool was_silent = false;
    bool is_overdue = false;  // True if the verdict has kept the orphans beyond `orphan_time`.
  };
  /// A key that has lapsed or for which lookups wait, with the state of this node's claim.
  struct pending_key {
    /// Each lookup has its deadline. Those of the mode `make` come first.
    std::list<std::pair<key_lookup, time_point>> lookups;
    time_point claimed_at{};
    /// The least time from one claim to the next. It doubles, because claims that are withdrawn but
    /// still on their way would otherwise make the rivals withdraw and claim without end.
    milliseconds retry_time{};
    std::map<node_id, bool> votes;  // True for a grant, and false for a deferred vote.
    [[nodiscard]] bool is_made() const {
      return !lookups.empty() && lookups.front().first.mode == lookup_mode::make;
    }
  };

  [[nodiscard]] static bool outranks(const record& a, const record& b);
  [[nodiscard]] record* find(const std::string& key, const node_id& node);
  [[nodiscard]] const record* best_holder(const std::string& key) const;
  [[nodiscard]] std::vector<std::string> keys_of(const node_id& node) const;
  void put(const std::string& key, const record& new_record);
  void erase(const std::string& key, const node_id& node);
  void take(const std::string& key, tenure terms, time_point now);
  void give_up(const std::string& key);
  void lapse(const std::string& key, tenure terms, time_point now);
  [[nodiscard]] tenure new_tenure(std::uint64_t account, bool is_used);

  void announce(const key_change& change, time_point send_at = time_point::min());
  void reply(const node_id& target, key_change change);
  void queue_snapshot(peer& target, bool wants_snapshot);
  void follow_votes(const quorum::verdict& votes, time_point now);
  [[nodiscard]] bool keeps_orphans() const {
    return !votes_.may_take() || (votes_.may_return && !has_store_);
  }
  void rename_self(const node_id& new_id);
  void apply(const node_id& sender, const key_change& change, bool is_snapshot, time_point now);

  /// Draws all conclusions from the present records of a key.
  void settle(const std::string& key, time_point now);
  /// Returns the answer for a key that this node cannot get for now, and that has no holder.
  [[nodiscard]] std::optional<lookup_result> refusal_of(const std::string& key,
                                                        time_point now) const;
  void yield_to_rival(const std::string& key);
  /// Asks the rival, once, whether it still holds the key. Returns true if it has said so.
  [[nodiscard]] bool challenge(const std::string& key, const tenure& own_terms, record& rival);
  /// Returns true if the record keeps this node from voting for another claim.
  [[nodiscard]] bool is_obstacle(const record& entry) const;
  void grant_next(const std::string& key);
  [[nodiscard]] bool is_majority_without(std::size_t peer_count) const;
  /// Returns true if this node and the peers for whose id `agrees` is true speak for enough hosts.
  [[nodiscard]] bool has_most_hosts(const std::function<bool(const node_id&)>& agrees) const;
  /// Marks a peer as silent if its answer to this claim is overdue, and says whether it is silent.
  [[nodiscard]] bool is_silent(const node_id& peer_id, peer& peer_state, time_point claimed_at);
  /// Claims a free key for the first waiting lookup that may have it, and answers those before it.
  void begin_claim(const std::string& key, pending_key& pending, time_point now);
  /// A made key also counts as free while other nodes have it unused.
  [[nodiscard]] bool is_free(const std::string& key, bool is_made) const;
  [[nodiscard]] std::optional<node_id> choose_taker(const std::string& key, lookup_mode mode);
  [[nodiscard]] bool has_won(const std::string& key, const pending_key& pending);
  void answer_first(pending_key& pending, lookup_result result, const node_id& node = {});
  void expire_orphans(time_point now);
  void expire_lookups(time_point now);

  listener& listener_;
  node_id self_;
  bool has_joined_ = false;
  bool has_quorum_ = true;
  bool has_store_ = false;
  bool lacks_lease_ = false;       // It stays false while a new node searches for its first lease.
  bool has_refused_make_ = false;  // True if a made key has waited in vain under this roster.
  std::string host_;
  quorum::verdict votes_{/*has_votes=*/true, quorum::standing::searching};
  std::size_t members_min_ = 1;
  std::size_t member_count_ = 1;  // It includes this node, and the members without a table.
  node_phase phase_ = node_phase::starting;
  std::map<node_id, peer> peers_;
  /// The nodes that have gone, and may have orphans. Those that peers report have the empty id.
  std::map<node_id, departure> departures_;
  std::unordered_map<std::string, std::vector<record>> records_;
  std::map<std::string, pending_key> pending_;
  /// The `since_us`, generation and key of the latest tenures that this node has lost while unused.
  std::set<std::tuple<std::uint64_t, std::uint32_t, std::string>> displaced_;
  std::size_t lookup_count_ = 0;
  std::size_t held_count_ = 0;
  std::uint64_t latest_us_ = 0;  // The highest `since_us` that this node has seen.
  time_point checked_at_{};
  time_point check_at_{};
  key_quota quota_;
  key_spread spread_;
};

}  // namespace gossamer::affinity
