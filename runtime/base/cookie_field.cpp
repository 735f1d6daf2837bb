#include "runtime/base/cookie_field.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/form.hpp"
#include "runtime/base/utf8.hpp"

namespace gossamer {

bool take_cookie(std::string_view& rest, std::string_view& name, std::string_view& value) {
  while (!rest.empty()) {
    const auto end = rest.find(';');
    const auto pair = rest.substr(0, end);
    rest = end == std::string_view::npos ? std::string_view{} : rest.substr(end + 1);
    const auto equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    name = trimmed(pair.substr(0, equals));
    value = trimmed(pair.substr(equals + 1));
    if (name.empty()) continue;
    if (!value.empty() && value.front() == '"' && value.back() == '"') {
      value = value.size() == 1 ? std::string_view{} : value.substr(1, value.size() - 2);
    }
    return true;
  }
  return false;
}

std::optional<std::string> find_cookie(std::string_view field, std::string_view cookie_name) {
  std::string_view name, value;
  while (take_cookie(field, name, value)) {
    if (name != cookie_name) continue;
    auto decoded = percent_decoded(value);
    return decoded && is_utf8(*decoded) ? std::move(*decoded) : std::string(value);
  }
  return std::nullopt;
}

}  // namespace gossamer
