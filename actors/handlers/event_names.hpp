// Catches a common mistake: a handler for a name such as `disconnect`, which would never run, or
// would run for something that its author does not expect.
#pragma once

#include "gossamer/detail/operations.hpp"

#include <string_view>

namespace gossamer::detail {

/// Refuses names that no client may send.
/// Errors: throws std::invalid_argument, which names the method to use instead.
void refuse_reserved_name(std::string_view event);

/// Warns if clients may send the name, but the application probably means one of Node's own events:
/// `connection`, `error`.
void warn_of_misleading_name(const nsp_ref& nsp, std::string_view event);

}  // namespace gossamer::detail
