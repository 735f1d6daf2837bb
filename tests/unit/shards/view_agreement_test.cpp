#include "runtime/shards/view_agreement.hpp"

#include "runtime/base/random.hpp"
#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>

namespace gossamer::service_tests {
namespace {

/// Nodes with ordered links and one key. A view is a number, and gives the key to node
/// `view % size`.
class agreeing_nodes {
 public:
  static constexpr std::size_t size = 3;

  agreeing_nodes() {
    for (std::size_t i = 0; i < size; ++i) {
      nodes_[i].core = std::make_unique<view_agreement>(
          [this, i](const node_id& to, bytes m) { links_[i][to.low].push_back(std::move(m)); });
      cluster::roster all{{1, i}, true};
      for (std::size_t k = 0; k < size; ++k) {
        if (k != i) all.peers.push_back({{1, k}, service_state::present});
      }
      change(i, 0);
      nodes_[i].core->set_roster(all);
    }
  }

  void change(std::size_t i, std::uint64_t view) {
    nodes_[i].view = view;
    nodes_[i].unreleased.emplace_back(nodes_[i].core->change(view, t0), view);
  }
  void release(std::size_t i) {
    auto& one = nodes_[i];
    if (one.unreleased.empty()) return;
    const auto [number, view] = one.unreleased.front();
    one.unreleased.pop_front();
    one.owns = one.owns && view % size == i;
    one.core->on_released(number);
  }
  void deliver(std::size_t from, std::size_t to) {
    auto& link = links_[from][to];
    if (link.empty()) return;
    nodes_[to].core->receive({1, from}, link.front().view());
    link.pop_front();
  }
  void lose(std::size_t from, std::size_t to) {
    links_[from][to].clear();
    nodes_[from].core->lost({1, to});
    nodes_[to].core->lost({1, from});
  }
  void settle() {
    for (int round = 0; round < 200; ++round) {
      for (std::size_t i = 0; i < size * size; ++i) deliver(i / size, i % size);
      for (std::size_t i = 0; i < size; ++i) release(i);
    }
  }
  /// Lets each node take what it may, and returns the owners.
  std::vector<std::size_t> owners(time_point now) {
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < size; ++i) {
      auto& one = nodes_[i];
      one.owns = one.owns || (one.core->is_agreed(now) && one.view % size == i);
      if (one.owns) found.push_back(i);
    }
    return found;
  }

 private:
  struct member {
    std::unique_ptr<view_agreement> core;
    std::uint64_t view = 0;
    std::deque<std::pair<std::uint64_t, std::uint64_t>> unreleased;
    bool owns = false;
  };
  std::array<member, size> nodes_;
  std::array<std::array<std::deque<bytes>, size>, size> links_;
};

constexpr time_point still_patient = t0 + view_agreement::timeout - milliseconds(1);

/// Views come back, and each node learns the newest one at its own time.
void take_a_step(agreeing_nodes& nodes, random_source& random, std::uint64_t& newest) {
  const std::size_t a = random.below(agreeing_nodes::size);
  const std::size_t b = random.below(agreeing_nodes::size);
  const std::uint64_t drawn = random.below(100);
  if (drawn < 1) {
    newest = random.below(4);
  } else if (drawn < 2) {
    nodes.lose(a, b);
  } else if (drawn < 3) {
    nodes.change(a, random.below(4));
  } else if (drawn < 9) {
    nodes.change(a, newest);
  } else if (drawn < 25) {
    nodes.release(a);
  } else {
    nodes.deliver(a, b);
  }
}

TEST(ViewAgreement, NeverGivesAKeyTwoOwnersAndGivesItOneInTheEnd) {
  std::size_t moves = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    seeded_random random(seed);
    agreeing_nodes nodes;
    std::uint64_t newest = 0;
    std::size_t last_owner = 0;
    for (int step = 0; step < 2000; ++step) {
      take_a_step(nodes, random, newest);
      const auto owners = nodes.owners(still_patient);
      ASSERT_LE(owners.size(), 1U) << "seed " << seed << ", step " << step;
      if (!owners.empty() && std::exchange(last_owner, owners[0]) != owners[0]) ++moves;
    }
    for (std::size_t i = 0; i < agreeing_nodes::size; ++i) nodes.change(i, 2);
    nodes.settle();
    ASSERT_EQ(nodes.owners(still_patient), std::vector<std::size_t>{2}) << "seed " << seed;
  }
  EXPECT_GT(moves, 40U);
}

TEST(ViewAgreement, WaitsForAPeerWithAnotherViewUntilItsPatienceEnds) {
  agreeing_nodes nodes;
  nodes.settle();
  ASSERT_EQ(nodes.owners(t0), std::vector<std::size_t>{0});

  nodes.change(1, 1);
  nodes.settle();

  EXPECT_EQ(nodes.owners(still_patient), std::vector<std::size_t>{0});
  EXPECT_EQ(nodes.owners(t0 + view_agreement::timeout), (std::vector<std::size_t>{0, 1}));
}

TEST(ViewAgreement, WaitsForAnUnknownPeerButNotForOneWithoutTheService) {
  view_agreement core([](const node_id&, const bytes&) { ADD_FAILURE() << "nobody can read it"; });
  core.on_released(core.change(7, t0));

  core.set_roster(roster_with({{there, service_state::unknown}}));
  EXPECT_FALSE(core.is_agreed(t0));
  core.set_roster(roster_with({{there, service_state::absent}}));
  EXPECT_TRUE(core.is_agreed(t0));
}

}  // namespace
}  // namespace gossamer::service_tests
