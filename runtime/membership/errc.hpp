// Errors of packets from other nodes, and of the key ring.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::membership {

enum class errc {
  malformed = 1,    // A message ends early, or a field exceeds its limit.
  too_large,        // There are more bytes, messages or members than the limits allow.
  wrong_version,    // This node cannot read the packet's version.
  not_an_envelope,  // The datagram is not one of gossamer.
  other_cluster,    // The datagram comes from a cluster with another label.
  not_authentic,    // No key of the ring decrypts the datagram.
  unknown_key,      // The key ring has no such key.
  key_in_use,       // The primary key cannot be removed.
  ring_full,        // The key ring has its largest number of keys.
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::membership

template <>
struct boost::system::is_error_code_enum<gossamer::membership::errc> : std::true_type {};
