// Keeps the members in step with their indexes: by address, living or gone (dead or left), and the
// *digest*, a hash of the living members by which two nodes compare their tables.
#include "runtime/membership/member_table.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

member* member_table::find(const node_id& id) {
  const auto entry = members_.find(id);
  return entry == members_.end() ? nullptr : entry->second.get();
}

const member* member_table::find(const node_id& id) const {
  const auto entry = members_.find(id);
  return entry == members_.end() ? nullptr : entry->second.get();
}

member* member_table::holder(const address& endpoint) {
  const auto entry = holders_.find(endpoint);
  return entry == holders_.end() ? nullptr : entry->second;
}

const member* member_table::holder(const address& endpoint) const {
  const auto entry = holders_.find(endpoint);
  return entry == holders_.end() ? nullptr : entry->second;
}

member* member_table::insert(const member_record& record, time_point now) {
  if (live_.size() >= members_max) return nullptr;
  auto [entry, added] = members_.try_emplace(record.id, std::make_unique<member>());
  GOSSAMER_CHECK(added);
  member& peer = *entry->second;
  peer.record = record;
  peer.since = now;
  holders_[record.endpoint] = &peer;
  enter_live(peer);
  return &peer;
}

void member_table::update(member& peer, const member_record& record) {
  GOSSAMER_CHECK(peer.record.id == record.id);
  if (peer.is_live()) digest_ ^= digest_of(peer.record) ^ digest_of(record);
  if (peer.record.endpoint != record.endpoint) {
    if (holder(peer.record.endpoint) == &peer) holders_.erase(peer.record.endpoint);
    holders_[record.endpoint] = &peer;
  }
  peer.record = record;
}

void member_table::set_state(member& peer, status state, time_point now) {
  if (peer.state == state) return;
  const bool was_live = peer.is_live();
  peer.state = state;
  peer.since = now;
  if (state != status::suspect) peer.suspected.reset();
  if (was_live == peer.is_live()) return;
  if (was_live) {
    leave_live(peer);
    gone_ids_.push_back(peer.record.id);
  } else {
    gone_ids_.erase(std::find(gone_ids_.begin(), gone_ids_.end(), peer.record.id));
    enter_live(peer);
  }
}

void member_table::forget(time_point now, duration age_max, std::size_t count_max) {
  while (!gone_ids_.empty()) {
    const auto entry = members_.find(gone_ids_.front());
    const bool too_old = now - entry->second->since >= age_max;
    if (gone_ids_.size() <= count_max && !too_old) return;
    const address& endpoint = entry->second->record.endpoint;
    if (holder(endpoint) == entry->second.get()) holders_.erase(endpoint);
    members_.erase(entry);
    gone_ids_.pop_front();
  }
}

std::vector<member*> member_table::pick(random_source& random, std::size_t count,
                                        const std::function<bool(const member&)>& is_eligible) {
  std::vector<member*> picked;
  for (std::size_t i = 0; i < live_.size() && picked.size() < count; ++i) {
    // A Fisher-Yates shuffle that stops as soon as enough members are found.
    const auto other = i + static_cast<std::size_t>(random.below(live_.size() - i));
    std::swap(live_[i], live_[other]);
    live_[i]->live_slot = i;
    live_[other]->live_slot = other;
    if (is_eligible(*live_[i])) picked.push_back(live_[i]);
  }
  return picked;
}

std::uint64_t member_table::digest_of(const member_record& record) {
  std::uint64_t mixed = record.id.low ^ (record.id.high * 0x9e3779b97f4a7c15U);
  mixed += record.incarnation * 0xbf58476d1ce4e5b9U;
  mixed = (mixed ^ (mixed >> 30U)) * 0x94d049bb133111ebU;
  return mixed ^ (mixed >> 31U);
}

void member_table::enter_live(member& peer) {
  peer.live_slot = live_.size();
  live_.push_back(&peer);
  digest_ ^= digest_of(peer.record);
}

void member_table::leave_live(member& peer) {
  live_[peer.live_slot] = live_.back();
  live_[peer.live_slot]->live_slot = peer.live_slot;
  live_.pop_back();
  digest_ ^= digest_of(peer.record);
}

}  // namespace gossamer::membership
