// The faults of a run and their times. A plan is generated from a seed, written by hand, or reduced
// from a larger one.
#pragma once

#include "tests/simulation/world.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::simulation {

enum class fault_kind : std::uint8_t {
  loss,
  delay,
  duplication,
  reordering,
  one_way_cut,
  isolation,
  halves,
  islands,
  datagrams_blocked,
  pause,
  crash,
  restart,
  leave,
  clock_step,
  slow,
  full_buffer,
  junk,
  mass_restart,
  reinstall,
  wrong_clock,
  unwell,
  half_open_link,
  crossed_links,
  forgotten_link,
  links_blocked,
  roll,       // an orderly leave, and a boot at its end
  rejection,  // a firewall refuses connections, and in most faults drops datagrams too
};
inline constexpr std::size_t fault_kinds = 27;
/// The last kinds, faults of links, rolls and rejections, are drawn separately.
inline constexpr std::size_t separate_fault_kinds = 6;
[[nodiscard]] std::string_view text_of(fault_kind kind);

struct fault {
  fault_kind kind = fault_kind::loss;
  duration begins{};  // since the start of the run
  duration lasts{};
  std::size_t machine = 0;
  std::size_t other = 0;
  double share = 0;           // of lost, repeated or reordered datagrams
  duration amount{};          // of delay and slowness
  std::int64_t step = 0;      // of a clock, in microseconds
  std::uint64_t pattern = 0;  // selects the machines on each side

  [[nodiscard]] std::string text() const;
};

/// Faults that the scenario causes itself, because they wait for a state of its nodes.
enum class fault_script : std::uint8_t { none, single_crashes, single_partition };

struct plan {
  std::uint64_t seed = 0;
  std::size_t machines = 5;
  duration boots_within = seconds(2);
  /// All machines boot at once and know each other. With 1,000 machines, joining would take most of
  /// the run.
  bool joined = false;
  duration faults_end = seconds(60);
  /// Only faults that must not cause any deaths, one at a time.
  bool gentle = false;
  /// Only faults of links, which must lose no message.
  bool links_only = false;
  /// Only orderly leaves, joins, short delays and resets of links, which must lose nothing.
  bool rolling = false;
  fault_script script = fault_script::none;
  std::vector<fault> faults;
};

/// A plan for `machines` machines (0: a random number from 5 to 15) with faults for `minutes`.
[[nodiscard]] plan draw_plan(std::uint64_t seed, std::size_t machines, double minutes);

/// A rolling plan for at least three machines. Leaves may overlap, but two machines always stay.
[[nodiscard]] plan draw_roll(std::uint64_t seed, std::size_t machines, double minutes);

/// A plan in which starts, restarts, pauses and partitions overlap, from the first boot on. In a
/// third of these plans no process ends.
[[nodiscard]] plan draw_churn(std::uint64_t seed, std::size_t machines, double minutes);

/// Schedules the faults in the world. At `faults_end` everything is healed, and each crashed
/// machine boots again with a probability of 2/3, which the plan's seed decides.
void schedule(const plan& p, world& w);

}  // namespace gossamer::simulation
