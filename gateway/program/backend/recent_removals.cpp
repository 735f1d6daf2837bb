// Keeps the latest `leave` and `disconnect` commands, so that a decision which was under way can
// tell whether one of them has outdated it. A position is a count of commands.
#include "gateway/program/backend/recent_removals.hpp"

#include "runtime/base/room_pattern.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {
namespace {

// Returns a command's memory, counted in names. The command itself counts as 16 names.
std::size_t weight_of(const removal& command) {
  return 16 + command.to.size() + command.except.size() +
         (command.rooms ? command.rooms->size() : 0);
}

bool has_one_of(const names& sorted, const names& rooms) {
  return std::ranges::any_of(rooms, [&sorted](const std::string& room) {
    return std::ranges::binary_search(sorted, room);
  });
}

bool selects(const removal& command, const names& rooms) {
  return (command.all || has_one_of(command.to, rooms)) && !has_one_of(command.except, rooms);
}

}  // namespace

void recent_removals::add(removal command) {
  std::ranges::sort(command.to);
  std::ranges::sort(command.except);
  if (command.rooms) std::ranges::sort(*command.rooms);
  const std::lock_guard lock(mutex_);
  const auto entry = distinct_.try_emplace(std::move(command), 0).first;
  names_count_ += 1 + (entry->second++ == 0 ? weight_of(entry->first) : 0);
  latest_.push_back(entry);
  for (; names_count_ > names_max; ++forgotten_) {
    const auto oldest = latest_.front();
    latest_.pop_front();
    --names_count_;
    if (--oldest->second != 0) continue;
    names_count_ -= weight_of(oldest->first);
    distinct_.erase(oldest);
  }
}

std::uint64_t recent_removals::position() const {
  const std::lock_guard lock(mutex_);
  return forgotten_ + latest_.size();
}

bool recent_removals::affect(const removal_range& later, const names& rooms,
                             const names& patterns) const {
  const std::uint64_t since = later.since;
  const auto may_join = [&patterns](const std::string& room) {
    return matches_room(patterns, room);
  };
  const std::lock_guard lock(mutex_);
  if (since < forgotten_) return true;
  const auto first = latest_.begin() + static_cast<std::ptrdiff_t>(since - forgotten_);
  return std::any_of(first, latest_.end(), [&](const auto& entry) {
    const removal& command = entry->first;
    return selects(command, rooms) && !later.excused.contains(command) &&
           (!command.rooms || has_one_of(*command.rooms, rooms) ||
            (!command.all && std::ranges::any_of(*command.rooms, may_join)));
  });
}

std::set<removal> recent_removals::commands(std::uint64_t since) const {
  std::set<removal> later_commands;
  const std::lock_guard lock(mutex_);
  for (auto i = static_cast<std::size_t>(since - std::min(since, forgotten_)); i < latest_.size();
       ++i) {
    later_commands.insert(latest_[i]->first);
  }
  return later_commands;
}

names recent_removals::remaining(std::uint64_t since, names rooms) const {
  const std::lock_guard lock(mutex_);
  if (since < forgotten_) return {};
  for (auto i = static_cast<std::size_t>(since - forgotten_); i < latest_.size(); ++i) {
    const removal& command = latest_[i]->first;
    if (!selects(command, rooms)) continue;
    if (!command.rooms) return {};
    std::erase_if(
        rooms, [&command](auto& room) { return std::ranges::binary_search(*command.rooms, room); });
  }
  return rooms;
}

}  // namespace gossamer::backend
