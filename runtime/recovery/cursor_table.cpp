#include "runtime/recovery/cursor_table.hpp"

#include "runtime/base/check.hpp"
#include "runtime/directory/key.hpp"

#include <algorithm>

namespace gossamer::session_recovery {

bool skips(const cursor_list& cursors, const node_id& origin, std::uint64_t serial) {
  return std::ranges::any_of(cursors, [&](const auto& one) {
    return one->place.origin == origin && serial <= one->place.through;
  });
}

void retire_closed(cursor_list& cursors) {
  for (auto& one : cursors) {
    if (one->state == cursor_state::open) continue;
    auto own = std::make_shared<origin_cursor>();
    own->place = one->place;
    own->state = cursor_state::retired;
    one = std::move(own);
  }
}

std::vector<cursor_place> places_of(const cursor_list& cursors) {
  std::vector<cursor_place> places;
  for (const auto& one : cursors) {
    if (one->state != cursor_state::retired) places.push_back(one->place);
  }
  return places;
}

// -- origins --------------------------------------------------------------------------------------

void cursor_table::hear_removal(const node_id& origin, std::uint64_t serial, std::string_view nsp,
                                const std::vector<std::string>& rooms) {
  const directory::key_maker make(directory::key_secret{});
  std::vector<std::uint64_t> keys;
  if (rooms.empty()) keys.push_back(make.nsp(nsp));
  for (const auto& room : rooms) keys.push_back(make.room(nsp, room).hash);
  removals_[origin].add(serial, keys);
}

void cursor_table::hear(const node_id& origin, std::uint64_t serial) {
  std::uint64_t& last = heard_[origin];
  last = std::max(last, serial);
}

template <class StateOf>
void cursor_table::review(const node_id& origin, StateOf state_of) {
  const auto all = open_.find(origin);
  if (all == open_.end()) return;
  std::erase_if(all->second.by_number, [&](const auto& entry) {
    const auto one = entry.second.lock();
    if (one == nullptr) return true;
    const cursor_state next = state_of(one->place);
    if (next != cursor_state::open) close(*one, next);
    return next != cursor_state::open;
  });
  if (all->second.by_number.empty()) open_.erase(all);
}

void cursor_table::hear_uncounted(const node_id& origin) {
  review(origin, [](const cursor_place&) { return cursor_state::lacks_removals; });
}

// A removal that has come before the session, or will never come, needs no query. Events could
// precede its answer.
bool cursor_table::lacks_removal(const cursor_place& place, std::string_view nsp,
                                 const offered_session& session) const {
  const auto* const origin = roster_.find(place.origin);
  if (origin != nullptr && place.after < origin->missed_removal) return true;
  const auto heard = removals_.find(place.origin);
  if (heard == removals_.end()) return false;
  const directory::key_maker make(directory::key_secret{});
  std::vector keys{make.nsp(nsp), make.room(nsp, session.id.text()).hash};
  for (const auto& room : session.rooms) keys.push_back(make.room(nsp, room).hash);
  return heard->second.selects(keys, place.after, place.through);
}

void cursor_table::set_roster(const cluster::roster& now, time_point time) {
  for (const auto& one : now.peers) {
    hear(one.id, one.first_serial);
    if (roster_.find(one.id) == nullptr) lost(one.id);
  }
  for (const node_id& id : now.absent) hear(id, 0);
  roster_ = now;
  for (const auto& one : now.peers) {
    review(one.id, [&](const cursor_place& place) {
      return place.after < one.missed_removal ? cursor_state::lacks_removals : cursor_state::open;
    });
  }
  for (const node_id& id : now.ended_holding) {
    if (now.find(id) != nullptr) continue;
    review(id, [](const cursor_place&) { return cursor_state::lacks_events; });
  }
  for (auto at = heard_.begin(); at != heard_.end();) {
    const node_id id = (at++)->first;
    if (id == now.self || now.find(id) != nullptr || std::ranges::binary_search(now.absent, id)) {
      gone_since_.erase(id);
      continue;
    }
    origin_ended(id);
    if (time - gone_since_.try_emplace(id, time).first->second < remember_gone_for) continue;
    gone_since_.erase(id);
    heard_.erase(id);
    removals_.erase(id);
  }
}

// The last events of a node that crashes may end with it. They are a gap only if later ones have
// arrived.
void cursor_table::origin_ended(const node_id& origin) {
  review(origin, [&](const cursor_place& place) {
    const bool has_later = place.had_later || heard_.at(origin) > place.through;
    return has_later ? cursor_state::lacks_events : cursor_state::complete;
  });
}

void cursor_table::lost(const node_id& who) {
  if (const auto found = open_.find(who); found != open_.end()) found->second.asked_through = 0;
}

// -- cursors --------------------------------------------------------------------------------------

cursor_list cursor_table::open(const std::string& nsp, const offered_session& session,
                               const std::vector<cursor_place>& carried,
                               const transfer_cuts& cuts) {
  cursor_list made;
  const auto add = [&](cursor_place place) {
    const auto heard = cuts.heard.find(place.origin);
    place.through = std::max(place.through, heard == cuts.heard.end() ? 0 : heard->second);
    if (lacks_removal(place, nsp, session)) {
      auto ended = std::make_shared<origin_cursor>();
      ended->state = cursor_state::lacks_removals;
      return made.push_back(std::move(ended));
    }
    auto cursor = cursor_at(nsp, place);
    cursor->rooms.emplace(session.id.text());
    cursor->rooms.insert(session.rooms.begin(), session.rooms.end());
    made.push_back(std::move(cursor));
  };
  for (const origin_cut& cut : cuts.of_source) {
    const auto earlier = std::ranges::find(carried, cut.origin, &cursor_place::origin);
    if (earlier != carried.end()) {
      add({cut.origin, earlier->after, std::max(earlier->through, cut.serial),
           earlier->had_later || cut.serial > earlier->through});
    } else if (!cut.has_barrier) {
      add({cut.origin, cut.serial, cut.serial});
    }
  }
  const std::size_t count_max = made.size() + unknown_origins_max;
  for (const cursor_place& place : carried) {
    const bool is_cut = std::ranges::count(cuts.of_source, place.origin, &origin_cut::origin) != 0;
    if (!is_cut && made.size() < count_max) add(place);
  }
  return made;
}

std::shared_ptr<cursor_table::shared_cursor> cursor_table::cursor_at(const std::string& nsp,
                                                                     const cursor_place& place) {
  constexpr int looks_max = 16;
  open_cursors& all = open_[place.origin];
  auto known = all.by_number.rbegin();
  for (int i = 0; i < looks_max && known != all.by_number.rend(); ++i, ++known) {
    auto one = known->second.lock();
    if (one == nullptr || one->query.number != 0 || one->rooms.size() >= rooms_max) continue;
    if (one->place == place && one->query.nsp == nsp) return one;
  }
  if (all.by_number.size() >= all.prune_at) {
    std::erase_if(all.by_number, [](const auto& one) { return one.second.expired(); });
    all.prune_at = 2 * all.by_number.size();
  }
  auto made = std::make_shared<shared_cursor>();
  made->place = place;
  // The query gets its number when it is first asked.
  made->query = {nsp, 0, place.after, place.through};
  all.by_number.emplace(++last_number_, made);
  return made;
}

void cursor_table::receive(const node_id& from, const cluster::cursor_answer& answer) {
  const auto all = open_.find(from);
  if (all == open_.end()) return;
  const auto asked = all->second.by_number.extract(answer.number);
  if (all->second.by_number.empty()) open_.erase(all);
  const auto one = asked ? asked.mapped().lock() : nullptr;
  if (one == nullptr) return;
  close(*one, answer.lacks_removals ? cursor_state::lacks_removals
              : answer.lacks_events ? cursor_state::lacks_events
                                    : cursor_state::complete);
}

void cursor_table::close(shared_cursor& cursor, cursor_state how) {
  GOSSAMER_CHECK(cursor.state == cursor_state::open && how != cursor_state::open);
  cursor.state = how;
  cursor.rooms.clear();
  if (how == cursor_state::lacks_events) effects_.gaps.insert(cursor.place.origin);
  effects_.lacks_removals |= how == cursor_state::lacks_removals;
}

cursor_table::effects cursor_table::take() {
  for (auto& [origin, all] : open_) {
    // A session can come to the origin of its cursor, so this node may have to ask itself.
    if (roster_.find(origin) == nullptr && origin != roster_.self) continue;
    for (auto at = all.by_number.upper_bound(all.asked_through); at != all.by_number.end(); ++at) {
      const auto one = at->second.lock();
      if (one == nullptr) continue;
      one->query.number = at->first;
      auto& query = effects_.queries.emplace_back(origin, one->query).second;
      query.rooms.assign(one->rooms.begin(), one->rooms.end());
    }
    all.asked_through = last_number_;
  }
  return std::exchange(effects_, {});
}

void cursor_table::audit() const {
  for (const auto& [origin, all] : open_) {
    GOSSAMER_CHECK(!all.by_number.empty() && all.asked_through <= last_number_);
    for (const auto& [number, weak] : all.by_number) {
      const auto one = weak.lock();
      if (one == nullptr) continue;
      GOSSAMER_CHECK(one->state == cursor_state::open && one->place.origin == origin);
      GOSSAMER_CHECK(one->query.number == 0 || one->query.number == number);
    }
  }
  for (const auto& [id, since] : gone_since_) GOSSAMER_CHECK(heard_.contains(id));
}

}  // namespace gossamer::session_recovery
