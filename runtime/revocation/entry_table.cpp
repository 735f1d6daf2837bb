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

std::uint64_t digest_of(std::string_view user, wall_time at, wall_time until) {
  return directory::mixed(directory::mixed(directory::siphash({}, user) + at) + until);
}

bool is_forgotten(wall_time end, wall_time now) {
  return end < now && now - end > entry_table::ended_time_max;
}

}  // namespace

const entry_table::times* entry_table::find(std::string_view user) const {
  const auto& bucket = buckets_.at(bucket_of(user));
  const auto found = bucket.find(user);
  return found == bucket.end() ? nullptr : &found->second;
}

bool entry_table::covers(std::string_view user, std::optional<double> iat, wall_time now) const {
  const times* const known = find(user);
  return known != nullptr && now < known->until && !(iat > static_cast<double>(known->at) / 1e6);
}

std::optional<entry> entry_table::set(std::string user, wall_time until, wall_time now,
                                      wall_time at_min) {
  expire(now);
  if (until > now && active_.size() >= active_max_ && !covers(user, std::nullopt, now))
    return std::nullopt;
  const times* const known = find(user);
  entry made{std::move(user), std::max({now, at_min, known == nullptr ? 0 : known->at + 1}), until};
  merge(made, now);
  return made;
}

bool entry_table::lacks(const entry& one) const {
  const times* const known = find(one.user);
  return known == nullptr || *known < times{one.at, one.until};
}

bool entry_table::merge(const entry& one, wall_time now) {
  const times told{one.at, one.until};
  const times* const known = find(one.user);
  if (one.user.size() > key_bytes_max_ || (known != nullptr && *known >= told)) return false;
  if (known != nullptr) erase(one.user);
  const std::size_t index = bucket_of(one.user);
  const std::string& user = buckets_.at(index).emplace(one.user, told).first->first;
  digests_.at(index) ^= digest_of(user, one.at, one.until);
  (one.until > now ? active_ : ended_).emplace(std::max(one.at, one.until), user);
  if (size() <= 2 * active_max_) return true;
  erase((ended_.empty() ? active_ : ended_).begin()->second);
  return find(one.user) != nullptr;
}

void entry_table::erase(std::string_view user) {
  const std::size_t index = bucket_of(user);
  const auto found = buckets_.at(index).find(user);
  GOSSAMER_CHECK(found != buckets_.at(index).end());
  const auto [at, until] = found->second;
  digests_.at(index) ^= digest_of(user, at, until);
  for (users_by_end* const list : {&active_, &ended_}) list->erase({std::max(at, until), user});
  buckets_.at(index).erase(found);
}

void entry_table::expire(wall_time now) {
  while (!active_.empty() && active_.begin()->first <= now)
    ended_.insert(active_.extract(active_.begin()));
  while (!ended_.empty() && is_forgotten(ended_.begin()->first, now)) erase(ended_.begin()->second);
}

void entry_table::append_bucket(std::size_t index, std::vector<entry>& out) const {
  for (const auto& [user, known] : buckets_.at(index)) out.push_back({user, known.at, known.until});
}

void entry_table::audit() const {
  std::size_t count = 0;
  for (std::size_t index = 0; index < bucket_count; ++index) {
    std::uint64_t digest = 0;
    for (const auto& [user, known] : buckets_.at(index)) {
      const users_by_end::value_type key(std::max(known.at, known.until), user);
      GOSSAMER_CHECK(active_.contains(key) != ended_.contains(key));
      digest ^= digest_of(user, known.at, known.until);
      ++count;
    }
    GOSSAMER_CHECK(digest == digests_.at(index));
  }
  GOSSAMER_CHECK(count == size() && count <= 2 * active_max_);
}

}  // namespace gossamer::revocation
