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
  here_.insert(who.id);
  for (const auto& name : rooms) rooms_.at(name).people[who.id] = who.name;
  return true;
}

void hall::forget_name(const person& who) {
  here_.erase(who.id);
  const auto held = names_.find(folded(who.name));
  if (held != names_.end() && held->second == who.id) names_.erase(held);
}

bool hall::join(const person& who, const std::string& room) {
  const auto found = rooms_.find(room);
  if (found == rooms_.end() && rooms_.size() >= rooms_max) return false;
  rooms_[room].people[who.id] = who.name;
  return true;
}

void hall::leave(const person& who, const std::string& room) {
  const auto found = rooms_.find(room);
  if (found == rooms_.end()) return;
  found->second.people.erase(who.id);
  if (!found->second.people.empty()) return;
  if (room == lobby) {
    found->second = {};
  } else {
    rooms_.erase(found);
  }
}

void hall::say(message& said) {
  auto& in = rooms_.at(said.room);
  said.id = ++in.last_id;
  in.history.push_back(said);
  if (in.history.size() > history_max) in.history.pop_front();
}

std::optional<whereabouts> hall::place(const std::string& id, whereabouts now) {
  if (here_.contains(id)) return std::nullopt;
  auto known = elsewhere_.extract(id);
  whereabouts before = known.empty() ? whereabouts() : std::move(known.mapped());
  forget_name({id, before.name});
  for (const auto& room : before.rooms) {
    if (!now.rooms.contains(room)) leave({id, before.name}, room);  // may end its history
  }
  if (now.name.empty()) return before;
  names_.try_emplace(folded(now.name), id);
  for (const auto& room : now.rooms) (void)join({id, now.name}, room);
  elsewhere_.emplace(id, std::move(now));
  return before;
}

void hall::hear(const message& said) {
  const auto found = rooms_.find(said.room);
  if (found == rooms_.end()) return;
  auto& [people, history, last_id] = found->second;
  const auto is_later = [&](const message& one) {
    return std::tie(one.id, one.from.id) >= std::tie(said.id, said.from.id);
  };
  const auto at = std::find_if(history.begin(), history.end(), is_later);
  if (at != history.end() && at->id == said.id && at->from.id == said.from.id) return;
  history.insert(at, said);
  if (history.size() > history_max) history.pop_front();
  last_id = std::max(last_id, said.id);
}

std::vector<message> hall::messages(const std::string& only) const {
  std::vector<message> all;
  for (const auto& [name, room] : rooms_) {
    if (!only.empty() && name != only) continue;
    all.insert(all.end(), room.history.begin(), room.history.end());
  }
  return all;
}

join_answer hall::about(const std::string& room) const {
  const auto& found = rooms_.at(room);
  join_answer answer;
  answer.room = {room, found.people.size()};
  for (const auto& [id, name] : found.people) answer.people.push_back({id, name});
  std::sort(answer.people.begin(), answer.people.end(), [](const person& a, const person& b) {
    return std::tie(a.name, a.id) < std::tie(b.name, b.id);
  });
  answer.history.assign(found.history.begin(), found.history.end());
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
