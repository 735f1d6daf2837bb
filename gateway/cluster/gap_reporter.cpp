// Logs each new gap at once, and collects the calls to the application, so that a run of losses
// does not flood its handlers.
#include "gateway/cluster/gap_reporter.hpp"

#include "runtime/links/verdict.hpp"

namespace gossamer::detail {

void gap_reporter::report(const gap& loss, cluster::lane_set lanes) {
  const key gap_key{loss.cause, loss.node, loss.affects_clients};
  std::unique_lock lock(mutex_);
  const auto [entry, is_first] = recent_.try_emplace(gap_key);
  std::optional<cluster::lane_set>& untold_lanes = entry->second;
  if (std::exchange(untold_lanes, untold_lanes.value_or(0) | lanes).has_value()) return;
  ++untold_;
  ++counts_.at(static_cast<std::size_t>(loss.cause));
  lock.unlock();
  // The gap is logged at once, because the first lane may be the lane that is blocked.
  log_.warn("cluster: gap ({}): messages from {} for {} may be lost", text(loss.cause),
            loss.node.empty() ? "Redis" : links::printable(loss.node),
            loss.affects_clients ? "clients" : "the program");
  if (is_first) notify_later(gap_key, milliseconds(0));
}

gap_reporter::counts gap_reporter::counted() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

void gap_reporter::notify_later(const key& gap_key, milliseconds delay) {
  call_later_(delay, [self = shared_from_this(), gap_key] { self->notify(gap_key); });
}

void gap_reporter::notify(const key& gap_key) {
  std::unique_lock lock(mutex_);
  const auto lanes = std::exchange(recent_.at(gap_key), std::nullopt);
  if (!lanes) {
    recent_.erase(gap_key);
    return;
  }
  lock.unlock();
  notify_later(gap_key, interval);
  const auto& [cause, node, affects_clients] = gap_key;
  on_gap_({cause, node, affects_clients}, *lanes);
  // Timers run in the order of their times, so the count falls after the handlers have run.
  constexpr milliseconds after_handlers{10};
  call_later_(after_handlers, [self = shared_from_this()] { --self->untold_; });
}

}  // namespace gossamer::detail
