// Divides a process's limit of open files among clients and the node itself. The kernel always
// takes the lowest free number, so a new descriptor's number shows that at least so many are open,
// whoever in the process has opened them. The highest numbers are *spare*:
//
//     0                 connections_within                requests_within               the limit
//     | any descriptor  | single requests, and newcomers  | only links, hooks, the store |
//     |                 | that displace other clients     | and whatever is no client    |
//
// Runs on: any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <sys/resource.h>

namespace gossamer::http {

inline constexpr std::uint64_t spare_descriptors_min = 128;
/// Of every this many descriptors, one is kept spare.
inline constexpr std::uint64_t descriptors_per_spare = 16;

/// Returns the process's current limit of open files.
inline std::uint64_t files_max() {
  rlimit files{RLIM_INFINITY, RLIM_INFINITY};
  static_cast<void>(::getrlimit(RLIMIT_NOFILE, &files));
  return files.rlim_cur;
}

/// Returns the margin that a server keeps around a bound of `descriptors`.
constexpr std::uint64_t spare_share(std::uint64_t descriptors) {
  return descriptors / descriptors_per_spare;
}

/// Returns the lowest spare number, under a limit of `files`.
constexpr std::uint64_t connections_within(std::uint64_t files) {
  return files - std::min(files / 2, std::max(spare_share(files), spare_descriptors_min));
}

/// Returns the lowest number that no client may hold, under a limit of `files`.
constexpr std::uint64_t requests_within(std::uint64_t files) {
  return files - (files - connections_within(files)) / 2;
}

/// Returns a limit of open files under which `connections` descriptors are not spare.
constexpr std::uint64_t files_for(std::uint64_t connections) {
  constexpr std::uint64_t connections_per_spare = descriptors_per_spare - 1;
  const std::uint64_t spare_count =
      (connections + connections_per_spare - 1) / connections_per_spare;
  return connections + std::max(spare_count, spare_descriptors_min);
}

}  // namespace gossamer::http
