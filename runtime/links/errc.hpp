// Errors of the links between nodes: why a handshake failed, and messages that do not open.
//
// Each text completes a log line that begins with `peer 10.0.0.2:7946`.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::links {

enum class errc {
  not_a_link = 1,  // the other end speaks another protocol
  malformed,       // a message ends early, comes at the wrong time, or a field exceeds its limit
  wrong_version,   // there is no version of the handshake that both ends know
  other_cluster,   // the peer's cluster has another label
  secret_differs,  // the two nodes have no key in common
  not_authentic,   // a message that does not open: changed, lost, repeated or forged
  too_slow,        // the handshake took longer than `handshake::timeout`
  refused,         // one of the two nodes does not want the link
  other_key,   // the dialler tried a key that this node lacks, and has another one that it knows
  downgrade,   // the old handshake with a peer that knows TLS
  legacy_off,  // the old handshake, which this node has turned off
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::links

template <>
struct boost::system::is_error_code_enum<gossamer::links::errc> : std::true_type {};
