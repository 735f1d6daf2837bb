// What a process gets from the one that started it: systemd, or `gossamer cluster`.
#pragma once

#include "gossamer/options.hpp"

namespace gossamer::detail {

/// The part of `launched` that sets no options of the user: the listening socket, and whom to
/// notify. Errors: as `launched`.
void take_over(notify_options& notify, std::optional<int>& listen_fd);

/// Raises the limit of open fds as far as the system allows, because each client needs one.
void raise_fd_limit(const logger& log);

}  // namespace gossamer::detail
