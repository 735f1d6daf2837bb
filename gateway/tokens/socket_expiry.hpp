// Ends a socket with its token.
#pragma once

#include "gossamer/socket.hpp"

namespace gossamer::tokens {

/// Closes the socket's connection at `exp`, in seconds since 1970, so that its client passes the
/// middleware again. If the socket's `data<token>()` expires later by then, that time counts.
/// Runs on: the socket's lane.
void close_at_expiry(const socket& client, double exp);

}  // namespace gossamer::tokens
