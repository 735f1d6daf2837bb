#include "actors/table/removal_log.hpp"

#include <boost/container_hash/hash.hpp>

#include <algorithm>

namespace gossamer::detail {
namespace {

/// Without a room, the key stands for all sockets of the namespace.
std::size_t selection_key(std::string_view nsp, std::optional<std::string_view> room) {
  std::size_t key = std::hash<std::string_view>()(nsp);
  if (room) boost::hash_combine(key, std::hash<std::string_view>()(*room));
  return key;
}

std::size_t logged_bytes(const std::vector<std::string>& names) {
  constexpr std::size_t overhead_bytes = 112;  // of a list, and of a name with its index entry
  std::size_t sum = overhead_bytes;
  for (const auto& one : names) sum += overhead_bytes + one.size();
  return sum;
}

}  // namespace

void removal_log::add(std::string_view nsp, std::shared_ptr<const socket_removal> what,
                      const command_source& from) {
  entry made{std::move(what), from, {}};
  const socket_removal& command = *made.what;
  if (command.to.empty()) made.keys.push_back(selection_key(nsp, std::nullopt));
  for (const auto& room : command.to) made.keys.push_back(selection_key(nsp, room));
  made.size_bytes = logged_bytes(command.to) + logged_bytes(command.except) +
                    (command.rooms ? logged_bytes(*command.rooms) : 0);
  const std::lock_guard lock(mutex_);
  for (const auto key : made.keys)
    index_.emplace(key, from.issued_at, forgotten_count_ + entries_.size());
  bytes_ += made.size_bytes;
  entries_.push_back(std::move(made));
  for (; !entries_.empty(); entries_.pop_front(), ++forgotten_count_) {
    const entry& oldest = entries_.front();
    if (bytes_ <= bytes_max && oldest.from.issued_at + age_max > from.issued_at) break;
    for (const auto key : oldest.keys) index_.erase({key, oldest.from.issued_at, forgotten_count_});
    forgotten_until_ = std::max(forgotten_until_, oldest.from.issued_at);
    bytes_ -= oldest.size_bytes;
  }
}

std::optional<std::vector<std::string>> removal_log::remaining(
    std::string_view nsp, const command_source& join, const std::vector<std::string>& present,
    std::vector<std::string> joined) const {
  std::set<std::string> rooms(present.begin(), present.end());
  rooms.insert(joined.begin(), joined.end());
  std::vector<std::size_t> keys{selection_key(nsp, std::nullopt)};
  for (const auto& room : rooms) keys.push_back(selection_key(nsp, room));
  const auto is_in = [&rooms](const std::string& room) { return rooms.contains(room); };
  const std::lock_guard lock(mutex_);
  if (forgotten_until_ >= join.issued_at) return std::nullopt;
  for (const auto key : keys) {
    auto at = index_.lower_bound({key, join.issued_at, 0});
    for (; at != index_.end() && std::get<0>(*at) == key; ++at) {
      const entry& later = entries_[std::get<2>(*at) - forgotten_count_];
      if (later.from.node == join.node || std::ranges::any_of(later.what->except, is_in)) continue;
      if (!later.what->rooms) return std::nullopt;
      for (const auto& room : *later.what->rooms) std::erase(joined, room);
    }
  }
  return joined;
}

void left_rooms::add(std::string_view room, time_point now) {
  const std::size_t key = std::hash<std::string_view>()(room);
  std::erase_if(left_, [key](const auto& one) { return one.first == key; });
  if (left_.size() == rooms_max) {
    forgotten_until_ = left_.front().second;
    left_.erase(left_.begin());
  }
  left_.emplace_back(key, now);
}

std::optional<std::vector<std::string>> left_rooms::remaining(
    time_point since, std::vector<std::string> joined) const {
  if (forgotten_until_ >= since) return std::nullopt;
  std::erase_if(joined, [&](std::string_view room) {
    const std::size_t key = std::hash<std::string_view>()(room);
    return std::ranges::any_of(
        left_, [&](const auto& one) { return one.first == key && one.second >= since; });
  });
  return joined;
}

}  // namespace gossamer::detail
