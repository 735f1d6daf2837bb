#include "runtime/sync/rate_table.hpp"

namespace gossamer {

time_point& rate_table::shard::state_of(std::uint64_t sender, time_point now) {
  if (now >= swept_at + seconds(1)) {
    swept_at = now;
    std::erase_if(senders, [now](const auto& entry) { return entry.second <= now; });
  }
  return senders[sender];
}

bool rate_table::allows(std::uint64_t sender, time_point now) {
  if (!limit_.is_on()) return true;
  shard& sender_shard = shards_[sender % shards_.size()];
  const std::lock_guard lock(sender_shard.mutex);
  time_point& state = sender_shard.state_of(sender, now);
  if (limit_.allows_at(state) > now) return false;
  state = limit_.spend(state, now);
  return true;
}

time_point rate_table::spend(std::uint64_t sender, std::size_t count, time_point now) {
  if (!limit_.is_on()) return now;
  shard& sender_shard = shards_[sender % shards_.size()];
  const std::lock_guard lock(sender_shard.mutex);
  time_point& state = sender_shard.state_of(sender, now);
  state = limit_.spend(state, now, count);
  return state - seconds(1);
}

}  // namespace gossamer
