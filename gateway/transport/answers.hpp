// The HTTP answers of an Engine.IO server.
#pragma once

#include "gateway/engineio/errc.hpp"
#include "gateway/engineio/payload.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/shared_frame.hpp"

#include <string>
#include <string_view>

namespace gossamer::transport {

/// The answer to a poll: 200 with a payload.
[[nodiscard]] http::response poll_answer(std::string payload, engineio::payload_form form);
/// The answer to a POST: 200 with the body `ok`.
[[nodiscard]] http::response post_answer();
/// An answer without a body. A 503 tells the client that it may ask again after a second.
[[nodiscard]] http::response empty_answer(unsigned status);
/// The answer to a refused request. It closes the connection of an upgrade.
[[nodiscard]] http::response refusal_answer(const engineio::refusal& refusal,
                                            engineio::request_form form);
/// The answer to a refused request as raw bytes, for a connection that HTTP no longer handles.
[[nodiscard]] shared_frame raw_refusal(const engineio::refusal& refusal);

void append(http::header_fields& output, const http::header_fields& fields);
/// The answer for an unknown session, which has Engine.IO's error code 1.
[[nodiscard]] http::response unknown_session(engineio::request_form form);

}  // namespace gossamer::transport
