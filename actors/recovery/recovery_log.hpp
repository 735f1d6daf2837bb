// Stores the events that the sessions of one lane may need when their clients reconnect. The events
// of one session are its *tail*. A client names the last event that it has by that event's
// *offset*.
//
//     stored_event      one for the node, shared by the logs of its lanes
//       └ recovery_log  gives it a position, and keeps it as long as a tail has that position
//           └ recovery_tail, one for each session:  base | confirmed ... | sent ... | unsent ...
//
// An event is *confirmed* when the client is known to have it. A tail loses events only at its
// front, and remembers the offset of the last lost event as its *base*. So a client that has missed
// nothing can return however old its last event is. A tail that loses an event which was never sent
// is *broken*, and stores nothing more. A *gap* means that the lane has missed events.
//
// Pure. A log and its tails belong to one lane.
// Limits: `age_max` and `tail_max`. The owner limits the bytes with `shrink_to`.
#pragma once

#include "actors/recovery/return_ticket.hpp"
#include "actors/socketio/frame_set.hpp"
#include "gossamer/account_id.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace gossamer::detail {

struct recovery_limits {
  duration age_max = seconds(120);
  std::size_t tail_max = 10'000;  // The most events that one session keeps.
};

/// Says where an event comes from, and whether it came before or after the move of a session.
struct event_stamp {
  std::uint64_t number = 0;  // The stamp from session_router.hpp, which is the same on all lanes.
  node_id origin{};          // The node that sent the event; empty for this node.
  std::uint64_t serial = 0;  // The event's sequence number at its origin.
};

class stored_event {
 public:
  /// The bytes that an event takes besides its frames.
  static constexpr std::size_t overhead = 192;

  stored_event(recovery_offset event_offset, const event_stamp& sent_stamp,
               socketio::frame_set event_frames)
      : offset(event_offset),
        stamp(sent_stamp),
        frames(std::move(event_frames)),
        cost(frames.size_bytes() + overhead) {}

  const recovery_offset offset;
  const event_stamp stamp;
  const socketio::frame_set frames;  // The frames have the offset as their last argument.
  const std::size_t cost;            // The bytes that the event counts for.

 private:
  friend class recovery_log;
  mutable std::atomic<std::uint32_t> positions_{0};  // The event's entries in all logs of the node.
};
using event_ptr = std::shared_ptr<const stored_event>;

/// What all logs of a node store, with each event counted once. Any thread.
struct stored_totals {
  std::atomic<std::size_t> events{0};
  std::atomic<std::size_t> bytes{0};
  std::atomic<std::uint64_t> dropped{0};  // Unconfirmed events that were dropped to make room.
};

/// A tail on its way to another lane or node.
struct carried_tail {
  std::optional<recovery_offset> base;
  bool is_from_start = false;  // True if the session had no events before `events`.
  std::vector<event_ptr> events{};
  std::size_t unsent_count = 0;  // The number of events at the end that were never sent.
};

class recovery_log;

/// The events of one session, oldest first. Its log reads and changes it, and must outlive it.
class recovery_tail {
 public:
  /// `start` is the offset that the client had before this session.
  explicit recovery_tail(recovery_log& log, recovery_offset start = no_offset);
  recovery_tail(const recovery_tail&) = delete;
  recovery_tail& operator=(const recovery_tail&) = delete;
  ~recovery_tail();

  [[nodiscard]] std::size_t size() const { return end_ - begin_; }

  /// The user or address that the session is charged to. Do not change it while `away_sessions` has
  /// the session.
  account_id account{};

 private:
  friend class recovery_log;
  /// Consecutive positions of the log. A tail is a list of runs: `earlier_`, and then `last_`.
  struct run {
    static constexpr std::uint64_t count_max = 0xffff;
    std::uint64_t first : 48 = 0;
    std::uint64_t count : 16 = 0;
  };
  static constexpr std::uint64_t all_sent = ~std::uint64_t{0};

  run last_;
  std::size_t bytes_ = 0;
  // The session's events are numbered from 0, and the tail has those from `begin_` to before
  // `end_`. The events below `confirmed_` are confirmed, those below `pinged_` preceded the last
  // ping, and those below `sent_` were sent.
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = 0;
  bool is_broken_ = false;
  bool is_from_start_ = true;
  std::uint32_t place_ = 0;  // The index of this tail in the log's `tails_`.
  std::vector<run> earlier_;
  std::size_t first_run_ = 0;  // The runs of `earlier_` before this index are empty.
  std::uint64_t confirmed_ = 0;
  std::uint64_t pinged_ = 0;
  std::uint64_t sent_ = all_sent;
  std::optional<recovery_offset> base_;
  // Two counts of the lane's gaps: the gaps after which the client is known to have been connected,
  // and the gaps before the last ping.
  std::uint64_t gaps_passed_;
  std::uint64_t gaps_pinged_ = 0;
  recovery_log& log_;
};

class recovery_log {
  struct entry;

 public:
  /// Offsets count from `first_offset` on, which is below 2^56. `totals` must outlive the log.
  recovery_log(const recovery_limits& limits, stored_totals& totals, lane_index lane,
               std::uint64_t first_offset = 0)
      : limits_(limits), totals_(totals), lane_(lane), last_offset_(first_offset) {}
  recovery_log(const recovery_log&) = delete;
  recovery_log& operator=(const recovery_log&) = delete;

  // -- events -----------------------------------------------------------------------------------

  /// Refers to an event in the log, for `record`. It is valid until the next `add`.
  struct added_event {
    std::uint64_t position = 0;
    entry* log_entry = nullptr;
  };
  [[nodiscard]] recovery_offset next_offset();
  /// Adds an event to the log. Call `record` for each receiver, and then `finish`, which drops the
  /// event again if no tail has it.
  [[nodiscard]] added_event add(event_ptr event, time_point now);
  void record(recovery_tail& tail, const added_event& event);
  void finish(const added_event& event) { (void)release(event.position); }
  /// Sets the number of gaps that the lane has had. With `end_all`, a gap breaks even the tails of
  /// clients that stayed connected.
  void set_gaps(std::uint64_t count, bool end_all = false);

  // -- clients ----------------------------------------------------------------------------------

  /// These report a client's heartbeat. A pong confirms all events that were sent before its ping.
  void pinged(recovery_tail& tail) const;
  void ponged(recovery_tail& tail) const;
  /// Empties the tail of a connected client, which must present `base` when it returns.
  void restart(recovery_tail& tail, recovery_offset base);
  /// Notes that the client is away, so that later events count as unsent.
  static void disconnected(recovery_tail& tail) { tail.sent_ = tail.end_; }
  /// Returns false if the absent client of this tail cannot recover, whichever offset it presents.
  /// After a gap, only the offsets of later events are valid, unless the client has answered a
  /// later ping. So this drops the earlier events.
  [[nodiscard]] bool is_usable(recovery_tail& tail);
  /// Notes that the client is back, and has all events up to `offset`. Returns false if the tail
  /// lacks an event after that offset.
  [[nodiscard]] bool confirm(recovery_tail& tail, recovery_offset offset);
  /// Returns the first event after the offset of `confirm`, or null if no such event was sent.
  [[nodiscard]] const stored_event* first_sent_unconfirmed(const recovery_tail& tail) const;
  /// Returns the events after the offset of `confirm`. From now on, new events count as sent.
  [[nodiscard]] std::vector<event_ptr> resume(recovery_tail& tail) const;

  // -- to another lane or node ------------------------------------------------------------------

  using event_filter = std::function<bool(const event_stamp&)>;
  /// Copies the unconfirmed events that `keep` accepts. Returns no value unless the tail
  /// `is_usable`.
  [[nodiscard]] std::optional<carried_tail> carry(recovery_tail& tail, const event_filter& keep);
  /// Rebuilds the tail of a session that has arrived: `first`, from its old lane or node, and then
  /// its own events that `keep` accepts. Its own events must all be unsent. Without `first`, the
  /// tail breaks.
  void prepend(recovery_tail& tail, std::optional<carried_tail> first, const event_filter& keep,
               time_point now);

  // -- making room ------------------------------------------------------------------------------

  /// Lets `sweep` drop confirmed events, and then the oldest events of the accounts that hold most,
  /// from their largest tails, until the log has at most `bytes`.
  void shrink_to(std::size_t bytes);
  [[nodiscard]] bool is_shrinking() const { return target_bytes_.has_value(); }
  /// Returns true if `tail_max` has made a tail unusable since the last call.
  [[nodiscard]] bool take_overflow() { return std::exchange(has_overflowed_, false); }
  /// Drops the events that are too old, or that `shrink_to` asks for. Stops after about `steps_max`
  /// steps; each visited tail and each event of a tail is one step.
  void sweep(time_point now, std::size_t steps_max = ~std::size_t{0});
  /// Returns the time at which `sweep` has something to do.
  [[nodiscard]] time_point wake() const { return is_sweeping_ ? time_point::min() : expire_at_; }
  /// Returns the bytes of this log's events, including the events that other logs have too.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  friend class recovery_tail;
  struct entry {
    event_ptr event;
    time_point added_at;
    std::uint32_t users = 0;  // The tails that have the event, plus one until `finish`.
    bool is_imported = false;
  };
  /// The bytes of one account in a pass of `sweep`: its largest tail, and the sum of `share_of`
  /// over its tails.
  struct account_usage {
    std::size_t largest_tail = 0;
    std::size_t shares = 0;
  };

  static constexpr std::size_t any_size = ~std::size_t{0};

  /// Drops one user of the event at `position`. Returns true if no log of the node has the event
  /// now.
  bool release(std::uint64_t position);
  /// Adds an event from another lane or node, unless another session has brought it already.
  [[nodiscard]] added_event import(const event_ptr& event, time_point now);
  [[nodiscard]] static recovery_tail::run& front_of(recovery_tail& tail);
  /// `pop` removes a tail's oldest event, and `clear` all its events. `drop_front` pops an event
  /// that was sent, and otherwise breaks the tail. Each returns the number of events that no log of
  /// the node has any more.
  std::size_t pop(recovery_tail& tail);
  std::size_t drop_front(recovery_tail& tail);
  std::size_t clear(recovery_tail& tail);
  /// Calls `visit(entry)` from the newest event on, until it returns false.
  template <class Visit>
  void each_newest_first(const recovery_tail& tail, Visit visit) const;
  void begin_pass(std::size_t tail_bytes_max);
  /// Ends the sweep, or begins a pass with lower limits for tails if the log is still too large.
  void end_pass(time_point now);
  /// Estimates the tail's bytes if each event is divided among the tails that share it. The newest
  /// events are the sample.
  [[nodiscard]] std::size_t share_of(const recovery_tail& tail);
  void count_usage(const recovery_tail& tail);
  /// Drops the tail's oldest event if it is too old, or if its memory is needed. Returns false if
  /// the event may stay.
  [[nodiscard]] bool sweep_front(recovery_tail& tail, time_point now);

  const recovery_limits limits_;
  stored_totals& totals_;
  const lane_index lane_;
  std::uint64_t last_offset_;
  boost::unordered_flat_map<std::uint64_t, entry> entries_;  // The keys are positions.
  /// The positions of the events that came from other lanes or nodes, by offset.
  boost::unordered_flat_map<recovery_offset, std::uint64_t> imported_;
  std::uint64_t end_ = 0;  // The position of the next event.
  std::size_t bytes_ = 0;
  std::vector<recovery_tail*> tails_;
  std::uint64_t gaps_ = 0;
  bool gaps_end_all_ = false;
  std::uint64_t after_gap_ = 0;  // The first position after the last gap.

  // A pass of `sweep` visits the tails from the last one to the first.
  bool is_sweeping_ = false;
  std::size_t tails_left_ = 0;
  std::size_t steps_ = 0;
  std::size_t tail_bytes_max_ = any_size;
  boost::unordered_flat_map<account_id, account_usage> usage_;
  // Lower limits than `tail_bytes_max_`, for the accounts that hold too much through many tails.
  boost::unordered_flat_map<account_id, std::size_t> lower_limits_;
  std::optional<std::size_t> target_bytes_;
  time_point expire_at_ = time_point::max();
  bool has_overflowed_ = false;
};

}  // namespace gossamer::detail
