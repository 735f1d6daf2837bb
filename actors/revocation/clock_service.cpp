// Samples the wall clocks of all nodes, so that a revocation's time can be compared with a token's
// issue time despite skew. `turn` is the service's periodic step, and the roster lists the other
// nodes.
#include "actors/revocation/clock_service.hpp"

#include "runtime/base/field_codec.hpp"

#include <cstdlib>

namespace gossamer::detail {

clock_service::clock_service(lane_group& lanes,
                             const std::shared_ptr<cluster::service_channel>& nodes,
                             const std::shared_ptr<cluster::adapter>& names, logger log)
    : service_driver("clocks", lanes, nodes),
      channel_(nodes),
      names_(names),
      log_(std::move(log)) {}

// The result is shifted to the real wall clock: in a test the event loop's clock may be virtual,
// but tokens have real times.
cluster::clock_reading clock_service::read() const {
  const std::lock_guard lock(mutex_);
  const std::uint64_t own_clock = service_lane().read_wall_clock();
  auto reading = clocks_.read(own_clock, service_lane().read_clock());
  const std::uint64_t to_real = wall_microseconds() - own_clock;
  reading.slowest += to_real;
  reading.agreed += to_real;
  return reading;
}

time_point clock_service::turn(time_point now) {
  constexpr std::int64_t step_microseconds = 100'000;
  if (roster_.peers.empty()) return time_point::max();
  // The wall clock is read first. A delay between the two readings then makes it seem slow to the
  // peers, which changes the time of no revocation.
  const std::uint64_t wall = service_lane().read_wall_clock();
  const time_point steady_time = service_lane().read_clock();
  if (const auto base = cluster::wall_clocks::base_of(wall, steady_time);
      std::abs(base - sent_base_) > step_microseconds) {
    sent_base_ = base;
    informed_peers_.clear();
  }
  if (now >= next_refresh_) {
    next_refresh_ = now + seconds(5);
    informed_peers_.erase(roster_.peers[refresh_count_++ % roster_.peers.size()].id);
  }
  const bytes message = wire::write_fields(
      std::vector{wall, static_cast<std::uint64_t>(steady_time.time_since_epoch().count())});
  for (const auto& peer : roster_.peers) {
    if (peer.serves() && informed_peers_.insert(peer.id).second) send(peer.id, message);
  }
  warn_of_skew(now);
  return now + seconds(1);
}

void clock_service::warn_of_skew(time_point now) {
  const auto reading = read();
  if (now < next_warning_ || std::chrono::abs(reading.skew) <= skew_max) return;
  next_warning_ = now + std::chrono::minutes(10);
  const auto names = names_.lock();
  log_.warn("clocks differ: node {} is {} s {} this one; synchronise the hosts' clocks",
            names == nullptr ? reading.farthest.text() : names->name_of(reading.farthest),
            std::chrono::round<seconds>(std::chrono::abs(reading.skew)).count(),
            reading.skew.count() > 0 ? "ahead of" : "behind");
}

void clock_service::on_roster(const cluster::roster& members) {
  roster_ = members;
  std::erase_if(informed_peers_, [&members](const node_id& id) {
    return members.find(id) == nullptr || !members.find(id)->serves();
  });
  const std::lock_guard lock(mutex_);
  clocks_.keep(members);
  request_turn();
}

void clock_service::on_message(const node_id& sender, bytes message) {
  const auto times = wire::read_fields<std::vector<std::uint64_t>>(message.view());
  const auto channel = channel_.lock();
  if (!times || times->size() < 2 || times->at(1) >> 62U != 0 || channel == nullptr) return;
  const time_point steady_time = channel->to_local(sender, time_point(duration(times->at(1))));
  const std::lock_guard lock(mutex_);
  clocks_.sample(sender, times->front(),
                 steady_time == time_point{} ? service_lane().read_clock() : steady_time);
}

void clock_service::on_lost(const node_id& peer_id) {
  informed_peers_.erase(peer_id);
}

}  // namespace gossamer::detail
