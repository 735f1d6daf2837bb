// The sending end of a link to a peer. It queues messages, packs them into batches, and sends them
// again after a broken connection. At most the peer's *window* of bytes is in flight, and the
// peer's *credit* reports what it has handled.
//
// Pure. Messages are numbered in the order of `push`, and kept until the peer confirms them. A
// message either arrives, or `discard` gives it up, and the next heartbeat tells the peer so.
//
//     confirmed_            next_               end
//         | sent, unconfirmed | waiting for the window |
//
// After a broken connection `next_` returns to `confirmed_`, and only heartbeats are sent until the
// peer's credit says where it stands. Nothing is sent before the peer has announced its window.
//
// Limits: link_settings.hpp. The owner enforces those of the queue; see `pressure` and `overflows`.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace gossamer::cluster {

/// The bytes of a batch are these parts, joined. Records are shared with other links.
using batch_parts = std::vector<bytes>;

struct outgoing_counters {
  std::uint64_t resent = 0;
  std::uint64_t discarded = 0;      // Messages that were given up. Some may have arrived.
  std::uint64_t dropped = 0;        // Volatile messages that were not queued.
  std::uint64_t dropped_there = 0;  // Messages that did not reach all their lanes at the peer.
  std::uint64_t odd_credits = 0;    // Credits for another session, or for more than was sent.
};

class outgoing_link {
 public:
  /// `session` must be larger than that of every earlier link to this peer. `newest` is the version
  /// for messages that wait before `open`: a reader ignores the fields that it does not know.
  outgoing_link(const link_settings& settings, std::uint8_t newest, std::uint64_t session)
      : settings_(settings), version_(newest), session_(session) {}

  /// Starts the link with the peer's window and the newest version that both nodes know.
  void open(std::uint8_t version, std::uint64_t window_bytes);

  /// Queues an encoded message, which depends on the change `head` of this node's directory.
  /// `removal` is the serial of a removal, or 0. The peer ignores a second copy of a removal.
  /// Errors: errc::dropped, for an optional message.
  [[nodiscard]] error_code push(bytes record, std::uint64_t head, priority urgency, time_point now,
                                retention kind = retention::held, std::uint64_t removal = 0);
  /// Queues held messages before all others, whose numbers grow by `inserted_count`. Nothing may
  /// have been sent yet.
  void insert_first(std::vector<bytes> records, time_point now);
  /// Makes sure that the messages queued so far with `priority::deferred` are sent by this time.
  void send_by(time_point deadline) { send_at_ = std::min(send_at_, deadline); }
  /// Sends a heartbeat now, which the peer answers with credit for all that it has. A new
  /// connection needs that too.
  void ask_for_credit() { heartbeat_at_ = time_point::min(); }
  /// Decides whether this end watches the link (see link_settings.hpp), and returns that. Call it
  /// after each change, before `flush`. `is_wanted` makes it watch even if it awaits no credit.
  bool update_watch(bool is_wanted, time_point now);
  /// Notes what the peer's last heartbeat has said about its own end.
  void set_peer_idle(bool is_idle) { is_peer_idle_ = is_idle; }
  /// Returns the serial of the first removal that the peer has not confirmed. O(messages).
  [[nodiscard]] std::optional<std::uint64_t> first_removal() const;
  /// Sets the value that heartbeats carry as `heartbeat::missed_removal`.
  void set_missed_removal(std::uint64_t serial) { losses_.missed_removal = serial; }
  /// Adds the newest credit for the other direction to the next batch.
  void attach(const credit& grant) { attached_ = grant; }
  /// Returns the batches to send now, in order.
  [[nodiscard]] std::vector<batch_parts> flush(time_point now);
  /// Returns when to call `flush` next.
  [[nodiscard]] time_point wake() const;
  /// Returns true if `flush` would now send only credit and paced messages, and less than a full
  /// batch.
  [[nodiscard]] bool has_only_paced(time_point now) const;
  [[nodiscard]] time_point heartbeat_at() const {
    return std::min(heartbeat_at_, watch_heartbeat_at_);
  }

  /// Handles credit from the peer. Returns how many more messages it reports as dropped.
  [[nodiscard]] std::uint64_t granted(const credit& grant, time_point now);
  /// Reports that the peer's machine takes bytes, although no whole message may have arrived yet.
  void progressed(time_point now) { progress_at_ = now; }

  /// Messages that are not confirmed are sent again over the next connection.
  void connection_lost();
  /// Voids the messages so far, except those of `retention::held`. They are still sent, but the
  /// peer learns of the reset first, and drops them.
  void reset();
  /// Gives up all messages, and returns their number. The peer learns which kinds it lacks. After
  /// an overflow, the commands that are repeatable or were never sent stay, if they fill at most
  /// half of the queue.
  std::uint64_t discard(gap_cause cause);

  /// Returns true if the peer has answered on this connection, and has confirmed one of the
  /// messages that the last connection lost. A path may carry heartbeats, but no large packets.
  [[nodiscard]] bool is_working() const { return !resuming_ && confirmed_ >= works_from_; }
  /// Returns false if at most a few deferred messages are unconfirmed. They can wait for the peer's
  /// next heartbeat.
  [[nodiscard]] bool awaits_credit() const;
  [[nodiscard]] bool is_stalled(time_point now) const;
  /// Returns the bytes that should slow the sources: what waits, unless the peer is stalled.
  [[nodiscard]] std::size_t pressure(time_point now) const;
  [[nodiscard]] bool is_full() const { return queue_cost() > settings_.queue_bytes_max; }
  /// Returns true if the queue is full, and will still be so after `period` at the peer's pace.
  /// That pace is known once the queue has been over half full for a while.
  [[nodiscard]] bool stays_full(time_point now, duration period) const;
  /// A *lagging* peer would stop a lane for too long, so its queue may now grow until it
  /// overflows. The peer lags until it has taken the queue down to half of its limit.
  void mark_lagging() { is_lagging_ = true; }
  [[nodiscard]] bool is_lagging() const { return is_lagging_; }
  /// Returns true if the queue must be discarded.
  [[nodiscard]] bool overflows(time_point now) const;
  /// Returns the time at which `is_stalled`, `pressure` or `overflows` may change without an event.
  [[nodiscard]] time_point progress_deadline(time_point now) const;

  [[nodiscard]] std::uint8_t version() const { return version_; }
  [[nodiscard]] std::size_t queued_bytes() const { return end_bytes_ - next_bytes_; }
  [[nodiscard]] std::size_t queued_count() const { return end() - next_; }
  /// Returns the number of bytes that use the peer's window.
  [[nodiscard]] std::size_t flying_bytes() const {
    return next_bytes_ > free_bytes_ ? next_bytes_ - free_bytes_ : 0;
  }
  /// Returns the number of messages that were sent and may not have arrived.
  [[nodiscard]] std::uint64_t unconfirmed() const { return next_ - confirmed_; }
  /// Returns the size of the last message that was sent. `unconfirmed()` must not be 0.
  [[nodiscard]] std::size_t last_sent_bytes() const {
    return queue_[unconfirmed() - 1].record.size();
  }
  /// Returns the numbers of the next message to be confirmed, sent, and pushed.
  [[nodiscard]] std::uint64_t confirmed() const { return confirmed_; }
  [[nodiscard]] std::uint64_t next() const { return next_; }
  [[nodiscard]] std::uint64_t end() const { return confirmed_ + queue_.size(); }
  [[nodiscard]] std::uint64_t inserted_count() const { return inserted_count_; }
  /// Returns the number that follows the last message whose loss would be a gap.
  [[nodiscard]] std::uint64_t owed_end() const { return std::max(held_end_, actor_end_); }
  /// Returns the number before which the peer has all messages, or knows that it lacks them.
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  /// Returns true if the peer will learn of a gap for its clients, whatever else is discarded.
  [[nodiscard]] bool has_lost_held() const { return has_lost_held_; }
  [[nodiscard]] bool has_unsent_for_actor() const { return actor_end_ > sent_; }
  [[nodiscard]] std::uint64_t window_bytes() const { return window_bytes_.value_or(0); }
  [[nodiscard]] const outgoing_counters& counters() const { return counters_; }

 private:
  /// The memory of a waiting message besides its record.
  static constexpr std::size_t entry_bytes = 64;

  struct entry {
    bytes record;
    std::uint64_t head = 0;
    std::uint64_t removal = 0;
  };

  [[nodiscard]] std::size_t queue_cost() const {
    return queued_bytes() + queued_count() * entry_bytes;
  }
  [[nodiscard]] bool can_send() const;
  [[nodiscard]] bool needs_credit() const;
  [[nodiscard]] bytes record_of(const message& content) const;
  void add_link_records(batch_parts& parts, time_point now);
  void add_messages(batch_parts& parts);

  link_settings settings_;
  std::uint8_t version_;
  std::uint64_t session_;
  std::optional<std::uint64_t> window_bytes_;
  std::deque<entry> queue_;  // The messages from `confirmed_` on.

  // Each position is a message's number, and the bytes of all messages before it.
  std::uint64_t confirmed_ = 0;  // All earlier messages have arrived or were discarded.
  std::uint64_t confirmed_bytes_ = 0;
  std::uint64_t next_ = 0;
  std::uint64_t next_bytes_ = 0;
  std::uint64_t sent_ = 0;        // The highest `next_` so far.
  std::uint64_t works_from_ = 0;  // The link works once `confirmed_` has reached this number.
  std::uint64_t end_bytes_ = 0;
  std::uint64_t free_bytes_ = 0;  // The bytes of this session that no longer use the window.
  std::uint64_t acknowledged_ = 0;
  std::uint64_t inserted_count_ = 0;
  std::uint64_t held_end_ = 0;  // The number after the last message of `retention::held`.
  std::uint64_t actor_end_ = 0;
  /// The number after the last message that is not paced or deferred.
  std::uint64_t urgent_end_ = 0;
  std::uint64_t undeferred_end_ = 0;    // The number after the last message that is not deferred.
  std::uint64_t credit_asked_for_ = 0;  // The value of `next_` at the last heartbeat.

  bool resuming_ = true;
  bool gap_is_unconfirmed_ = false;  // The peer has made no progress since `discard`.
  bool has_lost_held_ = false;
  bool is_lagging_ = false;
  bool is_watching_ = true;
  bool is_peer_idle_ = false;
  // What heartbeats say of resets and losses. The cause also applies if the peer has forgotten this
  // link.
  heartbeat losses_{.cause = gap_cause::partition};
  std::optional<credit> attached_;
  /// The time that the last heartbeat has promised, or the minimum if the next needs an answer.
  time_point heartbeat_at_ = time_point::min();
  time_point watch_heartbeat_at_ = time_point::max();  // It applies only while the watch lasts.
  time_point send_at_ = time_point::max();             // The first deadline of the queued messages.
  time_point progress_at_{};
  // When the queue became more than half full, and `next_bytes_` at that time.
  std::optional<time_point> filling_since_;
  std::uint64_t filling_from_bytes_ = 0;
  std::uint64_t reported_dropped_ = 0;
  outgoing_counters counters_;
};

}  // namespace gossamer::cluster
