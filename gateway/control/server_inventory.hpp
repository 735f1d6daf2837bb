// Lets the commands of the control socket count a server's namespaces and rooms, and emit events.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/control/inventory.hpp"

#include <cstddef>

namespace gossamer::control {

/// Returns an inventory whose functions any thread may call, as long as `server` lives.
[[nodiscard]] inventory inventory_of(const detail::server_core& server, std::size_t lane_count);

}  // namespace gossamer::control
