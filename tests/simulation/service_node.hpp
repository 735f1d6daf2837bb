// A simulated node whose load consists of services. The derived class adds them to the core's hub.
#pragma once

#include "tests/simulation/wired_node.hpp"

#include <fmt/ranges.h>

namespace gossamer::simulation {

/// What has a copy or a store serves again within this time after its node has failed.
inline constexpr seconds takeover_time_max{15};

class service_node : public wired_node {
 protected:
  using wired_node::wired_node;

  [[nodiscard]] gossamer::node::service_hub& hub() { return own_core().services(); }
  [[nodiscard]] const gossamer::node::service_hub& hub() const { return core().services(); }

  void on_member(const membership::notice&) override {}
  void on_link(const cluster::link_notice&) override {}

 private:
  void on_peer(const directory::notice&) override {}
  void on_tick() override {}
};

/// Describes a roster for the transcript.
[[nodiscard]] inline std::string roster_text(const cluster::roster& members) {
  const quorum::verdict& votes = members.votes;
  return fmt::format("has {} peers, quorum={} side={} may_return={} voters={}>{}",
                     members.peers.size(), members.has_quorum, static_cast<int>(votes.side),
                     votes.may_return, fmt::join(votes.list.voters, ""),
                     fmt::join(votes.list.next, ""));
}

/// All nodes of a run have the same seeds, whether these run or not: two machines, or all.
[[nodiscard]] inline std::vector<address> draw_seeds(random_source& random, std::size_t machines) {
  std::vector<address> seeds(random.below(2) == 0 ? 2 : machines);
  for (std::size_t i = 0; i < seeds.size(); ++i) seeds[i] = world::address_of(i);
  return seeds;
}

}  // namespace gossamer::simulation
