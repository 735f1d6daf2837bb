// A singleton that some nodes offer and all nodes call.
//
// At any time: no call is handled twice, and with votes two instances never run. Unless the plan
// has separated or paused nodes, that also holds without votes, fences grow, and each node's calls
// are handled in order. In a plan of deaths, an instance runs again within 15 s. In a rolling plan,
// each call is handled. At the end: exactly one instance runs, and all nodes call it.
#pragma once

#include "tests/simulation/scenario.hpp"
#include "tests/simulation/singleton_node.hpp"

#include <map>
#include <set>

namespace gossamer::simulation {

/// Of five seeds, one has only deaths of hosts and processes. The others are those of the handover.
[[nodiscard]] plan draw_singleton_plan(std::uint64_t seed, std::size_t machines, double minutes);

class singleton_scenario final : public scenario {
 public:
  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {}
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override { return seconds(is_rolling_ ? 8 : 45); }
  void settled(world&) override {}
  [[nodiscard]] duration calm_time() const override { return seconds(8); }
  void end(world& w) override;

 private:
  [[nodiscard]] std::vector<singleton_node*> all() const;
  void work();
  void kill_holder();
  void on_start(const singleton_node& host);
  void on_arrival(std::uint64_t number, bool is_handled);
  void wrong(const std::string& problem);

  world* world_ = nullptr;
  seeded_random random_{0};
  wired_options options_;
  time_point faults_end_;
  std::vector<std::uint64_t> callers_;  // The boot that has made each call.
  std::set<std::uint64_t> handled_;
  std::map<std::uint64_t, std::uint64_t> last_handled_;  // The latest call of each boot.
  std::uint64_t last_fence_ = 0;
  std::optional<time_point> died_at_;
  bool is_rolling_ = false;
  bool has_deaths_ = false;
};

}  // namespace gossamer::simulation
