// Handles what SWIM says about this node itself: refutes false suspicions, settles conflicts over
// its address, name or *tag* (the number that marks its session ids), and announces its leave.
#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

/// Refutes a claim that this node is suspect or dead, or has an incarnation that it never had, by
/// announcing a higher incarnation. Claims from before the last refutation are ignored, because
/// answering them causes storms of messages. Returns true if it has refuted the claim.
bool swim::refute(std::uint64_t incarnation, const arrival& origin) {
  if (leaving_ || unwell_ || incarnation < self_.incarnation) return false;
  if (absurd_jump(incarnation, self_.incarnation)) return false;
  ++counters_.refutations;
  health_.worsen(1);
  raise_incarnation(incarnation);
  notify(notice_kind::refuted, self_);
  if (origin.transport == channel::link) reply(origin, encode(alive{self_}));
  return true;
}

void swim::raise_incarnation(std::uint64_t above) {
  // An unwell (stalled) node must seem dead, and a higher incarnation would refute its suspicion.
  // When the node is well again, it announces all changes at once.
  if (unwell_) return;
  self_.incarnation = std::max(self_.incarnation, above) + 1;
  spread_self();
}

actions swim::unwell(time_point now, bool is_unwell) {
  if (std::exchange(unwell_, is_unwell) == is_unwell || !running_ || leaving_)
    return take_actions(now);
  // Other members may not have sent updates to a node that seemed dead.
  distrust_view(now);
  if (!unwell_) {
    raise_incarnation(self_.incarnation);
    sync_at_ = now;
  }
  return take_actions(now);
}

/// Another boot claims this node's address. An earlier boot has ended, and does not matter. A later
/// boot means that this node's clock was behind when it booted, so this node takes an epoch after
/// that of the other boot.
void swim::contest_address(const member_record& record, time_point now) {
  if (leaving_ || unwell_) return;
  if (booted_after(self_, record)) {
    ++counters_.stale_epoch;
    return;
  }
  // Remember this epoch even if there is no renewal now. Any earlier epoch would lead to another
  // renewal.
  contested_epoch_ = std::max(contested_epoch_, record.epoch);
  if (renewed_at_ && now - *renewed_at_ < seconds(10)) {
    notify_rarely({notice_kind::address_contest, record, {}, {}}, now);
    return;
  }
  renew_self(now);
}

/// Gives this node a new id and a later epoch, so that the other members see it as a new boot.
void swim::renew_self(time_point now) {
  renewed_at_ = now;
  rumours_.forget(self_.id);
  self_.id = {random_.next() | 1U, random_.next()};
  self_.epoch = next_epoch(std::max(self_.epoch, contested_epoch_), wall_at(now));
  self_.incarnation = 0;
  notify(notice_kind::renewed, self_);
  spread_self();
  // This node is now the later boot in each conflict over a tag or name, so it must give way.
  for (const member* peer : table_.live()) resolve_tag_and_name(*peer, now);
  if (!joined_) join_at_ = now;
}

/// If another member has the same tag or name, the later boot gives way.
void swim::resolve_tag_and_name(const member& peer, time_point now) {
  const member_record& record = peer.record;
  const bool later = booted_after(self_, record);
  if (later && record.tag == self_.tag) change_tag();
  if (record.name != self_.name || leaving_) return;
  if (later) {
    if (!settings_.is_replacement || record.endpoint.ip != self_.endpoint.ip) twin_ = record.id;
  } else {
    notify_rarely({notice_kind::name_conflict, record, {}, {}}, now);
  }
}

void swim::change_tag() {
  auto& former = self_.former_tags;
  if (former.size() == former_tags_max) former.erase(former.begin());
  former.push_back(self_.tag);
  do {
    self_.tag = {static_cast<std::uint32_t>(random_.below(node_tag_max + 1ULL))};
  } while (self_.tag == former.back() || with_tag(self_.tag).size() > 1);
  raise_incarnation(self_.incarnation);
  notify(notice_kind::tag_changed, self_);
}

actions swim::set_metadata(time_point now, std::string metadata) {
  metadata.resize(std::min(metadata.size(), metadata_bytes_max));
  if (metadata != self_.metadata) {
    self_.metadata = std::move(metadata);
    raise_incarnation(self_.incarnation);
  }
  return take_actions(now);
}

actions swim::drain(time_point now) {
  if (!self_.leaving) {
    self_.leaving = true;
    raise_incarnation(self_.incarnation);
  }
  return take_actions(now);
}

actions swim::leave(time_point now) {
  if (std::exchange(outside_wait_, std::nullopt) && !running_)
    notify(notice_kind::left_cluster, self_);
  begin_leave(now);
  return take_actions(now);
}

actions swim::move_to(time_point now, const address& endpoint) {
  self_.endpoint = endpoint;
  if (!running_ || leaving_) return take_actions(now);
  raise_incarnation(self_.incarnation);
  for (const member* peer : live()) offer_to(peer->record.endpoint, version_for(*peer), now);
  return take_actions(now);
}

void swim::begin_leave(time_point now) {
  if (leaving_ || !running_) return;
  leaving_ = true;
  self_.leaving = true;
  const dead goodbye{self_.id, self_.incarnation, self_.id};
  const std::string notice = encode(goodbye);
  rumours_.replace(self_.id, notice);
  // The notice also goes directly to some members. In a small cluster, where gossip is most likely
  // to miss a member, that reaches all members.
  const std::size_t direct_count = std::min(live().size(), retransmits(settings_.timing, size()));
  for (const member* peer : live().first(direct_count))
    post(peer->record.endpoint, begin_packet(version_for(*peer)) + notice);
  // A firewall may pass only TCP.
  for (const member* peer : live()) {
    if (peer->link_heard_at) post_reliable(peer->record.endpoint, version_for(*peer), goodbye);
  }
  leave_at_ = now + settings_.timing.leave_linger;
  probe_at_ = sync_at_ = heal_at_ = absent_at_ = join_at_ = never;
  probe_.reset();
}

void swim::run_leave(time_point now) {
  if (now < leave_at_) return;
  leave_at_ = never;
  running_ = false;
  if (outside_wait_) forget_members(now);
  notify(notice_kind::left_cluster, self_);
}

actions swim::rejoin(time_point now) {
  if (!leaving_) return take_actions(now);
  leaving_ = joined_ = false;
  self_.leaving = false;
  leave_at_ = never;
  renewed_at_.reset();
  expiries_.clear();
  relays_.clear();
  renew_self(now);
  return start(now);
}

}  // namespace gossamer::membership
