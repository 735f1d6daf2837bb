// Converts the credentials of old clients to an `auth` object. In Socket.IO protocol 4, a client
// names a namespace like a URL, `/admin?token=x`, and the parameters do what `auth` does in
// protocol 5.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gossamer::socketio {

/// Parameters beyond this number are ignored.
inline constexpr std::size_t connect_parameters_max = 256;

/// A longer query closes the connection.
inline constexpr std::size_t connect_query_bytes_max = 8192;

/// Removes the query, and a fragment after it, from `nsp`. Returns the query.
[[nodiscard]] std::string_view take_query(std::string_view& nsp);

/// Converts `token=x&a+b=%31` to `{"token":"x","a b":"1"}`, reading it as WHATWG URLs do. A
/// repeated name keeps its first place and gets its last value. Invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string query_as_json(std::string_view query);

}  // namespace gossamer::socketio
