// Turns each reason to refuse a request into the status and body that Engine.IO clients expect.
#include "gateway/engineio/errc.hpp"

#include "gossamer/json_string.hpp"
#include "runtime/base/error_category.hpp"
#include "runtime/base/utf8.hpp"

namespace gossamer::engineio {
namespace {

struct row {
  int code;
  std::string_view message;
  std::string_view context;
};

// The texts and codes are those of the protocol (`errors` in the reference implementation).
row row_of(errc error) {
  switch (error) {
    case errc::unknown_transport: return {0, "Transport unknown", "UNKNOWN_TRANSPORT"};
    case errc::unknown_sid: return {1, "Session ID unknown", "UNKNOWN_SID"};
    case errc::bad_handshake_method: return {2, "Bad handshake method", "BAD_HANDSHAKE_METHOD"};
    case errc::transport_mismatch: return {3, "Bad request", "TRANSPORT_MISMATCH"};
    case errc::transport_handshake_error: return {3, "Bad request", "TRANSPORT_HANDSHAKE_ERROR"};
    case errc::id_generation_error: return {3, "Bad request", "ID_GENERATION_ERROR"};
    case errc::middleware_failure: return {3, "Bad request", "MIDDLEWARE_FAILURE"};
    case errc::protocol_mismatch: return {3, "Bad request", "PROTOCOL_MISMATCH"};
    case errc::forbidden: return {4, "Forbidden", "FORBIDDEN"};
    case errc::unsupported_version:
      return {5, "Unsupported protocol version", "UNSUPPORTED_PROTOCOL_VERSION"};
    case errc::bad_packet: return {3, "Bad request", "BAD_PACKET"};
    case errc::bad_base64: return {3, "Bad request", "BAD_BASE64"};
    case errc::invalid_origin: break;
  }
  return {3, "Bad request", "INVALID_ORIGIN"};
}

std::string_view context_of(errc error) {
  return row_of(error).context;
}

}  // namespace

error_code make_error_code(errc error) noexcept {
  static const category_of<errc> instance("gossamer.engineio", context_of);
  return {static_cast<int>(error), instance};
}

std::string json_string(std::string_view text) {
  std::string output;
  output.reserve(text.size() + 2);
  // The text is repaired first, because append_json_string would let surrogates through.
  append_json_string(output, repaired_utf8(text));
  return output;
}

refusal refuse(errc error, request_form form, std::string_view message) {
  const row error_row = row_of(error);
  const bool has_own_text = error == errc::forbidden && !message.empty();
  const std::string_view text = has_own_text ? message : error_row.message;
  refusal answer;
  answer.code = error_row.code;
  answer.message = error_row.message;
  answer.context = error_row.context;
  if (form == request_form::upgrade) {
    answer.content_type = "text/html";
    answer.body = repaired_utf8(text);
    return answer;
  }
  answer.status = error_row.code == 4 ? 403 : 400;
  answer.content_type = "application/json";
  answer.body =
      "{\"code\":" + std::to_string(error_row.code) + ",\"message\":" + json_string(text) + "}";
  return answer;
}

}  // namespace gossamer::engineio
