// What a log shows in place of a session id, with which a reader could act as that client. The
// socket id of a client of Engine.IO revision 3 is such an id too. Pure.
#pragma once

#include "runtime/base/siphash.hpp"

#include <fmt/format.h>
#include <string>

namespace gossamer {

/// The same for one id on all nodes.
[[nodiscard]] inline std::string log_alias(std::string_view id) {
  return fmt::format("~{:08x}", siphash({}, id) >> 32U);
}

}  // namespace gossamer
