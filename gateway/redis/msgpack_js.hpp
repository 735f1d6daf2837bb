// The format of msgpack-js, which socket.io-emitter 1 used: strings are never d9, binaries are d8
// and d9, and undefined is c4.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::redis {

/// The same message in today's msgpack. Empty if it is not in that format.
[[nodiscard]] std::optional<std::string> from_msgpack_js(std::string_view message);

}  // namespace gossamer::redis
