// Hides the parts of an option's value that may be secret, for `--print-config` and for errors.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace gossamer::config {

/// Stands for what is hidden. No option accepts a value that contains it.
inline constexpr std::string_view secret_placeholder = "(secret)";

/// Hides the user, the password, the query and the fragment of a URL, and the arguments of an
/// `exec:` seed. It also hides the path of a URL that the program requests, which may be a token.
[[nodiscard]] std::string without_secrets(std::string_view option, std::string_view text);

}  // namespace gossamer::config
