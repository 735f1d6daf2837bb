// Properties of key tables under seeded orders of calls, messages and losses.
#include "runtime/base/random.hpp"
#include "tests/unit/affinity/table_network.hpp"

#include <array>

namespace gossamer::affinity {
namespace {

constexpr std::uint64_t property_seed_count = 40;
constexpr int property_step_count = 600;
const std::array<std::string, 3> contested_keys{"a", "b", "c"};

struct random_cluster {
  explicit random_cluster(std::uint64_t seed) : random(seed), nodes(2 + seed % 4) {
    for (table_host& host : nodes.hosts) host.clock_us += random.below(2) * random.below(9'000'000);
  }

  std::size_t any_node() { return random.below(nodes.hosts.size()); }
  const std::string& any_key() { return contested_keys.at(random.below(contested_keys.size())); }

  /// Looks a key up, uses it, lets time pass, or delivers, stalls or loses messages.
  void step() {
    const std::size_t node = any_node();
    const std::size_t peer = any_node();
    const std::string& key = any_key();
    switch (random.below(12)) {
      case 0: nodes.locate(node, key); return;
      case 1: nodes.locate(node, key, lookup_mode::spread); return;
      case 2: return nodes.advance(milliseconds(random.below(200)));
      case 3:
        if (nodes[node].keys.contains(key)) nodes.use(node, key, nodes[node].keys.at(key));
        return;
      case 4:
        if (nodes.stalls.erase({node, peer}) == 0 && random.below(3) == 0)
          nodes.stalls.emplace(node, peer);
        return;
      case 5:
        if (random.below(3) == 0) lose_messages(node, peer);
        return;
      default:
        for (std::size_t sender = 0; sender <= peer; ++sender) nodes.deliver(sender, node);
    }
  }

  void lose_messages(std::size_t sender, std::size_t target) {
    nodes[sender].outboxes.erase(nodes.id(target));
    if (random.below(2) == 0) std::swap(sender, target);
    nodes[sender].table.lost(nodes.id(target));
  }

  /// Changes one node's view, makes a key, or hands a key over.
  void disturb() {
    const std::size_t node = any_node();
    const std::string& key = any_key();
    const node_numbers holders = nodes.holders(key);
    if (random.below(2) == 0) {
      node_numbers members;
      for (std::size_t member = 0; member < nodes.hosts.size(); ++member) {
        if (random.below(3) == 0) members.push_back(member);
      }
      nodes.set_view(node, members);
    } else if (holders.empty() || nodes[node].keys.contains(key) || random.below(2) == 0) {
      nodes.locate(node, key, lookup_mode::make);
    } else if (const tenure terms = nodes[holders[0]].keys.at(key); terms.is_used) {
      nodes.use(node, key, terms, 1);
    }
  }

  void heal_and_expect_agreement() {
    nodes.stalls.clear();
    nodes.join_all();
    nodes.run(seconds(3), milliseconds(150));
    std::size_t answer_count = 0;
    for (table_host& host : nodes.hosts) {
      answer_count += host.answers.size();
      EXPECT_EQ(host.table.held_count(), host.keys.size());
      EXPECT_EQ(host.table.flush(nodes.now), time_point::max());
      for (const std::string& key : contested_keys) {
        const node_numbers holders = nodes.holders(key);
        EXPECT_LE(holders.size(), 1U);
        EXPECT_EQ(host.table.holder_of(key),
                  holders.empty() ? std::nullopt : std::optional(nodes.id(holders[0])));
      }
    }
    EXPECT_EQ(answer_count, nodes.lookup_count);
  }

  seeded_random random;
  table_network nodes;
};

TEST(KeyTableProperty, NoDelayOrLossGivesAKeyTwoHoldersWhileTheRostersAgree) {
  std::size_t release_count = 0;
  for (std::uint64_t seed = 1; seed <= property_seed_count && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_cluster trial(seed);
    for (int i = 0; i < property_step_count; ++i) {
      trial.step();
      if (trial.random.below(12) == 0)
        trial.nodes.locate(trial.any_node(), trial.any_key(), lookup_mode::make);
      for (const std::string& key : contested_keys) {
        const node_numbers holders = trial.nodes.holders(key);
        ASSERT_LE(holders.size(), 1U);
        if (holders.empty() || trial.random.below(40) != 0) continue;
        trial.nodes.release(holders[0], key);
        ++release_count;
      }
    }
    trial.heal_and_expect_agreement();
    // Late news may displace an unused key, for which there is no state.
    for (const table_host& host : trial.nodes.hosts) {
      for (const auto& [key, is_conflict] : host.losses) EXPECT_FALSE(is_conflict) << key;
    }
  }
  EXPECT_GT(release_count, 3 * property_seed_count);
}

TEST(KeyTableProperty, TheOldestUsedClaimSurvivesAnyPartitions) {
  std::size_t loss_count = 0;
  for (std::uint64_t seed = 1; seed <= property_seed_count && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_cluster trial(seed);
    std::map<std::string, std::set<std::uint64_t>> used_claims;
    for (int i = 0; i < property_step_count; ++i) {
      i % 15 == 0 ? trial.disturb() : trial.step();
      for (const table_host& host : trial.nodes.hosts) {
        for (const auto& [key, terms] : host.keys) {
          if (terms.is_used) used_claims[key].insert(terms.since_us);
        }
      }
    }
    trial.heal_and_expect_agreement();
    for (const auto& [key, times_us] : used_claims) {
      const node_numbers holders = trial.nodes.holders(key);
      ASSERT_EQ(holders.size(), 1U);
      EXPECT_EQ(trial.nodes[holders[0]].keys.at(key).since_us, *times_us.begin());
    }
    for (const table_host& host : trial.nodes.hosts) loss_count += host.losses.size();
  }
  EXPECT_GT(loss_count, 3 * property_seed_count);
}

}  // namespace
}  // namespace gossamer::affinity
