// Where a Redis server is, in the forms that Redis clients use:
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
  std::string host;  // an address or a name, or the path of a socket
  std::uint16_t port = 6379;
  bool is_path = false;
  /// `host:port`, `[::1]:port` or the path.
  [[nodiscard]] std::string text() const;
  /// False for addresses and paths.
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
  std::string authorities{};  // empty: those of the system
  std::string certificate{};  // of this client; empty: none
  std::string key{};          // empty: in the certificate's file
  friend bool operator==(const tls_files&, const tls_files&) = default;
};

struct url {
  std::vector<endpoint> endpoints{};  // several sentinels, or one server
  std::string master{};               // its name for the sentinels; empty without them
  credentials login{};
  credentials sentinel_login{};  // empty: `login`, if a sentinel asks for one
  bool tls = false;
  tls_files files{};
  std::string server_name{};           // that certificates must have; empty: the host
  int family = 0;                      // 4 or 6: only such addresses of a name
  std::vector<std::string> ignored{};  // names of parameters that have no effect here
  friend bool operator==(const url&, const url&) = default;
};

inline constexpr std::string_view url_forms =
    "redis://[user:password@]host[:port], rediss:// for TLS, redis+unix://[user:password@]/path, "
    "redis+sentinel://host[:port],.../name, or empty";

/// Empty if the text has another form. White space around it does not count.
[[nodiscard]] std::optional<url> read_url(std::string_view text);

}  // namespace gossamer::redis
