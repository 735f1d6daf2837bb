// Reacts to one peer's batches and outages, so that each loss of events is reported as a gap.
#include "runtime/cluster/peer_channel.hpp"

#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/message_routing.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace gossamer::cluster {

peer_channel::peer_channel(exchange_context& context, member identity, std::uint64_t session,
                           bool was_apart)
    : context_(context),
      identity_(std::move(identity)),
      outgoing_(context.settings.link, context.settings.versions.newest, session),
      incoming_(context.settings.link),
      schedule_entry_{identity_.id},
      was_apart_(was_apart),
      removal_before_meeting_(context.last_removal) {
  outgoing_.set_missed_removal(context_.last_removal);
}

// -- the member and its connection ----------------------------------------------------------------

void peer_channel::member_up(time_point now) {
  const bool was_given_up = link_.member_up(context_.settings.link, now);
  if (!was_given_up) return;
  outgoing_.set_missed_removal(context_.last_removal);
  repeat_removals(now);
}

void peer_channel::member_down(time_point since) {
  reset(gap_cause::partition);
  outgoing_.connection_lost();
  link_.member_down();
  begin_hold(since);
}

void peer_channel::set_ended(bool has_ended) {
  if (link_.set_ended(has_ended)) context_.tracker.member_gone(identity_.id);
}

void peer_channel::renewed() {
  was_apart_ = false;  // Otherwise the peer would send the removals again that this node has had.
  discard(gap_cause::partition);
}

void peer_channel::connection_opened(time_point now) {
  link_.connection_opened(now);
  outgoing_.ask_for_credit();
}

void peer_channel::connection_lost(time_point now) {
  link_.health().lost(now);
  if (!outgoing_.awaits_credit()) outgoing_.progressed(now);  // The wait begins only now.
  outgoing_.connection_lost();
}

void peer_channel::transferred(bool is_incoming, bool is_outgoing, time_point now) {
  if (is_incoming) link_.health().heard(now);
  if (is_outgoing) outgoing_.progressed(now);
}

// -- messages -------------------------------------------------------------------------------------

error_code peer_channel::push(const bytes& record, priority urgency, retention kind,
                              std::uint64_t removal, time_point now) {
  // A member that is down will drop the messages for actors when it returns. One such message is
  // enough to show it the gap.
  const bool is_dropped = !link_.is_up() && kind == retention::actor;
  if (is_dropped && outgoing_.has_unsent_for_actor()) return {};
  const error_code error = outgoing_.push(record, context_.head, urgency, now, kind, removal);
  if (is_dropped) outgoing_.reset();
  // Nothing waits for a member whose hold is over.
  if (!link_.is_up() && link_.is_given_up()) discard(gap_cause::partition);
  return error;
}

error_code peer_channel::receive(std::string_view batch_bytes, time_point now) {
  link_.health().heard(now);
  heard_at_ = now;
  if (is_hello(batch_bytes)) return meet(batch_bytes, now);
  auto decoded = decode(batch_bytes);
  if (!decoded) return decoded.error();
  if (!context_.settings.versions.has(decoded->head.version)) return errc::wrong_version;
  return take_batch(std::move(*decoded), now);
}

/// Handles the peer's greeting, and opens the link with the newest common protocol version.
error_code peer_channel::meet(std::string_view hello_bytes, time_point now) {
  const auto greeting = decode_hello(hello_bytes);
  if (!greeting) return greeting.error();
  const bool is_first = link_.meet(*greeting);
  const auto version = common_version(context_.settings.versions, greeting->versions);
  if (!version) return errc::no_common_version;
  outgoing_.open(*version, greeting->window_bytes);
  if (is_first && greeting->was_apart) send_earlier_removals(now);
  return {};
}

/// Applies a batch's credit and heartbeat, reports the losses that they show, and then passes on
/// its messages.
error_code peer_channel::take_batch(batch decoded, time_point now) {
  const std::uint64_t session_before = incoming_.session();
  std::optional<gap_cause> lost;
  retention worst = retention::transient;
  for (const message& content : decoded.of_the_link) {
    if (const auto* granted = std::get_if<credit>(&content)) {
      const std::uint64_t dropped = outgoing_.granted(*granted, now);
      if (dropped != 0) notify(link_event::dropped, dropped);
    } else if (const auto* received = std::get_if<heartbeat>(&content)) {
      // On a slow link, each heartbeat behind much data is late, so it says nothing about the
      // clock.
      constexpr std::uint64_t backlog_bytes = 1U << 20U;
      const bool has_waited = decoded.head.bytes_before > received->position_bytes + backlog_bytes;
      if (!has_waited) remote_clock_.sample(received->sent_at, now);
      outgoing_.set_peer_idle(received->is_idle);
      if (received->missed_removal > missed_removal_) {
        missed_removal_ = received->missed_removal;
        context_.effects.has_missed_removals = true;
      }
      const auto losses = incoming_.heard(*received);
      if (losses.lost != 0 || losses.is_reset) lost = received->cause;
      worst = std::max(worst, losses.worst);
    }
  }
  auto arrived = incoming_.accept(std::move(decoded), now);
  // A sender begins another link session only if it has forgotten this node.
  const bool restarted = session_before != 0 && incoming_.session() != session_before;
  if (lost || restarted)
    report_missed(lost.value_or(gap_cause::partition), restarted ? retention::held : worst);
  if (!arrived) return arrived.error();
  if (outgoing_.is_working() && link_.works()) notify(link_event::restored);
  if (context_.effects.deliveries.empty()) context_.effects.deliveries.reserve(arrived->size());
  for (numbered_message& numbered : *arrived) dispatch(numbered, now);
  return {};
}

/// Drops a message that a reset has voided, or a repeated removal. Otherwise converts its times to
/// this node's clock, and passes it on.
void peer_channel::dispatch(numbered_message& numbered, time_point now) {
  const message_place place{incoming_.session(), numbered.sequence};
  if (incoming_.is_stale(numbered.sequence)) {
    const retention kind = retention_of(numbered.content);
    if (kind == retention::actor) report_gap(gap_cause::partition, /*affects_clients=*/false);
    if (kind != retention::held) return incoming_.consumed(place, now);
  }
  // After an overflow, the peer repeats the removals that this node had not confirmed.
  if (const std::uint64_t serial = removal_serial_of(numbered.content)) {
    if (serial <= received_removal_) return incoming_.consumed(place, now);
    received_removal_ = serial;
  }
  if (time_point* const issued_at = issue_time_of(numbered.content))
    *issued_at = remote_clock_.to_local(*issued_at, now);
  if (auto* const skipped = std::get_if<rooms_skipped>(&numbered.content)) {
    for (auto& room : skipped->rooms) room.issued_at = remote_clock_.to_local(room.issued_at, now);
  }
  if (auto* const report = std::get_if<removal_report>(&numbered.content)) {
    for (auto& last : report->entries) last.issued_at = remote_clock_.to_local(last.issued_at, now);
  }
  if (std::holds_alternative<barrier_request>(numbered.content)) context_.pacer.note_operation(now);
  // Answers are consumed here. All other messages go to the owner, which reports when it has
  // consumed them.
  if (context_.tracker.take_answer(identity_.id, numbered.content, numbered.size_bytes)) {
    incoming_.consumed(place, now);
  } else {
    context_.effects.deliveries.push_back(
        {identity_.id, place, std::move(numbered.content), numbered.head, numbered.size_bytes});
  }
}

// -- holds and gaps -------------------------------------------------------------------------------

void peer_channel::begin_hold(time_point since) {
  link_.begin_hold(context_.settings.link, since);
  context_.tracker.member_silent(identity_.id);
}

/// Discards what has waited for the whole hold, and remembers which removals must be sent again.
void peer_channel::end_hold(gap_cause cause) {
  owed_removal_ = outgoing_.first_removal().value_or(context_.last_removal + 1);
  discard(cause);
  notify(link_event::hold_ended);
}

/// Queues the removals again that the peer lacked when its hold expired.
void peer_channel::repeat_removals(time_point now) {
  if (context_.removals.last_forgotten() >= owed_removal_) report_lost_removals(now);
  for (const message& removal : context_.removals.from(owed_removal_)) push_held(removal, now);
}

/// Queues the removals from before the two nodes met, because the peer may have had clients then.
/// They go before the messages that have waited for the peer's hello, and have no serials, which
/// count from the meeting on.
void peer_channel::send_earlier_removals(time_point now) {
  std::vector<bytes> records;
  for (message& removal : context_.removals.from(0)) {
    if (std::exchange(*serial_of(removal), 0) > removal_before_meeting_) break;
    if (auto record = encode(removal, outgoing_.version())) records.push_back(std::move(*record));
  }
  outgoing_.insert_first(std::move(records), now);
}

// The report counts as a removal, so that it outlasts a further overflow or hold.
void peer_channel::report_lost_removals(time_point now) {
  const auto record = encode(removal_report{.has_lost_own = true}, outgoing_.version());
  (void)outgoing_.push(*record, /*head=*/0, priority::control, now, retention::held,
                       std::max<std::uint64_t>(context_.removals.last_forgotten(), 1));
}

void peer_channel::push_held(const message& content, time_point now) {
  if (const auto record = encode(content, outgoing_.version()))
    (void)outgoing_.push(*record, /*head=*/0, priority::control, now, retention::held,
                         removal_serial_of(content));
}

/// Discards a queue that has overflowed. Its removals stay unless they are too many.
void peer_channel::discard_overflow(time_point now) {
  const bool had_removals = outgoing_.first_removal().has_value();
  discard(gap_cause::overflow);
  if (had_removals && !outgoing_.first_removal()) report_lost_removals(now);
}

/// Voids the messages so far, except the held ones.
void peer_channel::reset(gap_cause cause) {
  outgoing_.reset();
  notify(link_event::reset, 0, cause);
}

void peer_channel::discard(gap_cause cause) {
  outgoing_.set_missed_removal(context_.last_removal);
  notify(link_event::discarded, outgoing_.discard(cause), cause);
}

void peer_channel::notify(link_event kind, std::uint64_t count, gap_cause cause) {
  context_.effects.notices.push_back({identity_.id, kind, count, cause});
}

void peer_channel::report_missed(gap_cause cause, retention worst) {
  notify(link_event::missed, 0, cause);
  if (worst != retention::transient) report_gap(cause, worst == retention::held);
}

void peer_channel::report_gap(gap_cause cause, bool affects_clients) {
  const link_notice gap{identity_.id, link_event::gap, 0, cause, affects_clients};
  if (context_.effects.notices.empty() || context_.effects.notices.back() != gap)
    context_.effects.notices.push_back(gap);
}

// -- the end of a turn ----------------------------------------------------------------------------

bool peer_channel::overflows(bool is_over_share, time_point now) const {
  if (link_.is_up() ? outgoing_.overflows(now) : outgoing_.is_full()) return true;
  return is_over_share &&
         (outgoing_.is_stalled(now) || (outgoing_.is_lagging() && outgoing_.is_full()));
}

/// Applies the timeouts and the queue's limit to the link of a member that is up.
void peer_channel::check_link(bool is_over_share, time_point now) {
  if (link_.health().times_out(now)) notify(link_event::timed_out);
  if (overflows(is_over_share, now)) discard_overflow(now);
  if (link_.hold_expires(context_.settings.link, now)) {
    end_hold(gap_cause::unreachable);
    repeat_removals(now);
  }
  if (!link_.health().worsens(now)) return;
  if (link_.state() == link_state::unreachable) return reset(gap_cause::unreachable);
  begin_hold(now);
  notify(link_event::missing);
}

void peer_channel::greet(time_point now) {
  if (!link_.greets(context_.settings.link, now)) return;
  const bool needs_hello = !link_.peer_hello().has_value();
  context_.effects.batches.push_back(
      {identity_.id,
       {encode_hello({context_.settings.versions, context_.settings.link.window_bytes, needs_hello,
                      was_apart_})}});
}

/// Serves a member that is down. Its pressure is 0, so that its queue slows no sender.
peer_load peer_channel::serve_absent(bool is_over_share, time_point now) {
  if (overflows(is_over_share, now)) discard_overflow(now);
  if (link_.hold_expires(context_.settings.link, now)) end_hold(gap_cause::partition);
  time_point due = link_.wake();
  // The limit of all links applies from the moment when this link counts as stalled.
  if (!outgoing_.is_stalled(now)) due = std::min(due, outgoing_.progress_deadline(now));
  return {due, outgoing_.queued_bytes(), 0};
}

peer_load peer_channel::serve(bool is_over_share, time_point now) {
  if (!link_.is_up()) return serve_absent(is_over_share, now);
  greet(now);
  const bool is_wanted = is_watched_ || now < context_.watched_until;
  link_.health().set_watched(outgoing_.update_watch(is_wanted, now), now);
  // Each heartbeat takes credit along, so that the peer's heartbeats seldom need an answer.
  if (now >= outgoing_.heartbeat_at()) incoming_.report_by(now);
  if (const auto due = incoming_.due(now)) outgoing_.attach(*due);
  incoming_.handed_over();
  check_link(is_over_share, now);
  const bool is_paced = outgoing_.has_only_paced(now);
  const bool awaits_round = is_paced && now < context_.pacer.opens_at();
  if (!awaits_round) {
    for (batch_parts& parts : outgoing_.flush(now)) {
      context_.effects.batches.push_back({identity_.id, std::move(parts)});
    }
    if (is_paced) ++context_.paced_batches;
  }
  const time_point send_at = awaits_round
                                 ? std::min(context_.pacer.opens_at(), outgoing_.heartbeat_at())
                                 : outgoing_.wake();
  const time_point due =
      std::min({link_.wake(), send_at, outgoing_.progress_deadline(now), incoming_.wake()});
  return {due, outgoing_.queued_bytes() + outgoing_.flying_bytes(), outgoing_.pressure(now),
          outgoing_.is_lagging()};
}

}  // namespace gossamer::cluster
