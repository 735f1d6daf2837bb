// Checks the event `gossamer:whisper`, with which a client reaches the other members of a room
// without the backend.
//
// Pure.
#pragma once

#include "gateway/program/backend/settings.hpp"
#include "gossamer/args.hpp"
#include "gossamer/errc.hpp"

#include <optional>
#include <string>

namespace gossamer::backend {

struct whisper {
  std::string room;
  /// What the receivers get: `{"room","user","event","args"}`. It is one object, because
  /// socket.io-client takes a last argument that is a string for its recovery offset.
  args delivered;
};

/// `arguments` is `room, event, ...args`. The caller checks that the sender is in the room.
/// Errors: bad_arguments, too_large, forbidden.
[[nodiscard]] outcome<whisper> read_whisper(const args& arguments,
                                            const std::optional<std::string>& user,
                                            const settings& rules);

/// Returns the arguments with JSON escapes for all that is not ASCII. Clients 1.x decode UTF-8
/// twice over polling, so another client could otherwise make them fail.
[[nodiscard]] args in_ascii(const args& arguments);

}  // namespace gossamer::backend
