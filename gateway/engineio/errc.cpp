#include "gateway/engineio/errc.hpp"

#include "gossamer/json_string.hpp"
#include "runtime/base/error_category.hpp"
#include "runtime/base/utf8.hpp"

#include <array>

namespace gossamer::engineio {
namespace {

struct row {
  int code;
  std::string_view message;
  std::string_view context;
};

// In the order of errc. Texts and codes are the protocol's (reference implementation, `errors`).
constexpr std::array rows{
    row{0, "Transport unknown", "UNKNOWN_TRANSPORT"},
    row{1, "Session ID unknown", "UNKNOWN_SID"},
    row{2, "Bad handshake method", "BAD_HANDSHAKE_METHOD"},
    row{3, "Bad request", "INVALID_ORIGIN"},
    row{3, "Bad request", "TRANSPORT_MISMATCH"},
    row{3, "Bad request", "TRANSPORT_HANDSHAKE_ERROR"},
    row{3, "Bad request", "ID_GENERATION_ERROR"},
    row{3, "Bad request", "MIDDLEWARE_FAILURE"},
    row{3, "Bad request", "PROTOCOL_MISMATCH"},
    row{4, "Forbidden", "FORBIDDEN"},
    row{5, "Unsupported protocol version", "UNSUPPORTED_PROTOCOL_VERSION"},
    row{3, "Bad request", "BAD_PACKET"},
    row{3, "Bad request", "BAD_BASE64"},
};

const row& row_of(errc error) {
  const auto index = static_cast<std::size_t>(error) - 1;
  return index < rows.size() ? rows[index] : rows[3];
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
  append_json_string(output, repaired_utf8(text));  // append_json_string alone accepts surrogates
  return output;
}

refusal refuse(errc error, request_form form, std::string_view message) {
  const row& error_row = row_of(error);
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
