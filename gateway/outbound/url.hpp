// Checks URLs with libcurl's parser, because that one will choose the host.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::outbound {

/// True for `http://` and `https://`, in any case.
[[nodiscard]] bool is_url(std::string_view text);
/// Says why the option `name` cannot be requested, without repeating its value. With `needs_tls`,
/// plain HTTP may only go to a loopback address.
[[nodiscard]] std::optional<std::string> fault_of_url(std::string_view name,
                                                      const std::string& text, bool needs_tls);
/// The URL without user, password, query and fragment, in at most 256 printable characters.
[[nodiscard]] std::string url_for_log(const std::string& text);

}  // namespace gossamer::outbound
