// The share of a process's limit of open files that client connections may take. The rest is for
// links, hooks and files, and for clients that arrive before the next audit.
//
// Runs on: any thread.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gossamer::http {

inline constexpr std::uint64_t spare_descriptors_min = 64;

/// The connections that a server holds under this limit before it closes any.
constexpr std::uint64_t connections_within(std::uint64_t files) {
  return files - std::min(files / 2, std::max(files / 16, spare_descriptors_min));
}

/// A limit of open files under which a server holds so many connections.
constexpr std::uint64_t files_for(std::uint64_t connections) {
  return connections + std::max((connections + 14) / 15, spare_descriptors_min);
}

}  // namespace gossamer::http
