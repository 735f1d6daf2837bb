// Reads a request's `Cookie` field (RFC 6265). It takes what browsers send, and skips what is no
// pair.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

/// The value of the first cookie of that name (names are case-sensitive), without its quotes,
/// percent-decoded if that gives UTF-8.
[[nodiscard]] std::optional<std::string> find_cookie(std::string_view field, std::string_view name);

/// Takes the next pair off the front; false at the end.
[[nodiscard]] bool take_cookie(std::string_view& rest, std::string_view& name,
                               std::string_view& value);

/// Calls `visit(name, raw value)` for each pair in order.
template <class Visit>
void each_cookie(std::string_view field, Visit&& visit) {
  std::string_view name, value;
  while (take_cookie(field, name, value)) visit(name, value);
}

}  // namespace gossamer
