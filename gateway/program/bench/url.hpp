// Splits the URL of a server under test into its parts. The path and the query stay as they are
// written, because they may name variables.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::bench {

struct url {
  bool is_secure = false;
  std::string host;  // An IPv6 address is stored without its brackets.
  std::uint16_t port = 0;
  std::string path = "/";  // For Socket.IO, the path is the namespace.
  std::string query;       // The query is stored without its `?`.

  /// Returns the value of the header `Host`.
  [[nodiscard]] std::string authority() const;
  /// Returns the URL for reports. It leaves out the query, which may hold a token.
  [[nodiscard]] std::string text() const;
  bool operator==(const url&) const = default;
};

/// Parses a URL with the scheme http, https, ws or wss.
/// Errors: throws std::invalid_argument, which says what is wrong.
[[nodiscard]] url read_url(std::string_view text);

}  // namespace gossamer::bench
