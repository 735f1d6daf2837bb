#include "gateway/forwarding/forward_codec.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace gossamer::forwarding {

using transport::session_request;
using transport::websocket_request;

namespace {

// The parameters of a request, one byte each.
enum parameter : std::size_t { what, octets, method, form, name, revision, base64, jsonp, count };
// Older nodes do not send this one.
constexpr std::size_t confirms = count;

// Between the fields of a 101. None of them can contain it.
constexpr char separator = '\0';

template <class Request>
auto fields_of(Request& r) {
  return std::array{&r.key, &r.protocol, &r.more_fields, &r.extensions};
}

}  // namespace

bytes parameters_of(const session_request& r, std::string_view entrance) {
  std::array<char, count + 1> all{};
  all[what] = static_cast<char>(r.what);
  all[octets] = static_cast<char>(r.octet_stream);
  all[method] = static_cast<char>(r.asked.method);
  all[form] = static_cast<char>(r.asked.form);
  all[name] = static_cast<char>(r.asked.transport ? 1 + static_cast<int>(*r.asked.transport) : 0);
  all[revision] = static_cast<char>(r.asked.revision);
  all[base64] = static_cast<char>(r.asked.base64);
  all[jsonp] = static_cast<char>(r.asked.jsonp);
  all[confirms] = static_cast<char>(r.is_confirmed_later);
  const std::string_view fixed(all.data(), all.size());
  return entrance.empty() ? bytes(fixed) : bytes(std::string(fixed).append(entrance));
}

std::string_view entrance_in(std::string_view parameters) {
  return parameters.substr(std::min(parameters.size(), confirms + 1));
}

std::optional<session_request> request_with(std::string_view parameters) {
  constexpr std::array<unsigned char, count> largest{
      static_cast<unsigned char>(session_request::kind::passed_on),
      1,
      static_cast<unsigned char>(engineio::http_method::other),
      1,
      2,
      4,
      1,
      1};
  if (parameters.size() < count) return std::nullopt;
  for (std::size_t i = 0; i < count; ++i) {
    if (static_cast<unsigned char>(parameters[i]) > largest[i]) return std::nullopt;
  }
  session_request r;
  r.what = static_cast<session_request::kind>(parameters[what]);
  r.octet_stream = parameters[octets] != 0;
  r.asked.method = static_cast<engineio::http_method>(parameters[method]);
  r.asked.form = static_cast<engineio::request_form>(parameters[form]);
  if (parameters[name] != 0) {
    r.asked.transport = static_cast<engineio::transport_name>(parameters[name] - 1);
  }
  r.asked.revision = static_cast<unsigned char>(parameters[revision]);
  r.asked.base64 = parameters[base64] != 0;
  r.asked.jsonp = parameters[jsonp] != 0;
  r.asked.has_sid = true;
  r.is_confirmed_later = parameters.size() > confirms && parameters[confirms] != 0;
  return r;
}

bytes upgrade_fields_of(const websocket_request& r) {
  std::string all;
  for (const std::string* field : fields_of(r)) (all += *field) += separator;
  return bytes(all);
}

bool read_upgrade_fields(std::string_view text, websocket_request& into) {
  for (std::string* field : fields_of(into)) {
    const auto end = text.find(separator);
    if (end == std::string_view::npos) return false;
    *field = text.substr(0, end);
    text.remove_prefix(end + 1);
  }
  return true;
}

http::header_fields fields_in(std::string_view text) {
  http::header_fields all;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find("\r\n"));
    const auto colon = line.find(": ");
    if (colon != std::string_view::npos) all.add(line.substr(0, colon), line.substr(colon + 2));
    text.remove_prefix(std::min(text.size(), line.size() + 2));
  }
  return all;
}

}  // namespace gossamer::forwarding
