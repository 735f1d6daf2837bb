// Reads the Engine.IO parameters of a request, and does the checks that need no session.
#include "gateway/engineio/request.hpp"

#include "gateway/engineio/query.hpp"

#include <algorithm>

namespace gossamer::engineio {
namespace {

std::optional<transport_name> transport_of(std::string_view raw) {
  if (component_is(raw, "polling")) return transport_name::polling;
  if (component_is(raw, "websocket")) return transport_name::websocket;
  return std::nullopt;
}

void set_sid(request& parameters, std::string_view raw) {
  parameters.has_sid = !raw.empty();
  parameters.sid = session_id::parse(raw);
  if (!parameters.sid && parameters.has_sid)
    parameters.sid = session_id::parse(decode_component(raw));
}

}  // namespace

request parse_request(http_method method, request_form form, std::string_view target) {
  request parameters;
  parameters.method = method;
  parameters.form = form;
  query_reader reader(query_of(target));
  while (const auto parameter = reader.next()) {
    if (component_is(parameter->name, "transport")) {
      parameters.transport = transport_of(parameter->value);
    } else if (component_is(parameter->name, "EIO")) {
      parameters.revision = component_is(parameter->value, "4") ? 4 : 3;
    } else if (component_is(parameter->name, "sid")) {
      set_sid(parameters, parameter->value);
    } else if (component_is(parameter->name, "b64")) {
      parameters.base64 = !parameter->value.empty();
    } else if (component_is(parameter->name, "j")) {
      parameters.jsonp = true;
    }
  }
  return parameters;
}

bool is_valid_origin(std::string_view origin) {
  return std::all_of(origin.begin(), origin.end(), [](char character) {
    const auto byte = static_cast<unsigned char>(character);
    return character == '\t' || (byte >= 0x20 && byte != 0x7f);
  });
}

std::optional<errc> refuses(const options& settings, const request& parameters,
                            std::string_view origin) {
  if (!parameters.transport || !settings.transports.contains(*parameters.transport)) {
    return errc::unknown_transport;
  }
  if (!is_valid_origin(origin)) return errc::invalid_origin;
  if (parameters.has_sid) {
    if (!parameters.sid) return errc::unknown_sid;
    return std::nullopt;
  }
  if (parameters.method != http_method::get) return errc::bad_handshake_method;
  if (*parameters.transport == transport_name::websocket && !parameters.upgrade()) {
    return errc::transport_handshake_error;
  }
  return std::nullopt;
}

std::optional<errc> refuses_revision(const request& parameters, bool allow_eio3) {
  if (parameters.revision != 4 && !allow_eio3) return errc::unsupported_version;
  return std::nullopt;
}

// Clients other than python-engineio put EIO first in the query, and have no dot in their timestamp
// `t`.
bool is_python_client(const handshake_info& handshake) {
  const std::string_view target = handshake.url();
  constexpr std::string_view python_query = "transport=polling&EIO=4";
  const auto offset = target.rfind(python_query);
  if (offset == std::string_view::npos) return false;
  const std::string_view rest = target.substr(offset + python_query.size());
  if (!rest.empty()) return rest.starts_with("&t=") && rest.contains('.');
  const std::string agent = handshake.header("user-agent").value_or("");
  return agent.starts_with("python-requests/") || agent.starts_with("Python/");
}

}  // namespace gossamer::engineio
