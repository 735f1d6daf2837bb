// Checks the URLs in options, and shortens URLs for the log. It uses libcurl's parser, so that a
// check sees the same host as the later request.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::outbound {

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
