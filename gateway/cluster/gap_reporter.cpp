#include "gateway/cluster/gap_reporter.hpp"

#include "runtime/links/verdict.hpp"

namespace gossamer::detail {

void gap_reporter::report(const gap& what, cluster::lane_set lanes) {
  std::unique_lock lock(mutex_);
  const auto [known, is_new] = waiting_.try_emplace({what.cause, what.node, what.affects_clients});
  known->second |= lanes;
  if (!is_new) return;
  ++untold_;
  ++counts_.at(static_cast<std::size_t>(what.cause));
  const bool is_first = !std::exchange(is_scheduled_, true);
  lock.unlock();
  // At once, because the first lane may be the one that is held.
  log_.warn("cluster: gap ({}): messages from {} for {} may be lost", text(what.cause),
            what.node.empty() ? "Redis" : links::printable(what.node),
            what.affects_clients ? "clients" : "the program");
  if (is_first) tell_later(milliseconds(0));
}

gap_reporter::counts gap_reporter::counted() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

void gap_reporter::tell_later(milliseconds delay) {
  call_later_(delay, [self = shared_from_this()] { self->tell_all(); });
}

void gap_reporter::tell_all() {
  std::unique_lock lock(mutex_);
  const auto all = std::exchange(waiting_, {});
  is_scheduled_ = !all.empty();
  lock.unlock();
  if (all.empty()) return;
  tell_later(interval);
  for (const auto& [which, lanes] : all) {
    const auto& [cause, node, affects_clients] = which;
    tell_({cause, node, affects_clients}, lanes);
  }
  // Timers run in the order of their times, so this follows the handlers.
  constexpr milliseconds after_handlers{10};
  call_later_(after_handlers,
              [self = shared_from_this(), told = all.size()] { self->untold_ -= told; });
}

}  // namespace gossamer::detail
