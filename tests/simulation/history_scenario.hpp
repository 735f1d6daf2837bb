// Room history under faults, with publishers on all nodes, and readers that move between them.
//
// history_ledger.hpp has the checks of what they see. After the faults, each shard is served with
// all its copies, each reader is at its room's end, and a further crash changes no room. After a
// single partition, each room has the entries of both sides.
#pragma once

#include "tests/simulation/history_node.hpp"
#include "tests/simulation/scenario.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::simulation {

/// The seed chooses the kind of plan, and with `machines` 0 also 3 to 6 machines.
[[nodiscard]] plan draw_history_plan(std::uint64_t seed, std::size_t machines, double minutes);

class history_scenario final : public scenario {
 public:
  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {}
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override;
  void settled(world& w) override;
  [[nodiscard]] duration calm_time() const override { return room_history::call_router::timeout; }
  void end(world& w) override;

 private:
  using logs_by_room = std::map<std::string, room_history::log_slice>;

  [[nodiscard]] history_promises draw_promises();
  [[nodiscard]] std::vector<history_node*> all() const;
  /// Does nothing if the drawn machine takes no clients.
  void visit_any(const std::function<void(history_node&)>& what);
  void after(duration pause, std::function<void()> what);
  void when(const std::function<bool()>& is_due, const std::function<void()>& what);
  /// True if the metrics show so many clusters with all their copies.
  [[nodiscard]] bool is_restored(std::size_t cluster_count = 1) const;

  void begin_load();
  void work();
  [[nodiscard]] std::size_t some_room();
  void publish(history_node& at, std::size_t room);
  void send(history_node& at, const room_history::request& what);
  void connect(history_node& at, history_reader& who);
  void disturb(history_reader& who);
  void goes(history_reader& who);

  void crash_one();
  void break_link();
  void set_clocks();
  void split();

  void read_all(logs_by_room& into);
  void check_logs();

  world* world_ = nullptr;
  plan plan_;
  seeded_random random_{0};
  wired_options options_;
  std::optional<history_ledger> seen_;
  std::vector<std::string> rooms_;
  std::array<history_reader, 40> readers_;
  std::vector<std::size_t> sides_;  // of the machines, from a single partition on
  logs_by_room final_;
  logs_by_room after_crash_;
  time_point split_at_;
  time_point faults_end_;
  bool has_forgets_ = false;
  bool publishes_ = true;
  bool is_one_sided_ = false;  // Only one side publishes to each room.
  bool has_split_ = false;
  bool has_ended_ = false;
};

}  // namespace gossamer::simulation
