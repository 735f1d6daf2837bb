// Writes `Set-Cookie` values in which neither the value nor an option can inject an attribute.
#include "gateway/http/cookie.hpp"

#include "gateway/http/percent.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/http/header_fields.hpp"
#include "gossamer/http/response.hpp"

#include <algorithm>

namespace gossamer::http {
namespace {

constexpr std::string_view name_of(same_site value) {
  switch (value) {
    case same_site::unset: return {};
    case same_site::lax: return "Lax";
    case same_site::strict: return "Strict";
    case same_site::none: return "None";
  }
  return {};
}

constexpr std::string_view name_of(cookie_priority value) {
  switch (value) {
    case cookie_priority::unset: return {};
    case cookie_priority::low: return "Low";
    case cookie_priority::medium: return "Medium";
    case cookie_priority::high: return "High";
  }
  return {};
}

// Appends `; name=value`. Drops semicolons, which would end the attribute, and control characters,
// which would end the field.
void add_attribute(std::string& output, std::string_view name, std::string_view value) {
  output.append("; ").append(name).append("=");
  for (const char character : value) {
    if (static_cast<unsigned char>(character) >= 0x20 && character != ';' && character != 0x7f)
      output += character;
  }
}

}  // namespace

bool is_cookie_name(std::string_view name) {
  constexpr std::string_view separators = "()<>@,;:\\\"/[]?={} \t";
  return !name.empty() && std::all_of(name.begin(), name.end(), [&](char character) {
    const auto byte = static_cast<unsigned char>(character);
    return byte > 0x20 && byte < 0x7f && !separators.contains(character);
  });
}

std::string set_cookie(const cookie_options& options, std::string_view value) {
  std::string output = options.name + '=' + percent_encoded(value);
  if (options.max_age) add_attribute(output, "Max-Age", std::to_string(*options.max_age));
  if (options.domain) add_attribute(output, "Domain", *options.domain);
  if (options.path) add_attribute(output, "Path", *options.path);
  if (options.expires) add_attribute(output, "Expires", http_date(*options.expires));
  if (options.http_only) output += "; HttpOnly";
  if (options.secure) output += "; Secure";
  if (options.partitioned) output += "; Partitioned";
  const auto priority = name_of(options.priority);
  if (!priority.empty()) add_attribute(output, "Priority", priority);
  const auto site = name_of(options.same_site);
  if (!site.empty()) add_attribute(output, "SameSite", site);
  return output;
}

}  // namespace gossamer::http
