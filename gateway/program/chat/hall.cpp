#include "hall.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace chat {
namespace {

bool busier(const summary& a, const summary& b) {
  return a.online != b.online ? a.online > b.online : a.room < b.room;
}

}  // namespace

hall::hall() {
  rooms_.try_emplace(std::string(lobby));
}

bool hall::rename(const person& who, const std::string& old_name,
                  const std::vector<std::string>& rooms) {
  const auto [held, is_new] = names_.try_emplace(folded(who.name), who.id);
  if (held->second != who.id) return false;
  if (is_new && !old_name.empty()) forget_name({who.id, old_name});
  for (const auto& name : rooms) rooms_.at(name).people[who.id] = who.name;
  return true;
}

void hall::forget_name(const person& who) {
  const auto held = names_.find(folded(who.name));
  if (held != names_.end() && held->second == who.id) names_.erase(held);
}

bool hall::join(const person& who, const std::string& room) {
  const auto found = rooms_.find(room);
  if (found == rooms_.end() && rooms_.size() >= rooms_max) return false;
  rooms_[room].people[who.id] = who.name;
  return true;
}

bool hall::leave(const person& who, const std::string& room) {
  const auto found = rooms_.find(room);
  if (found == rooms_.end()) return false;
  found->second.people.erase(who.id);
  if (!found->second.people.empty()) return false;
  if (room != lobby) rooms_.erase(found);
  return true;
}

presence hall::record(presence now) {
  auto& known = here_[now.who.id];
  now.version = std::max(now.version, known.version) + 1;
  known = now;
  if (now.who.name.empty()) {
    here_.erase(now.who.id);
    remember_gone(now);
  }
  return now;
}

void hall::remove(const presence& one) {
  for (const auto& room : one.rooms) leave(one.who, room);
  forget_name(one.who);
}

void hall::forget_elsewhere(const std::string& id) {
  const auto known = elsewhere_.extract(id);
  if (!known.empty()) remove(known.mapped());
}

// So that late news does not bring the person back.
void hall::remember_gone(const presence& nobody) {
  elsewhere_[nobody.who.id] = nobody;
  gone_.push_back(nobody.who.id);
  if (gone_.size() <= gone_max) return;
  const auto oldest = elsewhere_.find(gone_.front());
  if (oldest != elsewhere_.end() && oldest->second.who.name.empty()) elsewhere_.erase(oldest);
  gone_.pop_front();
}

std::optional<presence> hall::place(const presence& now) {
  const auto own = here_.find(now.who.id);
  if (own != here_.end() && own->second.version >= now.version) return std::nullopt;
  auto& known = elsewhere_[now.who.id];
  if (known.version >= now.version) return std::nullopt;
  presence before = std::exchange(known, now);
  forget_name(before.who);
  for (const auto& room : before.rooms) {
    if (std::ranges::count(now.rooms, room) == 0) leave(before.who, room);
  }
  if (now.who.name.empty()) {
    remember_gone(now);
    return before;
  }
  names_.try_emplace(folded(now.who.name), now.who.id);
  for (const auto& room : now.rooms) (void)join(now.who, room);
  return before;
}

std::optional<presence> hall::lose(const std::string& id) {
  confirmed_.erase(id);
  const auto known = elsewhere_.find(id);
  if (known == elsewhere_.end() || known->second.who.name.empty()) return std::nullopt;
  remove(known->second);
  return std::move(elsewhere_.extract(known).mapped());
}

std::vector<presence> hall::forget_node(const std::string& id) {
  std::vector<presence> gone;
  for (const auto& [person_id, one] : elsewhere_) {
    if (one.node_id == id && !one.who.name.empty() && !confirmed_.contains(person_id))
      gone.push_back(one);
  }
  for (const auto& one : gone) {  // a node that returns tells them again
    remove(one);
    elsewhere_.erase(one.who.id);
  }
  return gone;
}

join_answer hall::about(const std::string& room) const {
  join_answer answer{.room = {room}, .people = {}, .history = {}};
  if (!rooms_.contains(room)) return answer;
  const auto& found = rooms_.at(room);
  answer.room = {room, found.people.size()};
  for (const auto& [id, name] : found.people) answer.people.push_back({id, name});
  std::sort(answer.people.begin(), answer.people.end(), [](const person& a, const person& b) {
    return std::tie(a.name, a.id) < std::tie(b.name, b.id);
  });
  return answer;
}

std::vector<summary> hall::rooms() const {
  std::vector<summary> all;
  all.reserve(rooms_.size());
  for (const auto& [name, room] : rooms_) all.push_back({name, room.people.size()});
  std::sort(all.begin(), all.end(), busier);
  if (all.size() <= summaries_max) return all;
  const auto at = std::find_if(all.begin(), all.end(), [](auto& one) { return one.room == lobby; });
  if (at - all.begin() >= static_cast<std::ptrdiff_t>(summaries_max)) {
    std::swap(*at, all[summaries_max - 1]);
  }
  all.resize(summaries_max);
  return all;
}

}  // namespace chat
