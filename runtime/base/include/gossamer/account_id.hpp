// Identifies an account: the user, or else the client address, that a node charges for the
// resources that its clients share. See docs/reference/fairness.md.
#pragma once

#include <cstdint>

namespace gossamer::detail {

/// A hash that is the same on all nodes. The default value stands for clients without an address.
enum class account_id : std::uint64_t {};

}  // namespace gossamer::detail
