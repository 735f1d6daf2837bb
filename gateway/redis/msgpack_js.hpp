// Reads the events of socket.io-emitter 1, whose library msgpack-js has other type bytes than
// today's msgpack: strings are never 0xd9, binaries are 0xd8 and 0xd9, and undefined is 0xc4.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::redis {

/// Converts a message to today's msgpack. Returns nothing if it is not valid msgpack-js.
[[nodiscard]] std::optional<std::string> from_msgpack_js(std::string_view message);

}  // namespace gossamer::redis
