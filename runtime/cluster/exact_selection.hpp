// A selection of exactly one socket. An ordinary selection of its id also has the sockets and
// actors that have joined the room of that name.
//
// Its mark is the name of an excepted room, so it needs no field on the wire. The mark for sockets
// without rooms is such a name too.
//
// Pure.
#pragma once

#include "gossamer/selection.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

inline constexpr std::string_view exact_mark = "\x01only by id";

/// A node announces this room while it has a new socket whose rooms are undecided. Any join may
/// select that socket, so all joins go to the node. The name only routes, and selects no socket.
inline constexpr std::string_view undecided_mark = "\x01undecided";

[[nodiscard]] inline selection exactly(const std::string& socket_id) {
  return {{socket_id}, {std::string(exact_mark)}};
}

/// Returns true if the names of a selection with these exceptions stand only for sockets' ids.
[[nodiscard]] inline bool is_exact(const std::vector<std::string>& except) {
  return except.size() == 1 && except.front() == exact_mark;
}

}  // namespace gossamer::cluster
