// Errors of the links between nodes: why a handshake failed, or a message could not be decrypted.
//
// Each text completes a log line that begins with `peer 10.0.0.2:7946`.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::links {

enum class errc {
  not_a_link = 1,  // The other end speaks another protocol.
  malformed,       // A message ends early, comes at the wrong time, or a field exceeds its limit.
  other_cluster,   // The peer's cluster has another label.
  secret_differs,  // The two nodes have no key in common.
  not_authentic,   // A message was changed, lost, repeated or forged.
  too_slow,        // The handshake took longer than `tls_handshake::timeout`.
  refused,         // One of the two nodes does not want the link.
  other_key,       // This node lacks the key that the dialler tried, but they share another key.
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::links

template <>
struct boost::system::is_error_code_enum<gossamer::links::errc> : std::true_type {};
