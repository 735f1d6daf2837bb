// Computes how much of a process's limit of open files client connections may take. The spare
// descriptors are for links to other nodes, webhooks and files, and for clients that arrive before
// connection_audit next closes connections.
//
// Runs on: any thread.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gossamer::http {

inline constexpr std::uint64_t spare_descriptors_min = 64;
/// Of every this many descriptors, one is kept spare.
inline constexpr std::uint64_t descriptors_per_spare = 16;

/// Returns the margin that a server keeps around a bound of `descriptors`.
constexpr std::uint64_t spare_share(std::uint64_t descriptors) {
  return descriptors / descriptors_per_spare;
}

/// Returns how many connections a server holds before it closes any, if it may open `files` files.
constexpr std::uint64_t connections_within(std::uint64_t files) {
  return files - std::min(files / 2, std::max(spare_share(files), spare_descriptors_min));
}

/// Returns a limit of open files under which a server can hold `connections` connections.
constexpr std::uint64_t files_for(std::uint64_t connections) {
  constexpr std::uint64_t connections_per_spare = descriptors_per_spare - 1;
  const std::uint64_t spare_count =
      (connections + connections_per_spare - 1) / connections_per_spare;
  return connections + std::max(spare_count, spare_descriptors_min);
}

}  // namespace gossamer::http
