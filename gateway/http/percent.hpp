// Percent-encoding of URLs, forms and cookies (RFC 3986, 2.1). Pure.
#pragma once

#include "runtime/base/form.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::http {

/// Like encodeURIComponent: encodes everything except letters, digits and - _ . ! ~ * ' ( ).
[[nodiscard]] std::string percent_encoded(std::string_view text);
/// Returns the decoded value of the first parameter of that name in a query such as `a=1&b=2`. `+`
/// is a space. If the value has an invalid escape, none of its escapes is decoded.
[[nodiscard]] std::optional<std::string> query_parameter(std::string_view query,
                                                         std::string_view name);
/// Returns the decoded values of all parameters of that name, in order.
[[nodiscard]] std::vector<std::string> query_parameters(std::string_view query,
                                                        std::string_view name);
/// Encodes the bytes that a URL cannot have, and leaves its escapes as they are.
[[nodiscard]] std::string url_encoded(std::string_view url);
/// Writes each byte beyond ASCII as an upper-case escape, whether it is raw or escaped. The result
/// is a view of `text` or of `buffer`.
[[nodiscard]] std::string_view with_upper_escapes(std::string_view text, std::string& buffer);
/// True if the URL has a backslash before the end of its authority. Browsers take that for a slash,
/// and other parsers for a part of the user or the host.
[[nodiscard]] bool has_ambiguous_host(std::string_view url);

/// Returns the canonical spelling of a path, which has upper-case escapes for exactly the bytes
/// that need an escape. Middleware matches paths as they are sent, while files are found by their
/// decoded path, so another spelling would reach a file without its middleware. Returns nothing if
/// the path has an invalid escape or `//`.
[[nodiscard]] std::optional<std::string> canonical_path(std::string_view path);
[[nodiscard]] inline bool is_canonical_path(std::string_view path) {
  return canonical_path(path) == path;
}

}  // namespace gossamer::http
