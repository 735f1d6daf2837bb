// Sends the changes of this node's rooms to its peers. A peer's *credit* is the number of further
// changes that may be unacknowledged. A peer that is too far behind gets a *sync*, the current
// state in parts, and digests let each peer check its copy.
#include "runtime/base/aligned_time.hpp"
#include "runtime/directory/room_directory.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::directory {

/// Answers a peer's request with the changes that it lacks, or with a sync if the log no longer has
/// them or the peer's copy is damaged.
void room_directory::on(const change_request& request, peer& peer_state, time_point now) {
  // Pending changes are published first, so that the answer contains everything up to now.
  if (flush_at_ != never) publish(now);
  if (request.seq <= log_.head())
    peer_state.confirmed = std::max(peer_state.confirmed, request.seq);
  peer_state.awaited_since.reset();
  note_choice(peer_state, request.is_unfiltered);
  peer_state.writes = write_state{};
  write_state& writes = peer_state.writes;
  writes.serving = true;
  writes.counts_may_wait = request.counts_may_wait;
  if (!request.damaged && log_.reaches_back_to(request.seq)) {
    writes.sent = writes.acked = request.seq;
    writes.answers = request.round;
    writes.must_tell = true;
    serve(peer_state);
    return;
  }
  ++counters_.syncs_sent;
  // The parts describe the state after this change, so continue the stream from here.
  writes.sent = writes.acked = log_.head();
  writes.sync.emplace();
  writes.sync->round = request.round;
  // The buckets are listed in reverse order, because parts take them from the end.
  for (std::uint32_t bucket = digest_count; bucket-- > 0;) {
    const std::uint64_t peer_digest = request.digests ? (*request.digests)[bucket] : 0;
    if (digests_.all()[bucket] != peer_digest) writes.sync->buckets.push_back(bucket);
  }
  serve(peer_state);
}

/// Begins or ends the deferral of joins for a peer. All changes so far must be published.
void room_directory::note_choice(peer& peer_state, bool is_unfiltered) {
  if (is_unfiltered == peer_state.allows_deferral()) return;
  if (!is_unfiltered) {
    peer_state.deferred_through = log_.head();
    return;
  }
  peer_state.deferred_from = log_.head() + 1;
  peer_state.deferred_through = peer::open_end;
  peer_state.unfiltered_from.reset();
  peer_state.unfiltered_until = never;
}

/// Notes what the peer has applied, which gives it credit for further changes and parts.
void room_directory::on(const ack& incoming, peer& peer_state, time_point) {
  if (incoming.seq <= log_.head())
    peer_state.confirmed = std::max(peer_state.confirmed, incoming.seq);
  write_state& writes = peer_state.writes;
  if (!writes.serving) return;
  if (incoming.seq <= writes.sent) writes.acked = std::max(writes.acked, incoming.seq);
  if (writes.sync && incoming.round == writes.sync->round) {
    writes.sync->acked = std::max(writes.sync->acked, std::min(incoming.parts, writes.sync->sent));
  }
  serve(peer_state);
}

/// Tells peers that confirm joins late to send this node all broadcasts, so that joins need not
/// wait for them. At most a quarter of the peers, or one, is told so: if many are late, the cause
/// is probably this node, and more traffic would not help.
void room_directory::find_late_peers(time_point now) {
  const auto is_unfiltered = [](const auto& entry) {
    return entry.second.is_up && entry.second.unfiltered_from;
  };
  const auto count_max = static_cast<std::ptrdiff_t>(std::max<std::size_t>(peers_.size() / 4, 1));
  const std::uint64_t old_join = log_.last_join_by(now - settings_.late_after);
  for (auto& [id, peer_state] : peers_) {
    if (!peer_state.is_up ||
        std::max(peer_state.confirmed, peer_state.deferred_through) >= old_join ||
        !log_.reaches_back_to(peer_state.confirmed))
      continue;
    if (!peer_state.unfiltered_from) {
      if (std::ranges::count_if(peers_, is_unfiltered) >= count_max) continue;
      peer_state.unfiltered_from = log_.head() + 1;
    }
    peer_state.unfiltered_until = now + settings_.unfiltered_for;
  }
}

/// Lets a peer that is no longer late choose its broadcasts by this node's rooms again.
void room_directory::filter_again(peer& peer_state, time_point now) {
  // Nobody has waited for the pending joins, so the peer must have them before it filters.
  if (flush_at_ != never) publish(now);
  peer_state.unfiltered_from.reset();
  peer_state.unfiltered_until = never;
  serve(peer_state);
}

/// Returns true if the changes from `first` on include counts that the peer needs by a deadline.
bool room_directory::awaits_counts(const write_state& writes, std::uint64_t first) const {
  return first <= last_counts_.seq &&
         (last_counts_.readers == count_readers::all || !writes.counts_may_wait);
}

/// Works like `serve`, but collects the changes for a peer that is in no hurry, so that they share
/// one frame.
void room_directory::serve_or_defer(peer& peer_state, time_point now) {
  const write_state& writes = peer_state.writes;
  const std::uint64_t waiting_count = log_.head() - writes.sent;
  if (!peer_state.allows_deferral() || waiting_count >= settings_.ops_per_update ||
      awaits_counts(writes, writes.sent + 1))
    return serve(peer_state);
  if (waiting_count != 0)
    deferred_at_ = std::min(deferred_at_, next_multiple(now, settings_.defer_interval));
}

/// Sends the peer everything that the credit allows.
void room_directory::serve(peer& peer_state) {
  write_state& writes = peer_state.writes;
  if (!peer_state.is_up || !writes.serving) return;
  if (!log_.reaches_back_to(writes.sent)) {
    ++counters_.overflows;
    add_notice(notice_kind::overflowed, peer_state);
    show_gap(peer_state);
    return;
  }
  send_updates(peer_state);
  if (!writes.sync) return;
  send_parts(peer_state);
  send_updates(peer_state);
}

/// Makes the peer ask for what it lacks, with an empty update that skips a number. So even a peer
/// that has everything asks. It then gets the changes, or a sync if they are too old.
void room_directory::show_gap(peer& peer_state) {
  peer_state.writes = write_state{};
  post(peer_state, update{epoch_, /*round=*/0, log_.head() + 2, /*more=*/true, /*ask=*/false, {}});
}

/// Sends the changes that the credit allows. While `more` is set, the peer sends this node all
/// broadcasts.
void room_directory::send_updates(peer& peer_state) {
  write_state& writes = peer_state.writes;
  const std::uint64_t credit =
      settings_.in_flight -
      std::min<std::uint64_t>(settings_.in_flight, writes.sent - writes.acked);
  const std::uint64_t waiting = log_.head() - writes.sent;
  const bool has_more = waiting > credit || peer_state.unfiltered_from.has_value();
  std::uint64_t left = std::min(waiting, credit);
  // The peer already knows everything that this update would say.
  if (left == 0 && !writes.must_tell && has_more == writes.told_more) return;
  do {
    const std::uint64_t count = std::min<std::uint64_t>(left, settings_.ops_per_update);
    left -= count;
    send_update(peer_state, count, has_more || left > 0);
  } while (left > 0);
  writes.must_tell = writes.must_ask = false;
  writes.told_more = has_more;
}

/// Returns until when the update may wait for another write. Joins are urgent if the peer filters,
/// and counts may have a deadline. Leaves have none, because a peer that learns of them late only
/// sends some events in vain.
time_point room_directory::deadline_of(const update& outgoing, const peer& peer_state) const {
  const write_state& writes = peer_state.writes;
  const bool has_urgent_join = outgoing.first <= log_.last_join() && !peer_state.allows_deferral();
  if (writes.must_tell || outgoing.more || writes.told_more || has_urgent_join)
    return time_point::min();
  return awaits_counts(writes, outgoing.first) ? last_counts_.deadline : never;
}

/// Sends the next `count` changes, marked with `epoch_`, which identifies this run of the node.
/// `must_ask` makes the peer acknowledge at once. Most peers need the same update, so they share
/// its bytes.
void room_directory::send_update(peer& peer_state, std::size_t count, bool has_more) {
  write_state& writes = peer_state.writes;
  update outgoing{epoch_,
                  std::exchange(writes.answers, 0),
                  writes.sent + 1,
                  has_more,
                  writes.must_ask,
                  {},
                  /*can_defer=*/true};
  const update& previous = last_update_;
  const bool is_same = !last_update_bytes_.empty() && outgoing.round == 0 &&
                       previous.first == outgoing.first && previous.ops.size() == count &&
                       previous.more == has_more && previous.ask == outgoing.ask;
  const time_point deadline = deadline_of(outgoing, peer_state);
  writes.sent += count;
  ++counters_.updates_sent;
  if (is_same) {
    actions_.sends.push_back({peer_state.identity.id, last_update_bytes_, deadline});
    return;
  }
  for (std::uint64_t seq = outgoing.first; seq < outgoing.first + count; ++seq)
    outgoing.ops.push_back(log_.at(seq));
  post(peer_state, outgoing, deadline);
  if (outgoing.round != 0) return;
  last_update_ = std::move(outgoing);
  last_update_bytes_ = actions_.sends.back().frame;
}

std::vector<op> room_directory::content(std::uint32_t bucket) const {
  if (bucket == extras_bucket) return counts_.published();
  std::vector<op> rooms;
  for (const std::uint64_t hash : local_.published_in(bucket)) {
    rooms.push_back({hash, 0, op_kind::room_on});
  }
  return rooms;
}

/// Continues a sync as far as `parts_in_flight` allows. If no bucket differs, one empty part ends
/// it.
void room_directory::send_parts(peer& peer_state) {
  sync_job& job = *peer_state.writes.sync;
  bool last = job.buckets.empty() && job.sent == 0;
  if (last) {
    part nothing;
    send_part(peer_state, job, nothing, /*last=*/true);
  }
  while (!last && job.sent - job.acked < settings_.parts_in_flight) {
    send_some_parts(peer_state, job);
    last = job.buckets.empty();
  }
  if (!last) return;
  peer_state.writes.sync.reset();
  peer_state.writes.must_tell = true;
}

/// Sends one part with several complete buckets, or all parts of one large bucket together, so that
/// they describe the same state.
void room_directory::send_some_parts(peer& peer_state, sync_job& job) {
  part next_part;
  std::size_t size = 0;
  do {
    const std::uint32_t bucket = job.buckets.back();
    job.buckets.pop_back();
    section bucket_section{bucket, /*fresh=*/true, {}};
    for (const op& change : content(bucket)) {
      const std::size_t change_bytes = encoded_bytes(change, bucket);
      if (size > 0 && size + change_bytes > settings_.part_bytes) {
        if (!bucket_section.ops.empty())
          next_part.sections.push_back(
              std::exchange(bucket_section, {bucket, /*fresh=*/false, {}}));
        send_part(peer_state, job, next_part, /*last=*/false);
        size = 0;
      }
      size += change_bytes;
      bucket_section.ops.push_back(change);
    }
    next_part.sections.push_back(std::move(bucket_section));
  } while (!job.buckets.empty() && size < settings_.part_bytes);
  send_part(peer_state, job, next_part, job.buckets.empty());
}

void room_directory::send_part(peer& peer_state, sync_job& job, part& next_part, bool last) {
  next_part.epoch = epoch_;
  next_part.round = job.round;
  next_part.index = job.sent++;
  next_part.seq = log_.head();
  next_part.last = last;
  post(peer_state, std::exchange(next_part, {}));
  ++counters_.parts_sent;
}

time_point room_directory::next_digest_at(time_point now) const {
  return next_multiple(now + settings_.digest_interval / 2, settings_.digest_interval);
}

/// Sends the periodic digest, unless changes are in flight, which the peer would then take for
/// lost. If the peer has acknowledged nothing since the last call, they really are lost, and the
/// digest is sent.
void room_directory::send_digest(peer& peer_state, time_point now) {
  peer_state.digest_at = next_digest_at(now);
  if (peer_state.allows_deferral()) serve(peer_state);
  write_state& writes = peer_state.writes;
  const std::uint64_t progress = writes.acked + (writes.sync ? writes.sync->acked + 1 : 0);
  const bool is_busy = writes.serving && (writes.sync || writes.sent < log_.head());
  const bool is_moving = std::exchange(writes.progress, progress) != progress;
  if (!is_busy || !is_moving) post(peer_state, digest{epoch_, log_.head(), digests_.root()});
}

}  // namespace gossamer::directory
