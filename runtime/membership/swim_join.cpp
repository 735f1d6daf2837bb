// Decides whether a node may become a member, by its clock, its release, its versions and the room
// in the table. Clocks matter because the *epoch*, which orders the boots at one address, is their
// start time.
#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <utility>

namespace gossamer::membership {

using std::chrono::microseconds;

/// Stores the present wall time. If the clock was corrected before this node joined, the boot epoch
/// comes from the wrong clock, so the node takes a new id and epoch.
void swim::read_clock(time_point now, std::uint64_t wall_microseconds) {
  const bool corrected = differs_too_much(clock_ahead(wall_microseconds, now));
  wall_microseconds_ = wall_microseconds;
  wall_read_at_ = now;
  if (!corrected || !running_ || joined_) return;
  self_.epoch = 0;
  renew_self(now);
  // Another boot at this address may still contest the new epoch, so the next renewal must not
  // wait.
  renewed_at_.reset();
}

std::uint64_t swim::wall_at(time_point now) const {
  const auto passed = std::chrono::duration_cast<microseconds>(now - wall_read_at_);
  return wall_microseconds_ + static_cast<std::uint64_t>(passed.count());
}

/// How far `wall_microseconds` is ahead of this node's clock; negative if it is behind.
microseconds swim::clock_ahead(std::uint64_t wall_microseconds, time_point now) const {
  return microseconds(static_cast<std::int64_t>(wall_microseconds - wall_at(now)));
}

bool swim::differs_too_much(microseconds ahead) {
  return ahead > clock_difference_max || ahead < -clock_difference_max;
}

/// Returns why this node cannot accept a member's record, whoever passes it on, or else nothing.
std::optional<refusal> swim::fault_of(const member_record& record, time_point now) const {
  if (!self_.versions.overlaps(record.versions) || settings_.is_outdated(record.metadata))
    return refusal::versions;
  if (record.epoch > wall_at(now) + static_cast<std::uint64_t>(epoch_ahead_max.count())) {
    return refusal::epoch;
  }
  return std::nullopt;
}

/// Returns why this node does not accept the sender of an offer, or else nothing. Only unknown
/// nodes are judged by their clock, because a membership does not end when a clock steps. Both
/// nodes get the same result, so neither becomes a member of the other.
std::optional<refusal> swim::objection(const sync_offer& offer, time_point now) const {
  if (table_.find(offer.source.id) != nullptr) return std::nullopt;
  if (differs_too_much(clock_ahead(offer.clock, now))) return refusal::clock;
  if (table_.live().size() >= member_table::members_max) return refusal::full;
  return fault_of(offer.source, now);
}

/// Counts and reports that this node does not accept `record`.
void swim::refuse(const member_record& record, refusal reason, time_point now,
                  microseconds clock_ahead) {
  if (settings_.is_outdated(record.metadata)) return refuse_outdated(record, now);
  switch (reason) {
    case refusal::clock: ++counters_.wrong_clock; break;
    case refusal::epoch: ++counters_.absurd_epoch; break;
    case refusal::versions: ++counters_.incompatible; break;
    case refusal::full: ++counters_.table_full; break;
    case refusal::other: break;
  }
  notify_rarely(
      {notice_kind::refused, record, reason, std::chrono::duration_cast<seconds>(clock_ahead)},
      now);
}

void swim::refuse_outdated(const member_record& record, time_point now) {
  ++counters_.incompatible;
  notify_rarely({notice_kind::outdated, record}, now);
  if (!actions_.outdated) actions_.outdated = record;
}

actions swim::met_outdated(time_point now, const member_record& peer) {
  if (running_) refuse_outdated(peer, now);
  return take_actions(now);
}

/// Reports that another node does not accept this node. Nothing else is needed, because this node
/// keeps offering syncs until an offer is accepted.
void swim::on(const sync_refused& incoming, const arrival&, time_point now) {
  ++counters_.refused_by_others;
  const auto ahead = std::chrono::duration_cast<seconds>(clock_ahead(incoming.clock, now));
  notify_rarely({notice_kind::refused_by, incoming.source, incoming.reason, ahead}, now);
}

}  // namespace gossamer::membership
