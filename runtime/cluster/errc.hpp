// Errors of bytes from other nodes, and reasons why a message cannot be sent.
//
// *Credit* is a receiver's report of what it has handled, which lets the sender go on.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::cluster {

enum class errc {
  malformed = 1,      // A message ends early, or a field exceeds its limit.
  too_large,          // A message or batch exceeds its size limit.
  wrong_version,      // This node does not know the batch's version.
  no_common_version,  // There is no version that both nodes know.
  over_window,        // The peer sent more than its credit allows.
  link_full,          // The queue of the link is full; the message was not sent.
  dropped,            // A volatile message was dropped, because other messages wait.
  unknown_peer,       // The node is not a member of the cluster.
  too_many_requests,  // The largest number of requests is pending.
  out_of_order,       // A batch follows one that never arrived; the next connection resumes.
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::cluster

template <>
struct boost::system::is_error_code_enum<gossamer::cluster::errc> : std::true_type {};
