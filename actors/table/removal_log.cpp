// Records recent leaves and disconnects, and works out which rooms a join may still grant if a
// partition has delayed it.
#include "actors/table/removal_log.hpp"

#include "runtime/base/check.hpp"
#include "runtime/cluster/exact_selection.hpp"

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
  // The estimated overhead of one list, and also of one name with its entry in the index.
  constexpr std::size_t overhead_bytes = 112;
  std::size_t sum = overhead_bytes;
  for (const auto& name : names) sum += overhead_bytes + name.size();
  return sum;
}

}  // namespace

void removal_log::add(std::string_view nsp, std::shared_ptr<const socket_removal> removal,
                      const command_source& source) {
  entry added{std::move(removal), source, {}};
  const socket_removal& command = *added.removal;
  if (command.to.empty()) added.keys.push_back(selection_key(nsp, std::nullopt));
  for (const auto& room : command.to) added.keys.push_back(selection_key(nsp, room));
  added.size_bytes = logged_bytes(command.to) + logged_bytes(command.except) +
                     (command.rooms ? logged_bytes(*command.rooms) : 0);
  const std::lock_guard lock(mutex_);
  for (const auto key : added.keys)
    index_.emplace(key, source.issued_at, forgotten_count_ + entries_.size());
  bytes_ += added.size_bytes;
  entries_.push_back(std::move(added));
  for (; !entries_.empty(); entries_.pop_front(), ++forgotten_count_) {
    const entry& oldest = entries_.front();
    if (bytes_ <= bytes_max && oldest.source.issued_at + age_max > source.issued_at) break;
    for (const auto key : oldest.keys)
      index_.erase({key, oldest.source.issued_at, forgotten_count_});
    forgotten_until_ = std::max(forgotten_until_, oldest.source.issued_at);
    bytes_ -= oldest.size_bytes;
  }
  GOSSAMER_CHECK(!entries_.empty() || (bytes_ == 0 && index_.empty()));
}

std::optional<std::vector<std::string>> removal_log::remaining(
    std::string_view nsp, const command_source& join, const std::vector<std::string>& present,
    std::vector<std::string> joined) const {
  std::set<std::string> rooms(present.begin(), present.end());
  rooms.insert(joined.begin(), joined.end());
  std::vector<std::size_t> keys{selection_key(nsp, std::nullopt)};
  for (const auto& room : rooms) keys.push_back(selection_key(nsp, room));
  const auto is_in = [&rooms](const std::string& room) { return rooms.contains(room); };
  std::set<std::string_view> taken_rooms;
  const std::lock_guard lock(mutex_);
  if (forgotten_until_ >= join.issued_at) return std::nullopt;
  for (const auto key : keys) {
    auto position = index_.lower_bound({key, join.issued_at, 0});
    for (; position != index_.end() && std::get<0>(*position) == key; ++position) {
      const entry& later = entries_[std::get<2>(*position) - forgotten_count_];
      if (later.source.node == join.node || std::ranges::any_of(later.removal->except, is_in))
        continue;
      // The first of a socket's rooms is that of its id.
      if (cluster::is_exact(later.removal->except) &&
          !std::ranges::contains(later.removal->to,
                                 present.empty() ? std::string() : present.front()))
        continue;
      if (!later.removal->rooms) return std::nullopt;
      taken_rooms.insert(later.removal->rooms->begin(), later.removal->rooms->end());
    }
  }
  std::erase_if(joined, [&taken_rooms](const auto& room) { return taken_rooms.contains(room); });
  return joined;
}

void left_rooms::add(std::string_view room, time_point now) {
  const std::size_t key = std::hash<std::string_view>()(room);
  std::erase_if(left_, [key](const auto& departure) { return departure.first == key; });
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
    return std::ranges::any_of(left_, [&](const auto& departure) {
      return departure.first == key && departure.second >= since;
    });
  });
  return joined;
}

}  // namespace gossamer::detail
