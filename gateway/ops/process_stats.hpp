// Reads the memory, CPU time and file descriptors of this process from the kernel, for metrics.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gossamer::ops {

struct process_stats {
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  double cpu_seconds = 0;
  double start_time_seconds = 0;  // The time since 1970.
  std::uint64_t open_fds = 0;
  std::uint64_t fds_max = 0;
};

/// Returns 0 for each value that cannot be read. Runs on: any thread.
[[nodiscard]] process_stats read_process_stats();

/// The fields of `/proc/self/stat` that the metrics need, in the kernel's units.
struct proc_stat {
  std::uint64_t user_ticks = 0;
  std::uint64_t system_ticks = 0;
  std::uint64_t start_ticks = 0;  // The time from the machine's start to the process's start.
  std::uint64_t virtual_bytes = 0;
  std::uint64_t resident_pages = 0;
};
/// Parses the line of a `stat` file, in which the program's name may contain spaces and
/// parentheses. Returns nothing if the line is malformed. Pure.
[[nodiscard]] std::optional<proc_stat> parse_proc_stat(std::string_view line);

}  // namespace gossamer::ops
