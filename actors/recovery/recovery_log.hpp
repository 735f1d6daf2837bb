// The events that the sessions of one lane may still need.
//
//     stored_event      one for the node, shared by the logs of its lanes
//       └ recovery_log  gives it a position, and keeps it as long as a tail has that position
//           └ recovery_tail, one for each session:  base | confirmed ... | sent ... | unsent ...
//
// A tail loses events only at its front, and remembers the offset of the last one as its *base*. So
// a client that has missed nothing can return however old its last event is. A tail that loses an
// event which was never sent is *broken*, and stores nothing more.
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
  std::size_t tail_max = 10'000;
};

/// When an event was sent or has arrived, counted alike by all lanes, and where it comes from.
struct event_stamp {
  std::uint64_t number = 0;
  node_id origin{};          // empty for this node
  std::uint64_t serial = 0;  // at the origin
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
  const socketio::frame_set frames;  // with the offset
  const std::size_t cost;            // in bytes

 private:
  friend class recovery_log;
  mutable std::atomic<std::uint32_t> positions_{0};  // in all logs
};
using event_ptr = std::shared_ptr<const stored_event>;

/// What all logs of a node store, with each event counted once. Any thread.
struct stored_totals {
  std::atomic<std::size_t> events{0};
  std::atomic<std::size_t> bytes{0};
  std::atomic<std::uint64_t> dropped{0};  // unconfirmed events, to make room
};

/// A tail on its way to another lane or node.
struct carried_tail {
  std::optional<recovery_offset> base;
  bool is_from_start = false;
  std::vector<event_ptr> events{};
  std::size_t unsent_count = 0;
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

  /// Whom the session is charged to. Do not change it while `away_sessions` has the session.
  account_id account{};

 private:
  friend class recovery_log;
  /// Consecutive positions.
  struct run {
    static constexpr std::uint64_t count_max = 0xffff;
    std::uint64_t first : 48 = 0;
    std::uint64_t count : 16 = 0;
  };
  static constexpr std::uint64_t all_sent = ~std::uint64_t{0};

  run last_;
  std::size_t bytes_ = 0;
  // `begin_`, `end_`, `confirmed_`, `pinged_` and `sent_` count the events of the session.
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = 0;
  bool is_broken_ = false;
  bool is_from_start_ = true;
  std::uint32_t place_ = 0;  // among the tails of the log
  std::vector<run> earlier_;
  std::size_t first_run_ = 0;  // The runs before it are empty.
  std::uint64_t confirmed_ = 0;
  std::uint64_t pinged_ = 0;
  std::uint64_t sent_ = all_sent;
  std::optional<recovery_offset> base_;
  // The lane's gaps after which the client has been connected, and those before the last ping.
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

  /// An event that can be recorded until the next `add`.
  struct added_event {
    std::uint64_t position = 0;
    entry* log_entry = nullptr;
  };
  [[nodiscard]] recovery_offset next_offset();
  /// Call `finish` when all receivers are recorded.
  [[nodiscard]] added_event add(event_ptr event, time_point now);
  void record(recovery_tail& tail, const added_event& event);
  void finish(const added_event& event) { (void)release(event.position); }
  /// Sets the number of gaps that the lane has had. With `end_all`, they break even the tails of
  /// clients that were connected.
  void set_gaps(std::uint64_t count, bool end_all = false);

  // -- clients ----------------------------------------------------------------------------------

  /// See heartbeat_listener.hpp.
  void pinged(recovery_tail& tail) const;
  void ponged(recovery_tail& tail) const;
  /// Later events are not sent.
  static void disconnected(recovery_tail& tail) { tail.sent_ = tail.end_; }
  /// False if no offset recovers this tail, whose client is away. After a gap, only offsets of
  /// later events do, unless the client has answered a later ping.
  [[nodiscard]] bool is_usable(recovery_tail& tail);
  /// Notes that the client is back with this offset. False if it would miss an event.
  [[nodiscard]] bool confirm(recovery_tail& tail, recovery_offset offset);
  /// The event after the offset of `confirm`, or null if none was sent.
  [[nodiscard]] const stored_event* first_sent_unconfirmed(const recovery_tail& tail) const;
  /// Returns the events after the offset of `confirm`. Later events are sent again.
  [[nodiscard]] std::vector<event_ptr> resume(recovery_tail& tail) const;

  // -- to another lane or node ------------------------------------------------------------------

  using event_filter = std::function<bool(const event_stamp&)>;
  /// The unconfirmed events that `keep` accepts. Empty unless the tail `is_usable`.
  [[nodiscard]] std::optional<carried_tail> carry(recovery_tail& tail, const event_filter& keep);
  /// Puts `first` in front of the events that `keep` accepts. None of these may have been sent.
  /// Without `first`, the tail breaks.
  void prepend(recovery_tail& tail, std::optional<carried_tail> first, const event_filter& keep,
               time_point now);

  // -- making room ------------------------------------------------------------------------------

  /// Lets `sweep` drop confirmed events, and then the oldest events of the accounts that hold most,
  /// from their largest tails, until the log has at most `bytes`.
  void shrink_to(std::size_t bytes);
  [[nodiscard]] bool is_shrinking() const { return target_bytes_.has_value(); }
  /// Drops what is too old or too much. Each tail and each event of a tail is one step.
  void sweep(time_point now, std::size_t steps_max = ~std::size_t{0});
  /// When `sweep` has something to do.
  [[nodiscard]] time_point wake() const { return is_sweeping_ ? time_point::min() : expire_at_; }
  /// Includes the events that other logs have too.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  friend class recovery_tail;
  struct entry {
    event_ptr event;
    time_point added_at;
    std::uint32_t users = 0;
    bool is_imported = false;
  };
  /// What one pass has found of an account's tails, in bytes.
  struct account_usage {
    std::size_t largest_tail = 0;
    std::size_t shares = 0;
  };

  static constexpr std::size_t any_size = ~std::size_t{0};

  /// True if the event has left the node's last log.
  bool release(std::uint64_t position);
  [[nodiscard]] added_event import(const event_ptr& event, time_point now);
  [[nodiscard]] static recovery_tail::run& front_of(recovery_tail& tail);
  /// These return the number of events that have left the node.
  std::size_t pop(recovery_tail& tail);
  std::size_t drop_front(recovery_tail& tail);
  std::size_t clear(recovery_tail& tail);
  /// Calls `visit(entry)` from the newest event on, until it returns false.
  template <class Visit>
  void each_newest_first(const recovery_tail& tail, Visit visit) const;
  void begin_pass(std::size_t tail_bytes_max);
  void end_pass(time_point now);
  /// The tail's bytes, with each event divided among its tails. The newest events stand for all.
  [[nodiscard]] std::size_t share_of(const recovery_tail& tail);
  void count_usage(const recovery_tail& tail);
  /// False if the front of the tail may stay.
  [[nodiscard]] bool sweep_front(recovery_tail& tail, time_point now);

  const recovery_limits limits_;
  stored_totals& totals_;
  const lane_index lane_;
  std::uint64_t last_offset_;
  boost::unordered_flat_map<std::uint64_t, entry> entries_;             // by position
  boost::unordered_flat_map<recovery_offset, std::uint64_t> imported_;  // their positions
  std::uint64_t end_ = 0;                                               // the next position
  std::size_t bytes_ = 0;
  std::vector<recovery_tail*> tails_;
  std::uint64_t gaps_ = 0;
  bool gaps_end_all_ = false;
  std::uint64_t after_gap_ = 0;  // the first position after the last gap

  // A pass of `sweep` visits the tails from the last one to the first.
  bool is_sweeping_ = false;
  std::size_t tails_left_ = 0;
  std::size_t steps_ = 0;
  std::size_t tail_bytes_max_ = any_size;
  boost::unordered_flat_map<account_id, account_usage> usage_;
  // These replace `tail_bytes_max_` for the accounts whose tails together exceed their largest one.
  boost::unordered_flat_map<account_id, std::size_t> lower_limits_;
  std::optional<std::size_t> target_bytes_;
  time_point expire_at_ = time_point::max();
};

}  // namespace gossamer::detail
