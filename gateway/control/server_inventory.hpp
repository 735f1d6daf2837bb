// Counts the namespaces and rooms of a server.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/control/inventory.hpp"

#include <cstddef>

namespace gossamer::control {

/// `of` must outlive the calls of the result, which any thread may make.
[[nodiscard]] inventory inventory_of(const detail::server_core& of, std::size_t lanes);

}  // namespace gossamer::control
