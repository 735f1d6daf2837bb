// What messages between nodes say about a client's request: its parameters, and the fields of an
// answer.
//
// Pure. Parsers accept any bytes and return nothing for those that they cannot have written.
#pragma once

#include "gateway/transport/messages.hpp"
#include "gossamer/bytes.hpp"
#include "gossamer/http/response.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::forwarding {

/// Encodes the request, without the session's id, `from` and the body.
[[nodiscard]] bytes parameters_of(const transport::session_request& request,
                                  std::string_view entrance = {});
/// The `entrance` of these parameters. It is empty if a release before 0.6 has written them.
[[nodiscard]] std::string_view entrance_in(std::string_view parameters);
[[nodiscard]] std::optional<transport::session_request> request_with(std::string_view parameters);

/// Encodes what the 101 answer to a WebSocket upgrade needs, besides the parameters.
[[nodiscard]] bytes upgrade_fields_of(const transport::websocket_request& request);
/// False if `text` has too few fields.
[[nodiscard]] bool read_upgrade_fields(std::string_view text,
                                       transport::websocket_request& request);

/// The header fields of an answer, from `http::header_fields::text`.
[[nodiscard]] http::header_fields fields_in(std::string_view text);

}  // namespace gossamer::forwarding
