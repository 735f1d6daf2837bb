// Reads options from the environment. Kubernetes and Docker's links inject variables for each
// service, such as GOSSAMER_CLUSTER_PORT=tcp://10.0.0.7:7946, which must not be taken for options.
#include "gateway/server/environment.hpp"

#include "gossamer/ascii.hpp"

#include <cstdlib>

namespace gossamer::detail {

bool is_service_variable(std::string_view name, std::string_view value) {
  constexpr auto nowhere = std::string_view::npos;
  if (name.ends_with("_SERVICE_HOST") || name.find("_SERVICE_PORT") != nowhere) return true;
  if (name.ends_with("_PORT") && (value.starts_with("tcp://") || value.starts_with("udp://") ||
                                  value.starts_with("sctp://"))) {
    return true;
  }
  // The remaining form is NAME_PORT_80_TCP, also with _ADDR, _PORT or _PROTO after it.
  constexpr std::string_view port = "_PORT_";
  for (auto offset = name.find(port); offset != nowhere; offset = name.find(port, offset + 1)) {
    auto rest = name.substr(offset + port.size());
    const auto size = rest.size();
    while (!rest.empty() && is_digit(rest.front())) rest.remove_prefix(1);
    const bool has_protocol =
        rest.starts_with("_TCP") || rest.starts_with("_UDP") || rest.starts_with("_SCTP");
    if (rest.size() != size && has_protocol) return true;
  }
  return false;
}

std::optional<std::string> environment_value(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  if (value == nullptr || is_service_variable(name, value)) return std::nullopt;
  return value;
}

}  // namespace gossamer::detail
