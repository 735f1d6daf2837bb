// Affinity under faults. Applications race for keys, and make, use, release and hand over keys.
// Beyond the plan's faults, children restart and nodes pause for up to 1.5 s. With an odd seed the
// wall clocks differ by minutes, and with every third seed `members_min` is a majority. Most
// seeds have the votes of hosts, and with every fourth seed the applications have a store.
//
// The cluster is *whole* except from the start of a partition or a long pause until the rosters
// have been complete again for a while. Crashes, restarts, joins and leaves keep it whole.
//
// At any time: each lookup gets one answer in time. A node loses a used key only if another keeps
// it with an older used claim. A minority takes no key.
// While the hosts vote: no node takes a key that another serves. Without a store, it takes none
// that another has used, unless a restart of a child has lost the knowledge of it.
// In a whole cluster: no vote gives a key a second holder, and no node with a quorum refuses a key
// that is not made.
// While the rosters are complete: an unchanged key has at most one holder, which all tables name.
// At the end: new keys spread evenly, although all of them arrive at one node.
#pragma once

#include "tests/simulation/affinity_worker.hpp"
#include "tests/simulation/scenario.hpp"

namespace gossamer::simulation {

class affinity_scenario final : public scenario {
 public:
  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& machines, const plan& faults) override;
  void introduce(world&) override {}
  void sample(world&) override {}
  [[nodiscard]] duration settle_time() const override { return seconds(plan_.rolling ? 8 : 45); }
  void settled(world&) override;
  [[nodiscard]] duration calm_time() const override { return seconds(6); }
  void end(world&) override;

  [[nodiscard]] const affinity_totals& totals() const { return ledger_->totals; }

 private:
  static constexpr milliseconds watch_interval{100};
  static constexpr std::size_t spread_key_count = 240;

  [[nodiscard]] std::vector<std::size_t> live_machines() const;
  void offer(const node_id& taker, const std::string& key);
  void work();
  void disturb();

  [[nodiscard]] bool has_store() const { return plan_.seed % 4 == 0; }
  [[nodiscard]] std::string objection(std::size_t taker, std::size_t holder,
                                      const std::string& key);
  [[nodiscard]] bool may_all_take() const;
  void watch();
  [[nodiscard]] bool has_splitting_fault() const;
  [[nodiscard]] bool are_rosters_complete() const;
  void find_minority();
  void compare_tables();
  void check_spread();

  world* world_ = nullptr;
  plan plan_;
  seeded_random random_{0};
  wired_options options_;
  std::optional<affinity_ledger> ledger_;
  std::deque<affinity_worker> workers_;
  std::vector<time_point>
      majority_at_;  // When each machine was last not known to be in a minority.
  time_point unsettled_at_;
  time_point compared_at_;
};

}  // namespace gossamer::simulation
