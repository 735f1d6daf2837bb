// The MAC by which the nodes of one cluster (a fleet) recognise each other's sender ids in Redis.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gossamer::redis {

/// Returns the first 96 bits of the HMAC-SHA-256 (RFC 2104) of `text`, as 16 characters of
/// base64url.
[[nodiscard]] std::string fleet_mac(std::string_view key, std::string_view text);
inline constexpr std::size_t fleet_mac_size = 16;

}  // namespace gossamer::redis
