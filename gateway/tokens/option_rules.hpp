// Refuses options for tokens that would admit the wrong clients, such as a short secret.
//
// Pure.
#pragma once

#include "gossamer/token.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::tokens {

inline constexpr std::size_t secret_bytes_min = 32;

/// Describes the first bad option, without its value. The names of options get the `prefix`.
[[nodiscard]] std::optional<std::string> fault_in(const token_options& options,
                                                  std::string_view prefix);

}  // namespace gossamer::tokens
