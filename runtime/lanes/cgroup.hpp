// The CPU and memory limits that control groups, of version 1 or 2, put on a process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace gossamer {

/// The lowest limits of the process's groups and their ancestors. Empty: none, or unknown.
struct cgroup_limits {
  std::optional<double> cpus;  // 0.5: half of the time of one CPU
  std::optional<std::uint64_t> memory_bytes;

  /// Room for a lane's default inbox.
  static constexpr std::uint64_t lane_memory_bytes = std::uint64_t{64} << 20U;
  /// How many lanes fit into the limits and so many cores; at least 1. Pure.
  [[nodiscard]] std::size_t lanes_for(std::size_t cores) const;
};

/// `root` is put before all paths, for tests.
[[nodiscard]] cgroup_limits read_cgroup_limits(const std::string& pid = "self",
                                               const std::string& root = "");

}  // namespace gossamer
