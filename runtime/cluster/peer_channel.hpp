// The protocol with one peer. It joins the two ends of the link, and decides what a hello, a loss,
// a full queue or a long absence means for the messages. `exchange` has one channel for each peer.
//
// While the peer is down or its link is missing, messages wait for it for a limited time, the
// *hold*. A *removal* is a command that makes sockets leave rooms, disconnect or close. It has a
// number, its *serial*, and is sent again after a hold has expired. A peer that has served without
// this node also gets the removals from before their meeting.
//
// Pure. All results go to `exchange_context::effects`.
#pragma once

#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/exchange_effects.hpp"
#include "runtime/cluster/incoming_link.hpp"
#include "runtime/cluster/outgoing_link.hpp"
#include "runtime/cluster/peer_clock.hpp"
#include "runtime/cluster/peer_link.hpp"
#include "runtime/cluster/peer_schedule.hpp"
#include "runtime/cluster/request_tracker.hpp"
#include "runtime/cluster/round_pacer.hpp"
#include "runtime/cluster/sent_removals.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::cluster {

struct exchange_settings {
  known_versions versions;
  link_settings link;
  request_limits requests;
  request_limits acks;
};

/// What all channels of one node share.
struct exchange_context {
  explicit exchange_context(const exchange_settings& config) : settings(config) {}

  exchange_settings settings;
  request_tracker tracker{settings.requests, settings.acks};
  round_pacer pacer{settings.link};
  std::size_t paced_batches = 0;  // The writes of this turn that had only paced messages.
  sent_removals removals{settings.link.queue_bytes_max / 2};
  std::uint64_t last_removal = 0;  // The serial of this node's last removal.
  std::uint64_t head = 0;  // The change of this node's directory that new messages depend on.
  time_point watched_until = time_point::min();  // Until then, all links are watched.
  exchange_effects effects;
};

class peer_channel {
 public:
  /// `context` must outlive the channel. `session` is the number of the outgoing link session. See
  /// `exchange::member_up` for `was_apart`.
  peer_channel(exchange_context& context, member identity, std::uint64_t session, bool was_apart);

  void member_up(time_point now);
  /// Resets the link, and begins the hold at `since`.
  void member_down(time_point since);
  /// While the peer's process seems to have ended, requests name the peer as gone.
  void set_ended(bool has_ended);
  /// See `exchange::renewed`.
  void renewed();

  /// See `exchange::set_watched`.
  void set_watched(bool is_watched) { is_watched_ = is_watched; }

  // The peer must be up for these four functions, which are described in exchange.hpp.
  void connection_opened(time_point now);
  void connection_lost(time_point now);
  void transferred(bool is_incoming, bool is_outgoing, time_point now);
  [[nodiscard]] error_code receive(std::string_view batch_bytes, time_point now);

  /// Queues an encoded message. `removal` is the serial of a removal, or 0.
  /// Errors: errc::dropped, for an optional message.
  [[nodiscard]] error_code push(const bytes& record, priority urgency, retention kind,
                                std::uint64_t removal, time_point now);
  /// Gives up the messages that the peer has not confirmed.
  void discard(gap_cause cause);

  /// Sends what is due, and applies the deadlines and limits of the link. `is_over_share` says that
  /// all links together hold too much, and that this link holds more than its share.
  [[nodiscard]] peer_load serve(bool is_over_share, time_point now);

  [[nodiscard]] const member& identity() const { return identity_; }
  [[nodiscard]] const peer_link& link() const { return link_; }
  [[nodiscard]] outgoing_link& outgoing() { return outgoing_; }
  [[nodiscard]] const outgoing_link& outgoing() const { return outgoing_; }
  [[nodiscard]] incoming_link& incoming() { return incoming_; }
  [[nodiscard]] const incoming_link& incoming() const { return incoming_; }
  [[nodiscard]] const peer_clock& remote_clock() const { return remote_clock_; }
  /// Returns when the peer's last batch arrived.
  [[nodiscard]] time_point heard_at() const { return heard_at_; }
  /// Returns the serial of the peer's last removal that may never arrive, or 0.
  [[nodiscard]] std::uint64_t missed_removal() const { return missed_removal_; }
  [[nodiscard]] peer_schedule::entry& schedule_entry() { return schedule_entry_; }

 private:
  [[nodiscard]] error_code meet(std::string_view hello_bytes, time_point now);
  [[nodiscard]] error_code take_batch(batch decoded, time_point now);
  void dispatch(numbered_message& numbered, time_point now);

  void begin_hold(time_point since);
  void end_hold(gap_cause cause);
  void repeat_removals(time_point now);
  void send_earlier_removals(time_point now);
  void report_lost_removals(time_point now);
  void push_held(const message& content, time_point now);
  void discard_overflow(time_point now);
  void reset(gap_cause cause);
  void notify(link_event kind, std::uint64_t count = 0, gap_cause cause = {});
  void report_missed(gap_cause cause, retention worst);
  void report_gap(gap_cause cause, bool affects_clients);

  [[nodiscard]] bool overflows(bool is_over_share, time_point now) const;
  void check_link(bool is_over_share, time_point now);
  void greet(time_point now);
  [[nodiscard]] peer_load serve_absent(bool is_over_share, time_point now);

  exchange_context& context_;
  member identity_;
  outgoing_link outgoing_;
  incoming_link incoming_;
  peer_link link_;
  peer_clock remote_clock_;
  peer_schedule::entry schedule_entry_;
  bool was_apart_;
  std::uint64_t removal_before_meeting_;  // The serial of this node's last removal at that time.
  bool is_watched_ = true;
  time_point heard_at_{};
  std::uint64_t received_removal_ = 0;  // The serial of the last removal that the peer has sent.
  std::uint64_t missed_removal_ = 0;
  std::uint64_t owed_removal_ = 0;  // The first serial that the peer lacked when its hold expired.
};

}  // namespace gossamer::cluster
