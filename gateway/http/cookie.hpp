// Writes the value of a `Set-Cookie` field (RFC 6265).
//
// Pure.
#pragma once

#include "gossamer/http_options.hpp"
#include "runtime/base/cookie_field.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

/// True for a token of RFC 9110, which a cookie's name must be.
[[nodiscard]] bool is_cookie_name(std::string_view name);

/// Returns `io=<value>; Max-Age=..; Domain=..; Path=/; Expires=..; HttpOnly; Secure; Partitioned;
/// Priority=Low; SameSite=Lax`, with the name and the attributes of `options`. The value is
/// percent-encoded as encodeURIComponent does. Bytes that may not stand in an attribute are
/// dropped.
[[nodiscard]] std::string set_cookie(const cookie_options& options, std::string_view value);

}  // namespace gossamer::http
