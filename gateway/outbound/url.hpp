// Splits and checks the URLs in options, and shortens URLs for the log. It uses libcurl's parser,
// so that a check sees the same host as the later request.
//
// Pure.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::outbound {

/// A part that the URL lacks is empty. The path and the query are as they were written.
struct url_parts {
  std::string scheme;  // It is in lower case.
  bool has_login = false;
  std::string host;  // An IPv6 address has its brackets, but not its zone.
  std::string zone;
  std::string port;
  std::string path;  // It is at least `/`.
  std::string query;
};

/// Splits a URL of any scheme.
/// Errors: what is wrong with its host or port, in words that repeat nothing of the URL.
[[nodiscard]] std::expected<url_parts, std::string_view> split_url(const std::string& text);
/// Returns true if the text begins with `http://` or `https://`, in upper or lower case.
[[nodiscard]] bool is_url(std::string_view text);
/// Returns an error message if the URL `text` of the option `name` cannot be used. The message does
/// not repeat the URL. With `needs_tls`, plain HTTP may only go to a loopback address.
[[nodiscard]] std::optional<std::string> fault_of_url(std::string_view name,
                                                      const std::string& text, bool needs_tls);
/// The URL without user, password, query and fragment, in at most 256 printable characters. A path
/// may be a token, so only its final slash is shown.
[[nodiscard]] std::string url_for_log(const std::string& text);

}  // namespace gossamer::outbound
