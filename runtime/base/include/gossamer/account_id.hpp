// Whom a node charges for the resources that its clients share: a user, or else an address.
#pragma once

#include <cstdint>

namespace gossamer::detail {

/// A hash that is the same on all nodes. The default value stands for clients without an address.
enum class account_id : std::uint64_t {};

}  // namespace gossamer::detail
