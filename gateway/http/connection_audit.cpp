// While a server is full, closes the newest connections of the account that has most, so that other
// clients can connect. Each lane reports its connections to a shared ledger, which chooses the
// victims.
#include "gateway/http/connection_audit.hpp"

#include "gateway/http/connection_registry.hpp"

#include <algorithm>

namespace gossamer::http {

// One round would not do, because a lane needs the reports of the other lanes.
void connection_audit::request() {
  constexpr int rounds = 10;
  if (rounds_left_.exchange(rounds) != 0) return;
  (void)connections_.home().post([this](lane& current_lane) { on_timer(current_lane.now()); });
}

// Runs one round of the audit. The last round only withdraws this lane's report.
void connection_audit::on_timer(time_point) {
  lane& home = connections_.home();
  const time_point began_at = home.read_clock();
  const std::size_t capacity = pool_.capacity;
  const resource_ledger::bounds bounds{capacity, capacity, std::max<std::size_t>(capacity / 8, 64)};
  if (--rounds_left_ == 0) {
    (void)pool_.ledger.report(home.index(), {}, bounds);
    return;
  }

  std::vector<holding> holdings;
  connections_.each([&holdings](connection& client) {
    if (client.has_ended()) return;
    holdings.push_back({client.account(), 1,
                        static_cast<std::uint64_t>(client.opened_at().time_since_epoch().count()),
                        !client.open(), &client});
  });
  const auto victims = pool_.ledger.report(home.index(), std::move(holdings), bounds);
  // With a smaller total, the reports of some lanes are missing.
  if (pool_.ledger.total() >= capacity / 3 * 2)
    pool_.largest = pool_.ledger.largest(bounds.account_min).value_or(connection_pool::nobody);
  home.arm(*this,
           std::clamp<duration>(20 * (home.read_clock() - began_at), milliseconds(50), seconds(1)));
  if (!victims.empty() && pool_.limiter.allows("connections", began_at)) {
    log_.warn(
        "connections are used up: closing those of the clients that hold most count={} capacity={}",
        victims.size(), capacity);
  }
  for (void* const victim : victims) static_cast<connection*>(victim)->evict();
}

}  // namespace gossamer::http
