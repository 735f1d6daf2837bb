// Follows the members of the cluster: adds and removes peers, gives each a slot for its table of
// rooms, and indexes the tags by which their socket ids are recognised.
#include "runtime/directory/room_directory.hpp"

#include <algorithm>
#include <set>

namespace gossamer::directory {

actions room_directory::member_changed(time_point now, member_change change,
                                       const member& identity) {
  const auto entry = peers_.find(identity.id);
  switch (change) {
    case member_change::up: meet(now, identity); break;
    case member_change::updated:
      if (entry != peers_.end()) set_tags(entry->second, identity.tags);
      break;
    case member_change::suspected:
    case member_change::recovered: break;
    case member_change::down:
      if (entry != peers_.end() && entry->second.is_up) lose(now, entry->second);
      break;
    case member_change::left:
    case member_change::replaced: purge(identity.id); break;
  }
  return finish(now);
}

/// Adds a member that is up, or revives it. A higher epoch means a restart, which voids its table.
void room_directory::meet(time_point now, const member& identity) {
  if (identity.id == self_) return;
  const auto entry = peers_.find(identity.id);
  if (entry != peers_.end()) {
    if (identity.epoch < entry->second.identity.epoch) return;
    if (identity.epoch == entry->second.identity.epoch) {
      come_back(now, entry->second, identity);
      return;
    }
    purge(identity.id);
  }
  if (peers_.size() >= settings_.peers_max) purge_oldest_dead();
  if (peers_.size() >= settings_.peers_max) {
    ++counters_.unplaced;
    return;
  }
  peer& peer_state = peers_[identity.id];
  peer_state.identity = identity;
  peer_state.confirmed = log_.head();
  peer_state.awaited_since = now;
  peer_state.digest_at = next_digest_at(now);
  place(now, peer_state);
  if (!peer_state.reads.slot) {
    ++counters_.unplaced;
    add_notice(notice_kind::unplaced, peer_state);
  }
}

void room_directory::come_back(time_point now, peer& peer_state, const member& identity) {
  set_tags(peer_state, identity.tags);
  if (peer_state.is_up) return;
  peer_state.is_up = true;
  peer_state.too_large = false;
  peer_state.purge_at = never;
  peer_state.digest_at = next_digest_at(now);
  if (!peer_state.reads.slot) {
    place(now, peer_state);
    return;
  }
  // The peer's table is still here. Only the changes since its death are missing.
  remote_.set_counting(*peer_state.reads.slot, true);
  refresh(peer_state);
  ask(peer_state, now);
}

/// Marks a peer as dead, although it may only be cut off. It gets no more frames, and its table is
/// kept for its return.
void room_directory::lose(time_point now, peer& peer_state) {
  peer_state.is_up = false;
  peer_state.purge_at = now + settings_.dead_hold;
  peer_state.writes = write_state{};
  peer_state.reads.attached = peer_state.reads.current = false;
  peer_state.reads.round = 0;
  peer_state.reads.ack_at = peer_state.reads.ack_deadline = peer_state.reads.retry_at = never;
  if (peer_state.reads.slot) remote_.set_counting(*peer_state.reads.slot, false);
  refresh(peer_state);
}

void room_directory::purge(const node_id& id) {
  const auto entry = peers_.find(id);
  if (entry == peers_.end()) return;
  peer& peer_state = entry->second;
  ++counters_.purges;
  add_notice(notice_kind::purged, peer_state);
  peer_state.is_up = peer_state.told_synced = false;
  unplace(peer_state);
  expected_.forget(id);
  peers_.erase(entry);
}

/// Purges the peer that has been dead for longest, to make space for a living one.
void room_directory::purge_oldest_dead() {
  const auto dead = std::min_element(peers_.begin(), peers_.end(), [](auto& a, auto& b) {
    return a.second.purge_at < b.second.purge_at;
  });
  if (dead != peers_.end() && dead->second.purge_at != never) purge(dead->first);
}

/// Gives the peer a table if there is a free slot. If not, dead peers lose theirs first.
void room_directory::place(time_point now, peer& peer_state) {
  peer_state.reads = read_state{};
  peer_state.reads.choice = filter_choice(traffic_, now);
  peer_state.reads.slot = remote_.take_slot();
  if (peer_state.reads.slot) {
    by_slot_.resize(std::max(by_slot_.size(), *peer_state.reads.slot + 1));
    by_slot_[*peer_state.reads.slot] = &peer_state;
    set_tags(peer_state, peer_state.identity.tags);
    ask(peer_state, now);
  } else if (!remote_.sweeping()) {
    purge_oldest_dead();
  }
  refresh(peer_state);
}

/// Gives the slots that have become free to living peers without one.
void room_directory::place_waiting(time_point now) {
  for (auto& [id, peer_state] : peers_) {
    if (!peer_state.is_up || peer_state.reads.slot || peer_state.too_large) continue;
    place(now, peer_state);
    if (!peer_state.reads.slot) return;
  }
}

/// Takes the peer's table away. Queries no longer use it at once.
void room_directory::unplace(peer& peer_state) {
  if (peer_state.reads.slot) {
    const std::size_t slot = *peer_state.reads.slot;
    // The peer keeps its tags, in case it gets another slot later.
    const std::vector<node_tag> tags = peer_state.identity.tags;
    set_tags(peer_state, {});
    peer_state.identity.tags = tags;
    remote_.give_up(slot);
    by_slot_[slot] = nullptr;
    filtered_.remove(slot);
    everything_.remove(slot);
  }
  peer_state.reads = read_state{};
  refresh(peer_state);
}

/// Updates the sets that `targets` uses, after a change of the peer's state.
void room_directory::refresh(peer& peer_state) {
  const bool synced = peer_state.is_up && peer_state.reads.synced();
  const auto listed = std::find(slotless_.begin(), slotless_.end(), peer_state.identity.id);
  if (listed != slotless_.end()) slotless_.erase(listed);
  if (peer_state.is_up && !peer_state.reads.slot) slotless_.push_back(peer_state.identity.id);
  if (peer_state.reads.slot) {
    const bool is_filtered = synced && peer_state.reads.choice.filters();
    filtered_.remove(*peer_state.reads.slot);
    everything_.remove(*peer_state.reads.slot);
    if (peer_state.is_up) (is_filtered ? filtered_ : everything_).add(*peer_state.reads.slot);
  }
  if (synced == peer_state.told_synced) return;
  peer_state.told_synced = synced;
  add_notice(synced ? notice_kind::synced : notice_kind::lost_sync, peer_state);
}

void room_directory::set_tags(peer& peer_state, const std::vector<node_tag>& tags) {
  if (peer_state.reads.slot) {
    const std::size_t slot = *peer_state.reads.slot;
    for (const node_tag tag : peer_state.identity.tags) {
      const auto entry = by_tag_.find(tag.value);
      if (entry == by_tag_.end()) continue;
      entry->second.remove(slot);
      if (entry->second.empty()) by_tag_.erase(entry);
    }
    for (const node_tag tag : tags) by_tag_[tag.value].add(slot);
  }
  peer_state.identity.tags = tags;
}

actions room_directory::link_lost(time_point now, const node_id& id) {
  const auto entry = peers_.find(id);
  if (entry == peers_.end() || !entry->second.is_up) return finish(now);
  peer& peer_state = entry->second;
  // The peer may not have noticed the break, and would wait for changes in vain.
  show_gap(peer_state);
  ask(peer_state, now);
  return finish(now);
}

actions room_directory::frames_lost(time_point now, const node_id& id) {
  const auto entry = peers_.find(id);
  if (entry != peers_.end()) ask(entry->second, now);
  return finish(now);
}

actions room_directory::reconcile(time_point now, std::span<const member> living) {
  std::set<node_id> ids;
  for (const member& identity : living) ids.insert(identity.id);
  for (auto& [id, peer_state] : peers_) {
    if (peer_state.is_up && !ids.contains(id)) lose(now, peer_state);
  }
  for (const member& identity : living) meet(now, identity);
  return finish(now);
}

actions room_directory::renew(time_point now, const node_id& id, std::uint64_t epoch) {
  self_ = id;
  epoch_ = epoch;
  log_.restart();
  last_counts_.seq = 0;
  // The cached bytes contain the old epoch.
  last_update_bytes_ = {};
  for (auto& [other, peer_state] : peers_) {
    peer_state.writes = write_state{};
    peer_state.confirmed = log_.head();
    peer_state.awaited_since = now;
    peer_state.deferred_from = peer_state.deferred_through = 0;
    peer_state.unfiltered_from.reset();
    peer_state.unfiltered_until = never;
    if (peer_state.is_up) ask(peer_state, now);
  }
  return finish(now);
}

}  // namespace gossamer::directory
