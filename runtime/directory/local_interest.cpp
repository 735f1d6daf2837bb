// Counts the members of this node's rooms. An empty room *lingers*, that is, stays published for a
// short time, so that a quick rejoin causes no traffic. A *dirty* room is checked at the next
// flush.
#include "runtime/directory/local_interest.hpp"

#include "runtime/base/check.hpp"

namespace gossamer::directory {

void local_interest::mark(std::uint64_t hash, room& state) {
  if (state.dirty) return;
  state.dirty = true;
  dirty_.push_back(hash);
}

void local_interest::forget_if_unused(std::uint64_t hash, const room& state) {
  if (state.members == 0 && !state.published && !state.dirty && !state.lingering)
    rooms_.erase(hash);
}

void local_interest::join(std::uint64_t hash) {
  room& state = rooms_.insert(hash);
  ++state.members;
  if (!state.published) mark(hash, state);
}

void local_interest::leave(std::uint64_t hash, time_point now) {
  room* state = rooms_.find(hash);
  GOSSAMER_CHECK(state != nullptr && state->members > 0);
  --state->members;
  // Only a published room lingers.
  if (state->members > 0 || !state->published) return;
  state->left_at = stamp(now);
  if (state->lingering) return;
  state->lingering = true;
  lingering_.push_back({now + hysteresis_, hash});
}

/// If a lingering room is joined and left again, it stays in the queue once, and lingers from its
/// last leave.
void local_interest::expire(time_point now) {
  while (!lingering_.empty() && lingering_.front().due <= now) {
    const std::uint64_t hash = lingering_.front().hash;
    lingering_.pop_front();
    room* state = rooms_.find(hash);
    GOSSAMER_CHECK(state != nullptr && state->lingering);
    const milliseconds since(stamp(now) - state->left_at);
    if (state->members == 0 && since < hysteresis_) {
      lingering_.push_back({now + hysteresis_ - since, hash});
      continue;
    }
    state->lingering = false;
    if (state->members == 0) mark(hash, *state);
  }
}

bool local_interest::has_members(std::uint64_t hash) const {
  const room* state = rooms_.find(hash);
  return state != nullptr && state->members > 0;
}

bool local_interest::published(std::uint64_t hash) const {
  const room* state = rooms_.find(hash);
  return state != nullptr && state->published;
}

std::vector<std::uint64_t> local_interest::published_in(std::size_t bucket) const {
  std::vector<std::uint64_t> hashes;
  hashes.reserve(rooms_.size(bucket));
  rooms_.for_each(bucket, [&](std::uint64_t hash, const room& state) {
    if (state.published) hashes.push_back(hash);
  });
  return hashes;
}

}  // namespace gossamer::directory
