// What the two ends of a link tell each other about themselves.
//
// The fields of `peer_info` have a fixed order. The decoder ignores bytes after the known fields,
// so that later versions can add some.
//
// Limits: a name of 1 to 64 bytes, a transport of at most 64 bytes. Names end up in logs, so the
// decoder replaces control characters by `?`.
// Errors: `errc::malformed`.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/cluster/codec.hpp"
#include "runtime/links/errc.hpp"
#include "runtime/membership/address.hpp"
#include "runtime/membership/record.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::links {

struct peer_info {
  static constexpr std::size_t transport_bytes_max = 64;

  node_id id;
  std::uint64_t epoch = 0;  // The boot epoch, which orders two boots at one address.
  std::string name;
  membership::address endpoint;  // The address at which other nodes reach the node.
  cluster::known_versions versions;
  std::uint64_t window_bytes = 0;  // The bytes that the node accepts before it has handled them.
  std::uint64_t clock = 0;         // The wall time in microseconds when the handshake began.
  std::string transport;           // The process's opaque name; see `link_carrier::transport`.
  /// The address that the node has dialled, which is zero if it has accepted the connection.
  /// Only a node without a common version leaves it out.
  std::optional<membership::address> dialled{};
  bool operator==(const peer_info&) const = default;
};

/// Encodes this node's own peer info, which must be within the limits.
[[nodiscard]] std::string encode(const peer_info& info);
[[nodiscard]] result<peer_info> decode_peer_info(std::string_view body);

}  // namespace gossamer::links
