#include "runtime/shards/shard_placement.hpp"

#include <gtest/gtest.h>

#include <set>

namespace gossamer::shards {
namespace {

/// Eight nodes, with two on each host, and two hosts in each zone.
cluster::roster two_zones(std::uint32_t self) {
  cluster::roster made{{1, self}, true};
  for (std::uint32_t i = 0; i < 8; ++i) {
    const cluster::failure_domain domain{i / 4, i / 2};
    if (i == self) {
      made.domain = domain;
    } else {
      made.peers.push_back(
          {.id = {1, i}, .state = cluster::service_state::present, .domain = domain});
    }
  }
  return made;
}

shard_placement placed(const cluster::roster& nodes, std::size_t copies) {
  shard_placement made(copies);
  made.update(nodes, false);
  return made;
}

TEST(Placement, PrefersZonesAndThenHostsAlikeOnAllNodes) {
  const auto first = placed(two_zones(0), 3);
  const auto other = placed(two_zones(5), 3);
  const auto owners = placed(two_zones(0), 1);
  EXPECT_EQ(first.digest(), other.digest());
  for (std::size_t i = 0; i < shard_count; ++i) {
    const auto& all = first.holders_of(i);
    EXPECT_EQ(all, other.holders_of(i));
    EXPECT_EQ(all[0], owners.holders_of(i)[0]);
    EXPECT_NE(all[0].low / 4, all[1].low / 4);
    EXPECT_EQ((std::set{all[0].low / 2, all[1].low / 2, all[2].low / 2}).size(), 3U);
    EXPECT_FALSE(first.is_confined(i) || owners.is_confined(i));
  }
}

}  // namespace
}  // namespace gossamer::shards
