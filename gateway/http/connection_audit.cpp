#include "gateway/http/connection_audit.hpp"

#include "gateway/http/connection_registry.hpp"
#include "gateway/http/descriptor_share.hpp"

#include <algorithm>

namespace gossamer::http {

// One round would not do, because a lane needs the reports of the others.
void connection_audit::request() {
  constexpr int rounds = 10;
  if (rounds_left_.exchange(rounds) != 0) return;
  (void)connections_.home().post([this](lane& here) { on_timer(here.now()); });
}

void connection_audit::on_timer(time_point) {
  lane& home = connections_.home();
  const time_point began = home.read_clock();
  const std::size_t capacity = pool_.capacity;
  const resource_ledger::bounds within{capacity, capacity, std::max<std::size_t>(capacity / 8, 64)};
  if (--rounds_left_ == 0) return (void)pool_.ledger.report(home.index(), {}, within);

  std::vector<holding> held;
  connections_.each([&held](connection& one) {
    if (one.has_ended()) return;
    held.push_back({one.account(), 1,
                    static_cast<std::uint64_t>(one.opened_at().time_since_epoch().count()),
                    !one.open(), &one});
  });
  const auto evicted = pool_.ledger.report(home.index(), std::move(held), within);
  if (pool_.ledger.total() >= capacity - spare_share(capacity))
    pool_.largest = pool_.ledger.largest(within.account_min).value_or(connection_pool::nobody);
  home.arm(*this,
           std::clamp<duration>(20 * (home.read_clock() - began), milliseconds(50), seconds(1)));
  if (!evicted.empty() && pool_.limiter.allows("connections", began)) {
    log_.warn(
        "connections are used up: closing those of the clients that hold most count={} capacity={}",
        evicted.size(), capacity);
  }
  for (void* const one : evicted) static_cast<connection*>(one)->evict();
}

}  // namespace gossamer::http
