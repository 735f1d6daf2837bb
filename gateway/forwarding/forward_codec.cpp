// The wire format in which a node forwards a client's request to the node of its session. The
// parameters take one byte each, and are followed by the *entrance*, a name for the checks that the
// request has passed.
#include "gateway/forwarding/forward_codec.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace gossamer::forwarding {

using transport::session_request;
using transport::websocket_request;

namespace {

// The offsets of a request's parameters on the wire. Each parameter takes one byte.
enum parameter : std::size_t {
  request_type = 0,
  octets = 1,
  method = 2,
  form = 3,
  name = 4,
  revision = 5,
  base64 = 6,
  jsonp = 7,
  confirms = 8,
  count = 9,
};

// This byte ends each field of a WebSocket upgrade. No field can contain it.
constexpr char separator = '\0';

template <class Request>
auto fields_of(Request& request) {
  return std::array{&request.key, &request.protocol, &request.more_fields, &request.extensions};
}

}  // namespace

bytes parameters_of(const session_request& request, std::string_view entrance) {
  std::array<char, count> encoded{};
  encoded[request_type] = static_cast<char>(request.type);
  encoded[octets] = static_cast<char>(request.octet_stream);
  encoded[method] = static_cast<char>(request.parameters.method);
  encoded[form] = static_cast<char>(request.parameters.form);
  encoded[name] = static_cast<char>(
      request.parameters.transport ? 1 + static_cast<int>(*request.parameters.transport) : 0);
  encoded[revision] = static_cast<char>(request.parameters.revision);
  encoded[base64] = static_cast<char>(request.parameters.base64);
  encoded[jsonp] = static_cast<char>(request.parameters.jsonp);
  encoded[confirms] = static_cast<char>(request.is_confirmed_later);
  const std::string_view fixed_part(encoded.data(), encoded.size());
  return entrance.empty() ? bytes(fixed_part) : bytes(std::string(fixed_part).append(entrance));
}

std::string_view entrance_in(std::string_view parameters) {
  return parameters.substr(std::min(parameters.size(), std::size_t{count}));
}

std::optional<session_request> request_with(std::string_view parameters) {
  constexpr std::array<unsigned char, count> largest{
      static_cast<unsigned char>(session_request::kind::release),
      1,
      static_cast<unsigned char>(engineio::http_method::other),
      1,
      2,
      4,
      1,
      1,
      1};
  if (parameters.size() < count) return std::nullopt;
  for (std::size_t i = 0; i < count; ++i) {
    if (static_cast<unsigned char>(parameters[i]) > largest[i]) return std::nullopt;
  }
  session_request request;
  request.type = static_cast<session_request::kind>(parameters[request_type]);
  request.octet_stream = parameters[octets] != 0;
  request.parameters.method = static_cast<engineio::http_method>(parameters[method]);
  request.parameters.form = static_cast<engineio::request_form>(parameters[form]);
  if (parameters[name] != 0) {
    request.parameters.transport = static_cast<engineio::transport_name>(parameters[name] - 1);
  }
  request.parameters.revision = static_cast<unsigned char>(parameters[revision]);
  request.parameters.base64 = parameters[base64] != 0;
  request.parameters.jsonp = parameters[jsonp] != 0;
  request.parameters.has_sid = true;
  request.is_confirmed_later = parameters[confirms] != 0;
  return request;
}

bytes upgrade_fields_of(const websocket_request& request) {
  std::string text;
  for (const std::string* field : fields_of(request)) (text += *field) += separator;
  return bytes(text);
}

bool read_upgrade_fields(std::string_view text, websocket_request& request) {
  for (std::string* field : fields_of(request)) {
    const auto end = text.find(separator);
    if (end == std::string_view::npos) return false;
    *field = text.substr(0, end);
    text.remove_prefix(end + 1);
  }
  return true;
}

http::header_fields fields_in(std::string_view text) {
  http::header_fields fields;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find("\r\n"));
    const auto colon = line.find(": ");
    if (colon != std::string_view::npos) fields.add(line.substr(0, colon), line.substr(colon + 2));
    text.remove_prefix(std::min(text.size(), line.size() + 2));
  }
  return fields;
}

}  // namespace gossamer::forwarding
