// Moves sessions that are kept for recovery from one node, the source, to another, the target:
// because the client has come there, or because the source leaves.
//
//     target ── find_session ──> all            only if the client has come
//     source ── session_offer ──> target         both record the sessions' events from here on
//     target ── barrier_request ──> each origin of broadcasts; offer_accepted ──> source
//     each origin ── barrier ──> source and target, at one point among its broadcasts
//     source ── transfer_committed ──> target    the events before each origin's barrier
//     target: appends its own events after each origin's barrier ── transfer_done ──> source
//
// An *origin* is any node that broadcasts, and its *barrier* is a marker among its broadcasts, as
// in Chandy and Lamport's snapshots. An origin knows the target's rooms before its barrier, and the
// source's rooms until then. So each event counts at exactly one of the two nodes.
//
// Neither node waits long for the barrier of a third member. That member's events are then divided
// by their *serials*, their sequence numbers; see cursor_table.hpp.
//
// The source has the sessions until it commits. It cancels if the members change before that, and
// the transfer is tried again. After the commit, a failure of the target ends the sessions. So a
// session is never on two nodes.
//
// A *cursor* is the serial at which events are divided without a barrier.
//
// Pure. Each lane has its own object. The functions of `driver` must not call back into it.
// Limits: `fetches_max` clients wait; a leaving lane has `batches_max` batches, or about
// `given_sessions_max` sessions, under way.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/recovery/cursor_table.hpp"
#include "runtime/recovery/session_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::session_recovery {

/// The driver gives each event a *stamp*, a number that never falls. This map has, for each origin,
/// the stamp of its first event after its barrier.
using barrier_stamps = std::map<node_id, std::uint64_t>;

enum class fetch_result : std::uint8_t {
  arrived,
  try_later,  // The session may be moving between nodes.
  absent,
  unanswered,  // Some node has not answered, and no other node has a sign of the session.
};

class session_handover {
 public:
  /// The number of low bits that name the lane, in the number of each search and transfer.
  static constexpr unsigned lane_bits = 6;
  static constexpr std::size_t fetches_max = 4096;
  static constexpr std::size_t batch_sessions_max = 250;
  static constexpr std::size_t batches_max = 64;
  static constexpr std::size_t given_sessions_max = 8 * batch_sessions_max;
  static constexpr duration retry_pause = milliseconds(20);

  /// Returns true for a search that a fault has delayed until its sender has long given up. Drop
  /// such a search, or it would move a session that nobody waits for. The message's times must have
  /// been converted to this node's clock.
  [[nodiscard]] static bool is_stale(const find_session& message, time_point now) {
    return message.sent_at != time_point{} && now - message.sent_at > 2 * timeouts::node_answer();
  }

  /// Provides the lane's sessions, and sends messages to other nodes.
  class driver {
   public:
    /// Reserves the session against all other claims and describes it, or returns why it cannot.
    [[nodiscard]] virtual std::variant<offered_session, fetch_result> reserve(
        const session_claim& claim) = 0;
    /// Reserves and describes at most `count` sessions that nobody has claimed. The batch is empty
    /// if no such session is left. A driver may also pause with an empty batch; it then calls
    /// `tick` before it trusts `has_left`.
    [[nodiscard]] virtual session_batch reserve_batch(std::size_t count) = 0;
    /// Ends the reservation. With `for_good` no node takes the sessions, and they end.
    virtual void release(const session_batch& batch, bool for_good) = 0;
    /// Removes the sessions from the source, and returns them without the events after the
    /// barriers. Returns no value, and removes nothing, if they cannot move yet.
    [[nodiscard]] virtual std::optional<session_states> take(const session_batch& batch,
                                                             const barrier_stamps& stamps,
                                                             const node_id& target) = 0;

    /// Begins to record events for the sessions, and tells the other nodes their rooms. Returns
    /// `arrived` on success.
    [[nodiscard]] virtual fetch_result prepare(const session_batch& batch, bool is_asked_for) = 0;
    /// Drops the events that were recorded before the barriers, and puts `states` in front of the
    /// rest. The sessions get cursors for the origins without a barrier.
    virtual void install(const session_batch& batch, session_states states,
                         const barrier_stamps& stamps, const transfer_cuts& cuts) = 0;
    /// Undoes `prepare`, because the transfer was cancelled.
    virtual void discard(const session_batch& batch) = 0;
    /// Returns true if a client of this lane still waits for the session, even between two fetches.
    [[nodiscard]] virtual bool is_awaited(const session_id& pid) const = 0;
    /// Reports the result of one `fetch`.
    virtual void fetched(std::uint64_t waiter, fetch_result outcome) = 0;

    virtual void send(const node_id& target, const session_message& message) = 0;
    virtual void request_barrier(const node_id& origin,
                                 const cluster::barrier_request& request) = 0;
    /// Sends `target` a barrier with `peer_number`, among this node's own broadcasts. Later calls
    /// `barrier` with `own_number`, when the lane has recorded all events before that point.
    virtual void send_barrier(const node_id& target, const std::string& nsp,
                              std::uint64_t peer_number, std::uint64_t own_number) = 0;

   protected:
    ~driver() = default;
  };

  /// `first_number` must be random, so that a node which hears a barrier for another node does not
  /// mistake it for one of its own transfers.
  session_handover(driver& owner, lane_index lane, std::uint64_t first_number);

  /// Sets the members. Each peer counts as an origin, even if it cannot take sessions itself.
  void set_roster(const cluster::roster& members, time_point now);
  /// Names an origin whose events have no serials, such as Redis. Each transfer needs its barrier.
  void require_barriers_of(const node_id& origin) { uncounted_origin_ = origin; }
  /// Reports that messages to or from the peer were lost, which cancels the open transfers with it.
  void lost(const node_id& peer_id, time_point now);
  void receive(const node_id& sender, session_message message, time_point now);
  /// Reports that the lane has recorded all events that `origin` sent before its barrier. Their
  /// stamps are below `stamp`. `serials` has the origin's serial at that point. For this node's own
  /// barrier, it has the serials of all origins.
  void barrier(const node_id& origin, std::uint64_t number, std::uint64_t stamp, time_point now,
               const origin_serials& serials = {});

  /// Looks for the session on the other nodes. The result goes to `driver::fetched` with `waiter`,
  /// perhaps at once.
  void fetch(const session_claim& claim, std::uint64_t waiter, time_point now);
  /// Takes no sessions of leaving nodes any more.
  void stop_taking() { takes_sessions_ = false; }
  /// Gives all sessions to nodes that stay, until `has_left`.
  void leave(time_point now);
  /// Returns true when no session is left that another node would take.
  [[nodiscard]] bool has_left() const { return is_leaving_ && is_exhausted_ && is_idle(); }
  [[nodiscard]] bool is_idle() const {
    return fetches_.empty() && outgoing_.empty() && incoming_.empty();
  }

  void tick(time_point now);
  /// Returns the time at which to call `tick`.
  [[nodiscard]] time_point wake() const;

  /// Checks the invariants of the whole state, and aborts if one is broken. Tests call it.
  void audit() const;

 private:
  /// The search for the session of one waiting client.
  struct pending_fetch {
    std::uint64_t waiter = 0;
    std::set<node_id> unanswered;
    fetch_result result = fetch_result::absent;  // The result if no node offers the session.
    time_point until;
    /// The claim for the remaining nodes, while only the node that made the session's id is asked.
    std::optional<session_claim> for_others{};
    time_point ask_others_at = time_point::max();
  };
  /// The move of one batch of sessions, at its source or at its target.
  struct transfer {
    node_id peer;
    session_batch batch;
    time_point until;
    bool is_asked_for = false;
    std::optional<std::uint64_t> peer_number{};
    std::vector<node_id> origins{};  // Empty until the target has named the origins.
    barrier_stamps stamps{};
    bool is_committed = false;
    std::uint64_t waiter = 0;  // At the target: the `waiter` of the fetch, if `is_asked_for`.
    session_states states{};   // At the target: the sessions from the commit.
    origin_serials serials{};
    std::vector<origin_cut> cuts{};  // At the target: the source's cuts from the commit.
    time_point accepted_at{};
    time_point probe_at = time_point::max();
  };
  using transfers = std::map<std::uint64_t, transfer>;

  void on(const node_id& sender, const find_session& message, time_point now);
  void on(const node_id& sender, const no_session& message, time_point now);
  void on(const node_id& sender, session_offer& message, time_point now);
  void on(const node_id& sender, offer_accepted& message, time_point now);
  void on(const node_id& sender, const transfer_cancelled& message, time_point now);
  void on(const node_id& sender, transfer_committed& message, time_point now);
  void on(const node_id& sender, const transfer_done& message, time_point now);
  void on(const node_id& sender, const barriers_seen& message, time_point now);
  /// Does nothing, because the driver keeps these events for all lanes.
  void on(const node_id&, const session_events&, time_point) {}

  [[nodiscard]] std::uint64_t next_number();
  [[nodiscard]] std::vector<node_id> origins() const;
  [[nodiscard]] static transfers::iterator find(transfers& table, std::uint64_t number,
                                                const node_id& peer);
  /// Sends the search to the nodes that have not been asked yet, unless that has happened already.
  void ask_others(std::uint64_t number, pending_fetch& search, time_point now);
  void end_fetch(std::uint64_t number, fetch_result outcome);
  void offer(const node_id& target, std::uint64_t number, bool is_asked_for, session_batch batch,
             time_point now);
  void accept(std::uint64_t number, transfer incoming);
  /// Makes `wake` no later than `due`, and returns `due`.
  time_point wake_by(time_point due);
  /// Returns true if no cursor can replace the barrier of this origin.
  [[nodiscard]] bool needs_barrier(const transfer& handover, const node_id& origin) const;
  /// Returns true if a barrier is missing that is needed, or is still worth waiting for.
  [[nodiscard]] bool awaits_barriers(const transfer& handover, time_point now);
  /// Returns true if the source accepts the origins that the target has named.
  [[nodiscard]] bool may_begin(const transfer& handover, time_point now);
  void probe_origins(time_point now);
  [[nodiscard]] std::vector<origin_cut> cut_at_source(transfer& handover);
  void commit_if_ready(transfers::iterator outgoing, time_point now);
  void install_if_ready(transfers::iterator incoming, time_point now);
  void cancel_outgoing(transfers::iterator outgoing, time_point now);
  void cancel_incoming(transfers::iterator incoming);
  [[nodiscard]] bool may_give_more() const;
  /// Offers further batches to other nodes, if this node is leaving.
  void give_more(time_point now);
  /// Chooses the node for the next batch, in rotation. Returns no value if no node would take it.
  [[nodiscard]] std::optional<node_id> next_target(const std::string& nsp);

  driver& driver_;
  const std::uint64_t lane_;
  std::uint64_t last_number_;
  cluster::roster roster_;
  std::map<std::uint64_t, pending_fetch> fetches_;
  /// Fetches with a lower number were open when an offer came too late, so they end with
  /// `try_later`.
  std::uint64_t repeat_below_ = 0;
  transfers outgoing_;
  transfers incoming_;
  std::optional<node_id> uncounted_origin_;  // See `require_barriers_of`.
  std::set<node_id> silent_;  // The peers that have let a timeout pass, until they are heard again.
  std::map<node_id, time_point> alive_at_;  // The last time at which each origin showed a barrier.
  // For each target, the time since which its list of origins has differed from this node's list.
  std::map<node_id, time_point> differs_since_;
  time_point due_ = time_point::max();

  bool takes_sessions_ = true;
  bool is_leaving_ = false;
  bool is_exhausted_ = false;          // The driver had no more sessions to give.
  std::optional<time_point> give_at_;  // After a failed transfer, the time of the next offer.
  std::size_t batches_given_ = 0;
  /// The number of batches that each target has been offered, so that its lanes get them in
  /// rotation.
  std::map<node_id, std::size_t> batches_to_;
  /// The targets that have refused a namespace for good, each with that namespace.
  std::set<std::pair<node_id, std::string>> refusals_;
};

}  // namespace gossamer::session_recovery
