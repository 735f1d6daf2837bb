// Entities with copies and timers on six nodes of three or six hosts, through one fault at a time.
// With votes, a fault may also be three partitions in a row, with any sides.
//
// Each answer has the marks of all calls that were answered before its call began, and none of a
// refused call. No mark is there twice. A timer fires or is cancelled, and never runs after that.
// With votes, a majority answers each call from 15 s after a fault on. Without them, only the seeds
// with a quorum have partitions.
#pragma once

#include "tests/simulation/copies_node.hpp"
#include "tests/simulation/scenario.hpp"

#include <set>

namespace gossamer::simulation {

[[nodiscard]] plan draw_copies_plan(std::uint64_t seed, double minutes);

class copies_scenario final : public scenario {
 public:
  /// With `has_callers`, the two nodes of the third host only call the entities.
  explicit copies_scenario(bool has_callers = false) : host_count_(has_callers ? 4 : 6) {}

  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {}
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override { return seconds(50); }
  void settled(world& w) override;
  [[nodiscard]] duration calm_time() const override { return seconds(1); }
  void end(world& w) override;

 private:
  struct key_record {
    std::vector<std::string> answered;
    std::vector<std::string> refused;
    std::vector<std::string> timers;
    std::optional<std::string> value;  // of the last answer
  };

  /// The other hosts must answer all calls between these times.
  struct outage {
    std::size_t host = 0;
    time_point served_at;
    time_point until;
  };

  void after(duration pause, std::function<void()> what);
  [[nodiscard]] bool is_whole() const;
  void begin_fault();
  void shift_partition(std::size_t count);
  void recover();
  void work();
  void call(std::size_t machine, const std::string& key, const std::string& request);

  const std::size_t host_count_;
  world* world_ = nullptr;
  seeded_random random_{0};
  wired_options options_;
  copies_node::settings how_;
  std::map<std::string, key_record> keys_;
  std::set<std::string> cancelled_;
  std::optional<std::size_t> lone_;  // This machine gets no call.
  outage outage_;
  std::size_t call_count_ = 0;
  std::size_t fault_count_ = 0;
  time_point faults_end_;
  bool is_faulty_ = false;
};

}  // namespace gossamer::simulation
