// The parts of a server from which the metrics and the health checks read their numbers.
//
// Runs on: any thread.
#pragma once

#include "actors/supervision/actor_figures.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/cluster/gap_reporter.hpp"
#include "gateway/http/server.hpp"
#include "gateway/redis/counters.hpp"
#include "gateway/transport/counters.hpp"
#include "gateway/transport/forward_counters.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::node {
struct cluster_view;
}

namespace gossamer::ops {

struct entity_counts {
  std::size_t running = 0;
  std::uint64_t lost_calls = 0;
  std::size_t underreplicated_shards = 0;
  std::size_t confined_shards = 0;
  std::uint64_t emptied_shards = 0;
};

struct sources {
  lane_group& lanes;
  const detail::server_core& sockets;
  std::function<http::server_stats()> http;
  /// Returns the sum over all mounted Engine.IO servers.
  std::function<transport::engine_stats()> engines;
  std::function<bool()> draining;
  /// Returns why no new clients should come, or an empty text if they may.
  std::function<std::string()> not_ready;
  /// Returns null without a cluster.
  std::function<std::shared_ptr<const node::cluster_view>()> cluster;
  std::function<std::map<node_id, std::shared_ptr<const transport::forward_counters>>()>
      forwarded_to;
  std::function<const redis::bridge_counters*()> bridge;  // Returns null without Redis.
  std::function<detail::gap_reporter::counts()> gaps;
  milliseconds lane_hangs_after{5'000};
  /// Returns the counts for each type of entity. The function may be unset.
  std::function<std::map<std::string, entity_counts>()> entities{};
  /// Returns the offset of the member whose clock differs most. The function may be unset.
  std::function<duration()> clock_skew{};
  /// Returns the figures of the singletons, pools and entity types. The function may be unset.
  std::function<std::vector<detail::actor_figures>()> actors{};
};

}  // namespace gossamer::ops
