// Keeps the broadcasts to rooms that a socket may be about to get, while the application decides.
// Backend mode uses it for its hooks. Applications do not use this header directly.
//
// A *hold* is no membership: counts, lists, presence and emits with acks do not see it, and it
// keeps no volatile event. An event that selects the socket through a room that it has already, or
// that its recovering session has, goes its usual way. The hold of a new socket also keeps the
// events for its id and for the whole namespace. It gets each `sockets_join` that selects the rooms
// which the socket has in the end, with the later events of the joined rooms. A socket has at most
// one hold, which ends with it.
//
// Runs on: the socket's lane. The functions do nothing for a socket that is gone.
// Limits: `held_events_max`, `held_bytes_max` and the caller's budget. At a limit the hold
// overflows: it frees its events, and sends none. It also overflows if it needs a join, or an event
// behind one, that its lane has had to forget.
#pragma once

#include "gossamer/detail/operations.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::detail {

inline constexpr std::size_t held_events_max = 10'000;
inline constexpr std::size_t held_bytes_max = std::size_t{4} << 20U;

/// Reserves bytes for as long as its result lives, or returns null. The holds of a lane share each
/// event, so only one of them is asked.
using byte_reserver = std::function<std::shared_ptr<void>(std::size_t size_bytes)>;

enum class hold_state : std::uint8_t { none, whole, overflowed };

/// Begins a hold at once. The task ends when the other nodes send its events here, with the time
/// limit of `join_synced`.
[[nodiscard]] task<> hold_events(const socket_ref& socket_handle,
                                 const std::vector<std::string>& rooms, byte_reserver reserve);
/// Adds rooms to the socket's hold, if it has one.
void extend_hold(const socket_ref& socket_handle, const std::vector<std::string>& rooms);
/// Lets the hold begin anew without its events. That ends an overflow, unless a join was lost.
void restart_hold(const socket_ref& socket_handle);
[[nodiscard]] hold_state state_of_hold(const socket_ref& socket_handle);
/// Ends the hold, applies its joins, and sends the events that then select the socket, in the order
/// of their arrival. Call it in the turn in which the socket has connected, joined or been refused,
/// so that no later event comes first. In a room with history that the socket has entered during
/// the hold, it gets the entries since the hold's beginning.
void end_hold(const socket_ref& socket_handle);

}  // namespace gossamer::detail
