// The share of a process's limit of open files that client connections may take. The rest is for
// links, hooks and files, and for clients that arrive before the next audit.
//
// Runs on: any thread.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gossamer::http {

inline constexpr std::uint64_t spare_descriptors_min = 64;
/// One descriptor in so many is spare.
inline constexpr std::uint64_t descriptors_per_spare = 16;

/// The margin that a server keeps around a bound of so many descriptors.
constexpr std::uint64_t spare_share(std::uint64_t descriptors) {
  return descriptors / descriptors_per_spare;
}

/// The connections that a server holds under this limit before it closes any.
constexpr std::uint64_t connections_within(std::uint64_t files) {
  return files - std::min(files / 2, std::max(spare_share(files), spare_descriptors_min));
}

/// A limit of open files under which a server holds so many connections.
constexpr std::uint64_t files_for(std::uint64_t connections) {
  constexpr std::uint64_t connections_per_spare = descriptors_per_spare - 1;
  const std::uint64_t spare_count =
      (connections + connections_per_spare - 1) / connections_per_spare;
  return connections + std::max(spare_count, spare_descriptors_min);
}

}  // namespace gossamer::http
