// The text may be no valid URL, so no parser of URLs is used.
#include "gateway/program/config/hidden_text.hpp"

#include <fmt/format.h>

namespace gossamer::config {

std::string without_secrets(std::string_view option, std::string_view text) {
  constexpr auto none = std::string_view::npos;
  if (const auto blank = text.find_first_of(" \t"); text.starts_with("exec:") && blank != none)
    return fmt::format("{} {}", text.substr(0, blank), secret_placeholder);
  constexpr std::string_view separator = "://";
  if (!text.contains(separator)) return std::string(text);
  std::string output(text.substr(0, text.find(separator) + separator.size()));
  text.remove_prefix(output.size());
  // A password may contain a slash, and a query an at sign, so nothing after the scheme is safe.
  if (text.contains('@')) return output.append(secret_placeholder);
  const bool hides_path = option == "hook_url" || option == "auth_jwks";
  const auto last_shown = text.find_first_of(hides_path ? "/?#" : "?#");
  if (last_shown == none || last_shown + 1 == text.size()) return output.append(text);
  return output.append(text.substr(0, last_shown + 1)).append(secret_placeholder);
}

}  // namespace gossamer::config
