// Reads the secret of a cluster so that all nodes get the same text, whatever encoding or
// surrounding white space an editor has saved it with.
#pragma once

#include "runtime/net/node_address.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace gossamer::detail {

inline constexpr std::size_t secret_file_bytes_max = 4096;

struct secret_text {
  /// The secret in UTF-8, without a byte order mark and white space around it.
  std::string value;
  /// What releases before TLS links take for the secret. It often equals `value`.
  std::string as_in_old_releases;
};

/// Returns the secret in the text of an option or an environment variable. Pure.
[[nodiscard]] secret_text secret_in_option(std::string_view text);
/// Returns the secret in the content of a file. Pure.
[[nodiscard]] secret_text secret_in_file(std::string_view content);

/// Reads the secret from a file.
/// Errors: the file cannot be read, or its secret is too short. The error's text names the file.
[[nodiscard]] net::checked<secret_text> read_secret(const std::string& path);

}  // namespace gossamer::detail
