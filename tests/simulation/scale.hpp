// Measures the figures of README.md: what a node spends on the cluster if each node has the
// same load of its own.
//
// Errors: throws `std::runtime_error` if the cluster does not form, or an operation does not
// complete.
#pragma once

#include "tests/simulation/metered_node.hpp"
#include "tests/simulation/scale_node.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace gossamer::simulation {

/// The operations that begin on each node in a second.
struct scale_load {
  std::size_t connects = 0;
  std::size_t moves = 0;
  std::size_t presence_joins = 0;
  std::size_t notifications = 0;
};

/// What the mean node sends and spends. All but the CPU time is the same in each run.
struct node_cost {
  double messages = 0;
  double writes = 0;
  double sent_bytes = 0;
  double cpu_microseconds = 0;

  friend node_cost operator-(const node_cost& a, const node_cost& b) {
    return {a.messages - b.messages, a.writes - b.writes, a.sent_bytes - b.sent_bytes,
            a.cpu_microseconds - b.cpu_microseconds};
  }
  friend node_cost operator*(const node_cost& a, double by) {
    return {a.messages * by, a.writes * by, a.sent_bytes * by, a.cpu_microseconds * by};
  }
};

/// The heap of the mean node: what the residents have added to it, and all of it at the end.
struct node_heap {
  double resident_bytes = 0;
  double all_bytes = 0;
};

class scale_cluster {
 public:
  /// Each of at least two nodes has `user_count` users, and `present_count` are in presence rooms.
  scale_cluster(std::size_t node_count, std::size_t user_count, std::size_t present_count);

  /// Returns the cost of a second without operations.
  [[nodiscard]] const node_cost& idle() const { return idle_; }
  /// Returns the cost of a second of this load, after a first second in which the nodes adapt to
  /// it. `length` should be a multiple of the idle links' 3 s.
  [[nodiscard]] node_cost run(const scale_load& load, seconds length);
  /// Returns the longest virtual time that a client of the last run has waited for its admission.
  [[nodiscard]] duration longest_wait() const { return tally_.longest_wait; }
  /// Destroys the nodes, which tells their memory from the simulator's.
  [[nodiscard]] node_heap heap() &&;
  [[nodiscard]] world& sim() { return world_; }

 private:
  void populate(const std::function<void(scale_node&)>& how);
  [[nodiscard]] metered_node& meter_of(std::size_t machine);
  [[nodiscard]] scale_node& node_of(std::size_t machine);
  void act(std::size_t machine, const std::function<void(scale_node&)>& what);
  [[nodiscard]] std::size_t other_than(std::size_t machine);
  void schedule(std::size_t rate, seconds length, const std::function<void(std::size_t)>& what);
  void apply(const scale_load& load, seconds length);
  [[nodiscard]] node_cost spent();
  [[nodiscard]] node_cost complete_within(seconds time);

  scale_tally tally_;
  world world_;
  node_cost idle_;
  node_heap heap_;
};

/// Returns the tables as Markdown.
[[nodiscard]] std::string measure_scale(const std::vector<std::size_t>& node_counts);

}  // namespace gossamer::simulation
