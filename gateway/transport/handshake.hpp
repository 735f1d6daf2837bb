// A compact copy of a session's first request. One allocation holds the object, then the request
// target, header fields and address as text. Fields are looked up on demand.
#pragma once

#include "gossamer/engine_session.hpp"
#include "gossamer/http/request.hpp"

#include <cstdint>
#include <memory>

namespace gossamer::transport {

/// Makes the copy. `issued_ms` is the time of the request, in milliseconds since 1970.
[[nodiscard]] std::shared_ptr<const handshake_info> make_handshake(
    const http::request& first_request, std::int64_t issued_ms, bool is_foreign = false);

}  // namespace gossamer::transport
