// Counts the namespaces and rooms of a server.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/control/inventory.hpp"

#include <cstddef>

namespace gossamer::control {

/// `server` must outlive the calls of the result, which any thread may make.
[[nodiscard]] inventory inventory_of(const detail::server_core& server, std::size_t lane_count);

}  // namespace gossamer::control
