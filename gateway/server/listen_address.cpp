#include "gateway/server/listen_address.hpp"

#include <charconv>

namespace gossamer::detail {

std::optional<address> read_address(std::string_view text) {
  if (text.starts_with("unix:")) {
    if (text.size() == 5) return std::nullopt;
    return address{std::string(text), 0};
  }
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  auto host = text.substr(0, colon);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  if (has_brackets) host = host.substr(1, host.size() - 2);
  if (host.empty() || has_brackets != host.contains(':')) return std::nullopt;
  address endpoint{std::string(host), 0};
  const auto* end = text.data() + text.size();
  const auto [parsed_end, error] = std::from_chars(text.data() + colon + 1, end, endpoint.port);
  if (error != std::errc() || parsed_end != end) return std::nullopt;
  return endpoint;
}

}  // namespace gossamer::detail
