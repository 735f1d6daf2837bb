// Keeps this node's copy (*table*) of each peer's rooms up to date, so that broadcasts find their
// targets. Each peer sends its changes as a numbered *stream*.
#include "runtime/base/aligned_time.hpp"
#include "runtime/directory/room_directory.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::directory {

/// Asks for the missing part of the peer's stream. Until the answer arrives, the peer counts as
/// interested in everything.
void room_directory::ask(peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  if (!peer_state.is_up || !reads.slot) return;
  reads.attached = reads.current = false;
  if (reads.asked_at != time_point::min() && now < reads.asked_at + settings_.ask_pace) {
    reads.round = 0;  // An answer to the last request may be from the broken link.
    reads.retry_at = std::min(reads.retry_at, reads.asked_at + settings_.ask_pace);
    refresh(peer_state);
    return;
  }
  // Round 0 means that a frame answers no request.
  if (++next_round_ == 0) ++next_round_;
  reads.round = next_round_;
  reads.parts = 0;
  reads.last_part = false;
  reads.asked_at = now;
  reads.retry_at = now + settings_.ask_retry;
  change_request request{
      peer_state.identity.epoch, reads.round, reads.applied, !reads.is_complete, {}};
  const bucket_digests& table_digests = remote_.digests(*reads.slot);
  if (table_digests != bucket_digests{}) request.digests = table_digests.all();
  request.is_unfiltered = !reads.choice.filters();
  request.counts_may_wait = !settings_.needs_prompt_counts;
  post(peer_state, request);
  ++counters_.asked;
  refresh(peer_state);
}

/// Chooses whether to filter for the peer, and returns true if that changes. The peer learns of it
/// from a new request, so it gets everything until it has answered with all its joins.
bool room_directory::choose_filtering(peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  const bool has_changed = reads.can_defer && reads.choice.update(traffic_, now);
  reads.choose_at = reads.can_defer && reads.choice.filters()
                        ? next_multiple(reads.choice.filters_until(traffic_), seconds(1))
                        : never;
  if (!has_changed) return false;
  ++counters_.filter_changes;
  ask(peer_state, now);
  return true;
}

/// Applies a change. If there is no space for it, gives up the table and returns false.
bool room_directory::take(peer& peer_state, const op& change) {
  if (remote_.apply(*peer_state.reads.slot, change)) return true;
  peer_state.too_large = true;
  ++counters_.unplaced;
  add_notice(notice_kind::unplaced, peer_state);
  unplace(peer_state);
  return false;
}

bool room_directory::take(peer& peer_state, const section& bucket_section) {
  if (bucket_section.fresh) remote_.clear(*peer_state.reads.slot, bucket_section.bucket);
  return std::all_of(bucket_section.ops.begin(), bucket_section.ops.end(),
                     [&](const op& change) { return take(peer_state, change); });
}

/// Applies a peer's changes in order, and asks again if earlier changes are missing.
void room_directory::on(const update& incoming, peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  if (!reads.slot) return;
  if (incoming.round != 0 && incoming.round == reads.round) reads.attached = true;
  if (!reads.attached) {
    // The update was sent before the peer got the request. The request describes the current
    // content of the table, so the table must not change until the answer arrives.
    ++counters_.stale_round;
    return;
  }
  if (incoming.first > reads.applied + 1) {
    ++counters_.gaps;
    ask(peer_state, now);
    return;
  }
  const std::uint64_t last = incoming.first + incoming.ops.size() - 1;
  for (std::uint64_t seq = reads.applied + 1; seq <= last; ++seq) {
    if (!take(peer_state, incoming.ops[seq - incoming.first])) return;
  }
  // An old update that has arrived twice changes nothing.
  if (last < reads.applied) return;
  reads.applied = last;
  reads.current = !incoming.more;
  reads.ahead = 0;
  // While a sync is due, changes alone are not progress.
  if (reads.is_complete) reads.retry_at = now + settings_.ask_retry;
  const bool is_awaited = incoming.ask || reads.applied - reads.acked >= settings_.in_flight / 4;
  const bool has_join =
      reads.choice.filters() && std::ranges::contains(incoming.ops, op_kind::room_on, &op::kind);
  const bool is_expected = has_join || incoming.more;
  progressed(peer_state, now, is_awaited ? now : is_expected ? now + settings_.ack_delay : never);
  reads.can_defer |= incoming.can_defer;
  if (has_join && incoming.round == 0) reads.choice.count_join(traffic_);
  if (reads.synced()) choose_filtering(peer_state, now);
}

/// Applies the next part of a sync. Parts that answer an earlier request (*round*) are ignored.
void room_directory::on(const part& incoming, peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  if (!reads.slot) return;
  if (incoming.round == 0 || incoming.round != reads.round || incoming.index < reads.parts) {
    ++counters_.stale_round;
    return;
  }
  // A part that is older than changes applied since would undo them.
  if (incoming.index > reads.parts || (incoming.index > 0 && incoming.seq < reads.applied)) {
    ++counters_.gaps;
    ask(peer_state, now);
    return;
  }
  if (incoming.index == 0) {
    reads.applied = incoming.seq;
    reads.acked = std::min(reads.acked, incoming.seq);
    reads.attached = true;
  }
  reads.is_complete = false;
  for (const section& bucket_section : incoming.sections) {
    if (!take(peer_state, bucket_section)) return;
  }
  ++reads.parts;
  reads.last_part = incoming.last;
  reads.sync_seq = incoming.seq;
  reads.retry_at = now + settings_.ask_retry;
  progressed(peer_state, now, now);
}

/// Call it after applying anything. Checks whether the table is now complete, and plans the ack to
/// the peer.
void room_directory::progressed(peer& peer_state, time_point now, time_point ack_deadline) {
  read_state& reads = peer_state.reads;
  if (reads.last_part && reads.applied >= reads.sync_seq) {
    reads.is_complete = true;
    reads.last_part = false;
  }
  if (reads.synced()) reads.retry_at = never;
  refresh(peer_state);
  if (ack_deadline > now && reads.applied <= reads.acked) return;
  reads.ack_deadline = std::min(reads.ack_deadline, ack_deadline);
  // The ack of a join is made at once, so that an answer can take it along, unless one has just
  // been made.
  const time_point due = ack_deadline == never ? next_multiple(now, settings_.idle_ack_delay)
                                               : reads.acked_at + settings_.ack_delay;
  reads.ack_at = std::min({reads.ack_at, due, reads.ack_deadline});
  if (reads.ack_at <= now) send_ack(peer_state, now);
}

void room_directory::send_ack(peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  reads.ack_at = never;
  reads.acked_at = now;
  reads.acked = reads.applied;
  post(peer_state, ack{peer_state.identity.epoch, reads.applied, reads.round, reads.parts},
       std::exchange(reads.ack_deadline, never));
}

/// Checks the copy of the peer's rooms against its periodic digest, and asks for a repair if they
/// differ.
void room_directory::on(const digest& incoming, peer& peer_state, time_point now) {
  read_state& reads = peer_state.reads;
  if (!reads.slot) return;
  if (incoming.seq > reads.applied) {
    // Changes before this digest would have arrived before it on the same link, so they are lost.
    if (reads.attached || now >= reads.retry_at) ask(peer_state, now);
    return;
  }
  if (incoming.seq < reads.applied) {
    // One old digest may have been overtaken by changes. Two in a row mean that this node has
    // applied changes that the peer never made.
    if (++reads.ahead < 2) return;
    reads.ahead = 0;
    reads.applied = reads.acked = reads.needed = 0;
    reads.is_complete = false;
    ask(peer_state, now);
    return;
  }
  reads.ahead = 0;
  if (!reads.is_complete || incoming.root == remote_.digests(*reads.slot).root()) return;
  reads.is_complete = false;
  ++counters_.mismatches;
  add_notice(notice_kind::mismatch, peer_state);
  ask(peer_state, now);
}

actions room_directory::depends(time_point now, const node_id& sender, std::uint64_t seq) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end() || !entry->second.is_up) return finish(now);
  read_state& reads = entry->second.reads;
  // The data arrived before the changes that it depends on.
  if (reads.slot && seq > std::max(reads.applied, reads.needed)) {
    reads.needed = seq;
    if (!reads.synced()) reads.retry_at = std::min(reads.retry_at, now + settings_.ask_retry);
    refresh(entry->second);
  }
  return finish(now, &entry->second);
}

}  // namespace gossamer::directory
