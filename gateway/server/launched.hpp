// Takes over what systemd or `gossamer cluster` passes to a process that it starts. These are the
// parts of the public function `launched` (gossamer/options.hpp) that set no ordinary option.
#pragma once

#include "gossamer/options.hpp"

namespace gossamer::detail {

/// Reads the inherited listening socket, and the supervisor to notify, from the environment.
/// Errors: throws std::invalid_argument, which names the variable and what is allowed.
void take_over(notify_options& notify, std::optional<int>& listen_fd);

/// Raises the limit of open fds as far as the system allows, because each client needs one.
void raise_fd_limit(const logger& log);

}  // namespace gossamer::detail
