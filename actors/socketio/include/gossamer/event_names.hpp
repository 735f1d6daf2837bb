// Lets a program check the name of an event before it emits the event.
#pragma once

#include <string_view>

namespace gossamer {

/// True for the names that Socket.IO uses itself, such as `disconnect`. `emit` refuses them.
[[nodiscard]] bool is_reserved_event_name(std::string_view name);

}  // namespace gossamer
