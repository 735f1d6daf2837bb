// Proves that a uid is of a node of the cluster.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gossamer::redis {

/// 16 characters of A-Z a-z 0-9 - _: the first 96 bits of HMAC-SHA-256 (RFC 2104).
[[nodiscard]] std::string fleet_mac(std::string_view key, std::string_view text);
inline constexpr std::size_t fleet_mac_size = 16;

}  // namespace gossamer::redis
