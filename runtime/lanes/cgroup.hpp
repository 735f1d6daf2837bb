// Reads the CPU and memory limits that control groups, of version 1 or 2, put on a process, so that
// a server in a container starts no more lanes than it can run, and its bounds fit its memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace gossamer {

/// The lowest limits of the process's groups and their ancestors. A field is empty if there is no
/// limit, or if it is unknown.
struct cgroup_limits {
  std::optional<double> cpus;  // 0.5 means half of the time of one CPU.
  std::optional<std::uint64_t> memory_bytes;

  /// The memory that one lane needs for an inbox of the default size.
  static constexpr std::uint64_t lane_memory_bytes = std::uint64_t{64} << 20U;
  /// Returns how many lanes fit into these limits and the given number of cores; at least 1. Pure.
  [[nodiscard]] std::size_t lanes_for(std::size_t cores) const;
};

/// `root` is put before all paths, for tests.
[[nodiscard]] cgroup_limits read_cgroup_limits(const std::string& pid = "self",
                                               const std::string& root = "");

/// Returns the memory that this process may use: its share of the host's or the cgroup's memory, or
/// half of RLIMIT_DATA or RLIMIT_AS if that is less. A supervisor says in the variable
/// GOSSAMER_INTERNAL_MEMORY_SHARES how many processes share the memory.
[[nodiscard]] std::size_t usable_memory_bytes();

/// Returns `bound_bytes`. If that still is `default_bytes`, returns at most one of `part_count`
/// equal parts of the usable memory, but does not go below 8 MiB.
[[nodiscard]] std::size_t fitted_to_memory(std::size_t bound_bytes, std::size_t default_bytes,
                                           std::size_t part_count);

}  // namespace gossamer
