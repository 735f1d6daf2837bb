// Stores the latest revocation of each user, and keeps a digest for each bucket of users, by which
// two nodes find the parts of their tables that differ.
#include "runtime/revocation/entry_table.hpp"

#include "runtime/base/check.hpp"
#include "runtime/directory/digest.hpp"
#include "runtime/directory/key.hpp"

#include <algorithm>

namespace gossamer::revocation {
namespace {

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

const entry_table::times* entry_table::find(std::string_view user) const {
  const auto& bucket = buckets_.at(bucket_of(user));
  const auto user_entry = bucket.find(user);
  return user_entry == bucket.end() ? nullptr : &user_entry->second;
}

bool entry_table::covers(std::string_view user, std::optional<double> iat, wall_time now) const {
  const times* const stored_times = find(user);
  return stored_times != nullptr && now < stored_times->until &&
         !(iat > static_cast<double>(stored_times->called_at) / 1e6);
}

std::optional<entry> entry_table::set(std::string user, wall_time until, wall_time now,
                                      wall_time time_min) {
  expire(now);
  if (until > now && active_.size() >= active_max_ && !covers(user, std::nullopt, now))
    return std::nullopt;
  const times* const stored_times = find(user);
  entry new_entry{
      std::move(user),
      std::max({now, time_min, stored_times == nullptr ? 0 : stored_times->called_at + 1}), until};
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
      GOSSAMER_CHECK(active_.contains(key) != ended_.contains(key));
      digest ^= digest_of(user, stored_times.called_at, stored_times.until);
      ++count;
    }
    GOSSAMER_CHECK(digest == digests_.at(index));
  }
  GOSSAMER_CHECK(count == size() && count <= 2 * active_max_);
}

}  // namespace gossamer::revocation
