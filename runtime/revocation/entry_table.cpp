// Stores the latest revocation of each user, and keeps a digest for each bucket of users, by which
// two nodes find the parts of their tables that differ.
#include "runtime/revocation/entry_table.hpp"

#include "runtime/base/check.hpp"
#include "runtime/directory/digest.hpp"
#include "runtime/directory/key.hpp"

#include <algorithm>

namespace gossamer::revocation {
namespace {

// The token life is stored as a lifted entry with this time plus the life. No clock reaches that
// time, so neither a node nor the store forgets the entry.
constexpr wall_time token_life_base = wall_time{1} << 62U;

wall_time in_whole_days(wall_time length) {
  return (std::clamp(length, day, entry_table::token_life_max) + day - 1) / day * day;
}

std::size_t bucket_of(std::string_view user) {
  return directory::siphash({}, user) % entry_table::bucket_count;
}

std::uint64_t digest_of(std::string_view user, wall_time called_at, wall_time until) {
  return directory::mixed(directory::mixed(directory::siphash({}, user) + called_at) + until);
}

bool is_forgotten(wall_time end, wall_time now) {
  return end < now && now - end > entry_table::ended_time_max;
}

}  // namespace

entry token_life_entry(wall_time life) {
  return {std::string(token_life_key), token_life_base + in_whole_days(life), 0};
}

const entry_table::times* entry_table::find(std::string_view user) const {
  const auto& bucket = buckets_.at(bucket_of(user));
  const auto user_entry = bucket.find(user);
  return user_entry == bucket.end() ? nullptr : &user_entry->second;
}

std::optional<entry> entry_table::entry_of(std::string_view user) const {
  const times* const stored_times = find(user);
  if (stored_times == nullptr) return std::nullopt;
  return entry{std::string(user), stored_times->called_at, stored_times->until};
}

bool entry_table::covers(std::string_view user, std::optional<double> iat, wall_time now) const {
  const times* const stored_times = find(user);
  return stored_times != nullptr && now < stored_times->until &&
         !(iat > static_cast<double>(stored_times->called_at) / 1e6);
}

bool entry_table::can_lift(std::string_view user, wall_time now) const {
  const times* const stored_times = find(user);
  return stored_times != nullptr &&
         (now < stored_times->until ||
          entry{{}, stored_times->called_at, stored_times->until}.follows_token_life());
}

wall_time entry_table::token_life() const {
  const times* const stored_times = find(token_life_key);
  if (stored_times == nullptr) return day;
  return in_whole_days(std::max(stored_times->called_at, token_life_base) - token_life_base);
}

std::optional<entry> entry_table::set(std::string user, std::optional<wall_time> until,
                                      wall_time now, wall_time time_min) {
  expire(now);
  if ((!until || *until > now) && active_.size() >= active_max_ && !covers(user, std::nullopt, now))
    return std::nullopt;
  const times* const stored_times = find(user);
  const wall_time called_at =
      std::max({now, time_min, stored_times == nullptr ? 0 : stored_times->called_at + 1});
  const wall_time earlier_end = stored_times == nullptr ? 0 : stored_times->until;
  const wall_time length = std::max(token_life(), std::max(earlier_end, called_at) - called_at);
  entry new_entry{std::move(user), called_at, until.value_or(called_at + in_whole_days(length))};
  // An end that the caller has chosen must not be taken for one that follows the token life.
  if (until && new_entry.follows_token_life()) --new_entry.until;
  merge(new_entry, now);
  return new_entry;
}

bool entry_table::lacks(const entry& candidate) const {
  const times* const stored_times = find(candidate.user);
  return stored_times == nullptr || *stored_times < times{candidate.called_at, candidate.until};
}

bool entry_table::merge(const entry& candidate, wall_time now) {
  const times new_times{candidate.called_at, candidate.until};
  const times* const stored_times = find(candidate.user);
  if (candidate.user.size() > key_bytes_max_ ||
      (stored_times != nullptr && *stored_times >= new_times))
    return false;
  if (stored_times != nullptr) erase(candidate.user);
  const std::size_t index = bucket_of(candidate.user);
  const std::string& user = buckets_.at(index).emplace(candidate.user, new_times).first->first;
  digests_.at(index) ^= digest_of(user, candidate.called_at, candidate.until);
  if (user == token_life_key) return true;
  users_by_end& list = candidate.until > now ? active_ : ended_;
  list.emplace(std::max(candidate.called_at, candidate.until), user);
  if (size() <= 2 * active_max_) return true;
  erase((ended_.empty() ? active_ : ended_).begin()->second);
  return find(candidate.user) != nullptr;
}

void entry_table::erase(std::string_view user) {
  const std::size_t index = bucket_of(user);
  const auto user_entry = buckets_.at(index).find(user);
  GOSSAMER_CHECK(user_entry != buckets_.at(index).end());
  const auto [called_at, until] = user_entry->second;
  digests_.at(index) ^= digest_of(user, called_at, until);
  for (users_by_end* const list : {&active_, &ended_})
    list->erase({std::max(called_at, until), user});
  buckets_.at(index).erase(user_entry);
}

void entry_table::expire(wall_time now) {
  while (!active_.empty() && active_.begin()->first <= now)
    ended_.insert(active_.extract(active_.begin()));
  while (!ended_.empty() && is_forgotten(ended_.begin()->first, now)) erase(ended_.begin()->second);
}

void entry_table::append_bucket(std::size_t index, std::vector<entry>& output) const {
  for (const auto& [user, stored_times] : buckets_.at(index))
    output.push_back({user, stored_times.called_at, stored_times.until});
}

void entry_table::audit() const {
  std::size_t count = 0;
  for (std::size_t index = 0; index < bucket_count; ++index) {
    std::uint64_t digest = 0;
    for (const auto& [user, stored_times] : buckets_.at(index)) {
      const users_by_end::value_type key(std::max(stored_times.called_at, stored_times.until),
                                         user);
      digest ^= digest_of(user, stored_times.called_at, stored_times.until);
      if (user == token_life_key) continue;
      GOSSAMER_CHECK(active_.contains(key) != ended_.contains(key));
      ++count;
    }
    GOSSAMER_CHECK(digest == digests_.at(index));
  }
  GOSSAMER_CHECK(count == size() && count <= 2 * active_max_);
}

}  // namespace gossamer::revocation
