// Encodes and decodes the parts of a client's request, and of its answer, that one node forwards to
// the node of the client's session.
//
// Pure. The decoders accept any bytes, and return nothing for bytes that no encoder writes.
#pragma once

#include "gateway/transport/messages.hpp"
#include "gossamer/bytes.hpp"
#include "gossamer/http/response.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::forwarding {

/// Encodes the request, without its session id, key and body. `entrance` names the checks that the
/// request has passed; see `session_forwarder::set_entrance`.
[[nodiscard]] bytes parameters_of(const transport::session_request& request,
                                  std::string_view entrance = {});
/// Returns the `entrance` that was given to `parameters_of`.
[[nodiscard]] std::string_view entrance_in(std::string_view parameters);
[[nodiscard]] std::optional<transport::session_request> request_with(std::string_view parameters);

/// Encodes what the 101 answer to a WebSocket upgrade needs, besides the parameters.
[[nodiscard]] bytes upgrade_fields_of(const transport::websocket_request& request);
/// Decodes the result of `upgrade_fields_of`. Returns false if `text` has too few fields.
[[nodiscard]] bool read_upgrade_fields(std::string_view text,
                                       transport::websocket_request& request);

/// Parses the header fields of an answer, as `http::header_fields::text` wrote them.
[[nodiscard]] http::header_fields fields_in(std::string_view text);

}  // namespace gossamer::forwarding
