// Stores for each room one bit per peer, so that a broadcast finds its target nodes quickly. A
// peer's *slot* is the index of its bit. A *sweep* clears the bits of freed slots in small steps.
#include "runtime/directory/remote_interest.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::directory {

std::optional<std::size_t> remote_interest::take_slot() {
  for (std::size_t slot = 0; slot < bounds_.slots_max; ++slot) {
    if (slot == slots_.size()) slots_.emplace_back();
    if (slot / node_set::page_slots == pages_.size()) pages_.emplace_back();
    if (slots_[slot] || given_up_.has(slot)) continue;
    slots_[slot] = std::make_unique<slot_state>();
    slots_[slot]->counting = true;
    return slot;
  }
  return {};
}

void remote_interest::give_up(std::size_t slot) {
  clear_counts(*slots_[slot]);
  slots_[slot].reset();
  given_up_.add(slot);
  // A running sweep has already passed some buckets, so begin a full round again.
  buckets_to_sweep_ = bucket_count;
}

bool remote_interest::sweep(std::size_t buckets) {
  for (; buckets > 0 && buckets_to_sweep_ > 0; --buckets, --buckets_to_sweep_) {
    for (std::size_t i = 0; i < pages_.size(); ++i) clear_bits(i, sweep_at_, given_up_.page(i));
    sweep_at_ = (sweep_at_ + 1) % bucket_count;
  }
  if (buckets_to_sweep_ == 0) given_up_ = {};
  return sweeping();
}

bool remote_interest::apply(std::size_t slot, const op& change) {
  slot_state& state = *slots_[slot];
  switch (change.kind) {
    case op_kind::room_on: return set_room(slot, change.key, /*is_interested=*/true);
    case op_kind::room_off: return set_room(slot, change.key, /*is_interested=*/false);
    case op_kind::count: return set_count(state, change.key, change.value);
  }
  return true;
}

bool remote_interest::set_room(std::size_t slot, std::uint64_t hash, bool is_interested) {
  auto& page = pages_[slot / node_set::page_slots];
  const std::uint64_t bit = node_set::bit_of(slot);
  std::uint64_t* slot_bits = page.find(hash);
  if (is_interested == (slot_bits != nullptr && (*slot_bits & bit) != 0)) return true;
  if (slot_bits == nullptr) {
    if (rooms() >= bounds_.rooms_max) return false;
    slot_bits = &(page.insert(hash) = 0);
  }
  *slot_bits ^= bit;
  if (*slot_bits == 0) page.erase(hash);
  slots_[slot]->digests.toggle_room(hash);
  return true;
}

bool remote_interest::set_count(slot_state& state, std::uint64_t key, std::uint32_t value) {
  const auto entry = state.counts.find(key);
  if (entry == state.counts.end() && value != 0 && state.counts.size() >= bounds_.counts_max)
    return false;
  if (entry != state.counts.end()) {
    state.digests.toggle_count(key, entry->second);
    if (state.counting) take_from_sum(key, entry->second);
    state.counts.erase(entry);
  }
  if (value == 0) return true;
  state.counts.emplace(key, value);
  state.digests.toggle_count(key, value);
  if (state.counting) add_to_sum(key, value);
  return true;
}

void remote_interest::clear(std::size_t slot, std::size_t bucket) {
  slot_state& state = *slots_[slot];
  if (bucket == extras_bucket) {
    clear_counts(state);
  } else {
    clear_bits(slot / node_set::page_slots, bucket, node_set::bit_of(slot));
  }
  state.digests.clear(bucket);
}

void remote_interest::clear_bits(std::size_t page, std::size_t bucket, std::uint64_t bits) {
  if (bits == 0 || pages_[page].size(bucket) == 0) return;
  pages_[page].retain(bucket, [bits](std::uint64_t, std::uint64_t& slot_bits) {
    slot_bits &= ~bits;
    return slot_bits != 0;
  });
}

std::size_t remote_interest::rooms() const {
  std::size_t sum = 0;
  for (const auto& page : pages_) sum += page.size();
  return sum;
}

void remote_interest::clear_counts(slot_state& state) {
  if (state.counting) {
    for (const auto& [key, value] : state.counts) take_from_sum(key, value);
  }
  state.counts.clear();
}

void remote_interest::set_counting(std::size_t slot, bool is_counting) {
  slot_state& state = *slots_[slot];
  if (state.counting == is_counting) return;
  state.counting = is_counting;
  for (const auto& [key, value] : state.counts) {
    if (is_counting) {
      add_to_sum(key, value);
    } else {
      take_from_sum(key, value);
    }
  }
}

void remote_interest::add_to_sum(std::uint64_t key, std::uint32_t value) {
  sums_[key] += value;
  changed_sums_.push_back(key);
}

void remote_interest::take_from_sum(std::uint64_t key, std::uint32_t value) {
  const auto found = sums_.find(key);
  GOSSAMER_CHECK(found != sums_.end() && found->second >= value);
  found->second -= value;
  if (found->second == 0) sums_.erase(found);
  changed_sums_.push_back(key);
}

}  // namespace gossamer::directory
