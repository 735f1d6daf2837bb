// Parses the URL of a Redis server, in the forms that Redis clients use:
//
//     redis://[[user:]password@]host[:port][/db][?parameters], or rediss:// for TLS
//     redis+unix://[[user:]password@]/path/of/socket
//     redis+sentinel://[[user:]password@]host[:port][,host[:port]...]/name    asks sentinels
//
// docs/reference/redis.md lists the other spellings and the parameters. A database number has no
// effect, because channels do not belong to databases.
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::redis {

struct endpoint {
  std::string host;  // An address or a name, or the path of a socket.
  std::uint16_t port = 6379;
  bool is_path = false;
  /// Returns `host:port`, `[::1]:port` or the path.
  [[nodiscard]] std::string text() const;
  /// True if `host` is a DNS name, rather than an address or a path.
  [[nodiscard]] bool is_name() const;
  friend bool operator==(const endpoint&, const endpoint&) = default;
};

struct credentials {
  std::string user{};
  std::string password{};
  [[nodiscard]] bool empty() const { return user.empty() && password.empty(); }
  friend bool operator==(const credentials&, const credentials&) = default;
};

/// Paths of PEM files.
struct tls_files {
  std::string authorities{};  // If it is empty, the system's authorities are trusted.
  std::string certificate{};  // This client's certificate, if it has one.
  std::string key{};          // If it is empty, the key is in the certificate's file.
  friend bool operator==(const tls_files&, const tls_files&) = default;
};

struct url {
  std::vector<endpoint> endpoints{};  // Several sentinels, or one server.
  std::string master{};               // The primary's name at the sentinels, if there are any.
  credentials login{};
  credentials sentinel_login{};  // If it is empty, a sentinel that asks for a login gets `login`.
  bool tls = false;
  tls_files files{};
  std::string server_name{};           // The name that certificates must have, if not the host.
  int family = 0;                      // With 4 or 6, only addresses of that IP version are used.
  std::vector<std::string> ignored{};  // Names of parameters that have no effect here.
  friend bool operator==(const url&, const url&) = default;
};

inline constexpr std::string_view url_forms =
    "redis://[user:password@]host[:port], rediss:// for TLS, redis+unix://[user:password@]/path, "
    "redis+sentinel://host[:port],.../name, or empty";

/// Parses a URL, ignoring white space around it. Returns nothing if it has no known form.
[[nodiscard]] std::optional<url> read_url(std::string_view text);

}  // namespace gossamer::redis
