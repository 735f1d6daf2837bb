// A selection of exactly one socket. An ordinary selection of its id also has the sockets and
// actors that have joined the room of that name.
//
// The mark is the name of an excepted room, so it needs no field on the wire.
//
// Pure.
#pragma once

#include "gossamer/selection.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

inline constexpr std::string_view exact_mark = "\x01only by id";

[[nodiscard]] inline selection exactly(const std::string& socket_id) {
  return {{socket_id}, {std::string(exact_mark)}};
}

/// Returns true if the names of a selection with these exceptions stand only for sockets' ids.
[[nodiscard]] inline bool is_exact(const std::vector<std::string>& except) {
  return except.size() == 1 && except.front() == exact_mark;
}

}  // namespace gossamer::cluster
