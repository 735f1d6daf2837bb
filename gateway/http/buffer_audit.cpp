#include "gateway/http/buffer_audit.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace gossamer::http {

void buffer_audit::flush() {
  const time_point now = home_.read_clock();
  growth_bytes_ = 0;
  std::vector<holding> held;
  for (auto at = holders_.begin(); at != holders_.end();) {
    auto& [holder, one] = *at;
    const buffer_usage used = one.measure(holder);
    if (used.size_bytes() == 0) {
      at = holders_.erase(at);
      continue;
    }
    if (std::exchange(one.input_bytes, used.input_bytes) != used.input_bytes ||
        used.input_bytes == 0)
      one.input_changed_at = now;
    const bool is_stalled = used.is_output_stalled ||
                            now - one.input_changed_at >= milliseconds(limits::buffer_stall_ms);
    held.push_back({used.account, used.size_bytes(), used.size_bytes(), is_stalled, holder});
    ++at;
  }
  const auto evicted = pool_->ledger.report(home_.index(), std::move(held), pool_->bounds);
  // The timer's audits take at most a twentieth of the lane's time, unless they take very long.
  if (!holders_.empty())
    home_.arm(*this, std::clamp<duration>(20 * (home_.read_clock() - now), interval, seconds(1)));
  if (!evicted.empty() && pool_->limiter.allows("buffers", now)) {
    pool_->log.warn(
        "buffers are full: closing connections of the clients that hold most count={} "
        "buffer_bytes_max={}",
        evicted.size(), pool_->bounds.hard);
  }
  for (void* const holder : evicted) {
    // The end of one holder may have ended another.
    if (const auto found = holders_.find(holder); found != holders_.end())
      found->second.evict(holder);
  }
}

}  // namespace gossamer::http
