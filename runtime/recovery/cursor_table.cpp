// Finds out whether sessions lost messages of an unreachable node, the origin, while they moved
// between two other nodes.
#include "runtime/recovery/cursor_table.hpp"

#include "runtime/base/check.hpp"
#include "runtime/directory/key.hpp"

#include <algorithm>

namespace gossamer::session_recovery {

bool skips(const cursor_list& cursors, const node_id& origin, std::uint64_t serial) {
  return std::ranges::any_of(cursors, [&](const auto& cursor) {
    return cursor->place.origin == origin && serial <= cursor->place.through;
  });
}

void retire_closed(cursor_list& cursors) {
  for (auto& cursor : cursors) {
    if (cursor->state == cursor_state::open) continue;
    auto retired = std::make_shared<origin_cursor>();
    retired->place = cursor->place;
    retired->state = cursor_state::retired;
    cursor = std::move(retired);
  }
}

std::vector<cursor_place> places_of(const cursor_list& cursors) {
  std::vector<cursor_place> places;
  for (const auto& cursor : cursors) {
    if (cursor->state != cursor_state::retired) places.push_back(cursor->place);
  }
  return places;
}

// -- origins --------------------------------------------------------------------------------------

void cursor_table::hear_removal(const node_id& origin, std::uint64_t serial, std::string_view nsp,
                                const std::vector<std::string>& rooms) {
  const directory::key_maker key_maker(directory::key_secret{});
  std::vector<std::uint64_t> keys;
  if (rooms.empty()) keys.push_back(key_maker.nsp(nsp));
  for (const auto& room : rooms) keys.push_back(key_maker.room(nsp, room).hash);
  removals_[origin].add(serial, keys);
}

void cursor_table::hear(const node_id& origin, std::uint64_t serial) {
  std::uint64_t& last = last_serials_[origin];
  last = std::max(last, serial);
}

template <class StateOf>
void cursor_table::review(const node_id& origin, StateOf state_of) {
  const auto origin_entry = open_.find(origin);
  if (origin_entry == open_.end()) return;
  std::erase_if(origin_entry->second.by_number, [&](const auto& entry) {
    const auto cursor = entry.second.lock();
    if (cursor == nullptr) return true;
    const cursor_state next = state_of(cursor->place);
    if (next != cursor_state::open) close(*cursor, next);
    return next != cursor_state::open;
  });
  if (origin_entry->second.by_number.empty()) open_.erase(origin_entry);
}

void cursor_table::hear_uncounted(const node_id& origin) {
  review(origin, [](const cursor_place&) { return cursor_state::lacks_removals; });
}

// Returns true if this node already knows that the session has missed a removal: one that came here
// before the session, or will never come. A query would be too slow, because the session could get
// events before the answer.
bool cursor_table::lacks_removal(const cursor_place& place, std::string_view nsp,
                                 const offered_session& session) const {
  const auto* const origin = roster_.find(place.origin);
  if (origin != nullptr && place.after < origin->missed_removal) return true;
  const auto removals = removals_.find(place.origin);
  if (removals == removals_.end()) return false;
  const directory::key_maker key_maker(directory::key_secret{});
  std::vector keys{key_maker.nsp(nsp), key_maker.room(nsp, session.id.text()).hash};
  for (const auto& room : session.rooms) keys.push_back(key_maker.room(nsp, room).hash);
  return removals->second.selects(keys, place.after, place.through);
}

// Closes the cursors that the new roster decides, and forgets origins some time after they have
// gone.
void cursor_table::set_roster(const cluster::roster& members, time_point now) {
  for (const auto& peer : members.peers) {
    hear(peer.id, peer.first_serial);
    if (roster_.find(peer.id) == nullptr) lost(peer.id);
  }
  for (const node_id& id : members.absent) hear(id, 0);
  roster_ = members;
  for (const auto& peer : members.peers) {
    review(peer.id, [&](const cursor_place& place) {
      return place.after < peer.missed_removal ? cursor_state::lacks_removals : cursor_state::open;
    });
  }
  for (auto entry = last_serials_.begin(); entry != last_serials_.end();) {
    const node_id id = (entry++)->first;
    if (id == members.self || members.find(id) != nullptr ||
        std::ranges::binary_search(members.absent, id)) {
      gone_since_.erase(id);
      continue;
    }
    if (now - gone_since_.try_emplace(id, now).first->second < remember_gone_for) continue;
    gone_since_.erase(id);
    last_serials_.erase(id);
    removals_.erase(id);
  }
  for (auto entry = open_.begin(); entry != open_.end();)
    close_unanswered(node_id((entry++)->first));
}

// Closes the cursors of an origin that has gone or is given up. A node that crashes may lose its
// last events anyway, so missing events are a gap only if it held some, or later ones have arrived.
// The other cursors of an origin that is given up stay open, because it may return.
void cursor_table::close_unanswered(const node_id& origin) {
  if (roster_.find(origin) != nullptr) return;
  const bool has_gone = gone_since_.contains(origin);
  const bool held_events = std::ranges::contains(roster_.ended_holding, origin);
  if (!has_gone && !held_events && !std::ranges::binary_search(roster_.given_up, origin)) return;
  review(origin, [&](const cursor_place& place) {
    if (held_events || place.had_later || last_serials_.at(origin) > place.through)
      return cursor_state::lacks_events;
    return has_gone ? cursor_state::complete : cursor_state::open;
  });
}

void cursor_table::lost(const node_id& peer_id) {
  if (const auto found = open_.find(peer_id); found != open_.end()) found->second.asked_through = 0;
}

// -- cursors --------------------------------------------------------------------------------------

cursor_list cursor_table::open(const std::string& nsp, const offered_session& session,
                               const std::vector<cursor_place>& carried,
                               const transfer_cuts& cuts) {
  cursor_list cursors;
  const auto add = [&](cursor_place place) {
    const auto serial_entry = cuts.target_serials.find(place.origin);
    place.through = std::max(place.through,
                             serial_entry == cuts.target_serials.end() ? 0 : serial_entry->second);
    if (lacks_removal(place, nsp, session)) {
      auto ended = std::make_shared<origin_cursor>();
      ended->state = cursor_state::lacks_removals;
      return cursors.push_back(std::move(ended));
    }
    auto cursor = cursor_at(nsp, place);
    cursor->rooms.emplace(session.id.text());
    cursor->rooms.insert(session.rooms.begin(), session.rooms.end());
    cursors.push_back(std::move(cursor));
    close_unanswered(place.origin);  // The origin may have ended while the session was under way.
  };
  for (const origin_cut& cut : cuts.source_cuts) {
    const auto earlier = std::ranges::find(carried, cut.origin, &cursor_place::origin);
    if (earlier != carried.end()) {
      add({cut.origin, earlier->after, std::max(earlier->through, cut.serial),
           earlier->had_later || cut.serial > earlier->through});
    } else if (!cut.has_barrier) {
      add({cut.origin, cut.serial, cut.serial});
    }
  }
  const std::size_t count_max = cursors.size() + unknown_origins_max;
  for (const cursor_place& place : carried) {
    const bool is_cut = std::ranges::contains(cuts.source_cuts, place.origin, &origin_cut::origin);
    if (!is_cut && cursors.size() < count_max) add(place);
  }
  return cursors;
}

std::shared_ptr<cursor_table::shared_cursor> cursor_table::cursor_at(const std::string& nsp,
                                                                     const cursor_place& place) {
  constexpr int candidates_max = 16;
  open_cursors& cursors = open_[place.origin];
  auto candidate = cursors.by_number.rbegin();
  for (int i = 0; i < candidates_max && candidate != cursors.by_number.rend(); ++i, ++candidate) {
    auto cursor = candidate->second.lock();
    if (cursor == nullptr || cursor->query.number != 0 || cursor->rooms.size() >= rooms_max)
      continue;
    if (cursor->place == place && cursor->query.nsp == nsp) return cursor;
  }
  if (cursors.by_number.size() >= cursors.prune_at) {
    std::erase_if(cursors.by_number, [](const auto& entry) { return entry.second.expired(); });
    cursors.prune_at = 2 * cursors.by_number.size();
  }
  auto created = std::make_shared<shared_cursor>();
  created->place = place;
  // The query's number stays 0 until `take` first sends it.
  created->query = {nsp, 0, place.after, place.through};
  cursors.by_number.emplace(++last_number_, created);
  return created;
}

void cursor_table::receive(const node_id& sender, const cluster::cursor_answer& answer) {
  const auto origin_entry = open_.find(sender);
  if (origin_entry == open_.end()) return;
  const auto query_entry = origin_entry->second.by_number.extract(answer.number);
  if (origin_entry->second.by_number.empty()) open_.erase(origin_entry);
  const auto cursor = query_entry ? query_entry.mapped().lock() : nullptr;
  if (cursor == nullptr) return;
  close(*cursor, answer.lacks_removals ? cursor_state::lacks_removals
                 : answer.lacks_events ? cursor_state::lacks_events
                                       : cursor_state::complete);
}

void cursor_table::close(shared_cursor& cursor, cursor_state state) {
  GOSSAMER_CHECK(cursor.state == cursor_state::open && state != cursor_state::open);
  cursor.state = state;
  cursor.rooms.clear();
  if (state == cursor_state::lacks_events) effects_.gaps.insert(cursor.place.origin);
  effects_.lacks_removals |= state == cursor_state::lacks_removals;
}

cursor_table::effects cursor_table::take() {
  for (auto& [origin, cursors] : open_) {
    // A session can come to the origin of its cursor, so this node may have to ask itself.
    if (roster_.find(origin) == nullptr && origin != roster_.self) continue;
    for (auto entry = cursors.by_number.upper_bound(cursors.asked_through);
         entry != cursors.by_number.end(); ++entry) {
      const auto cursor = entry->second.lock();
      if (cursor == nullptr) continue;
      cursor->query.number = entry->first;
      auto& query = effects_.queries.emplace_back(origin, cursor->query).second;
      query.rooms.assign(cursor->rooms.begin(), cursor->rooms.end());
    }
    cursors.asked_through = last_number_;
  }
  return std::exchange(effects_, {});
}

void cursor_table::audit() const {
  for (const auto& [origin, cursors] : open_) {
    GOSSAMER_CHECK(!cursors.by_number.empty() && cursors.asked_through <= last_number_);
    for (const auto& [number, weak] : cursors.by_number) {
      const auto cursor = weak.lock();
      if (cursor == nullptr) continue;
      GOSSAMER_CHECK(cursor->state == cursor_state::open && cursor->place.origin == origin);
      GOSSAMER_CHECK(cursor->query.number == 0 || cursor->query.number == number);
    }
  }
  for (const auto& [id, since] : gone_since_) GOSSAMER_CHECK(last_serials_.contains(id));
}

}  // namespace gossamer::session_recovery
