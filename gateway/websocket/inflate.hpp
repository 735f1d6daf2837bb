// Inflates a message of a client that negotiated permessage-deflate (RFC 7692, 7.2.2).
#pragma once

#include "gateway/websocket/errc.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace gossamer::websocket {

/// Inflates `deflated`, the joined payloads of one message's frames, to `output`. No message
/// depends on an earlier message. The thread owns zlib's state, about 40 KB.
/// Limits: stops as soon as the result exceeds `bytes_max`. `output` grows to at most twice the
/// size of the result.
/// Errors: message_too_big, bad_deflate.
[[nodiscard]] errc inflate_message(std::string_view deflated, std::uint32_t bytes_max,
                                   std::vector<char>& output);

}  // namespace gossamer::websocket
