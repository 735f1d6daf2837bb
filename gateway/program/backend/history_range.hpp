// The part of a room's history that a backend or a client asks for.
//
// Pure.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/json.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::backend {

struct history_range {
  static constexpr std::size_t count_max = 10'000;

  std::optional<std::size_t> last{};
  std::optional<std::string> since{};
  std::optional<std::string> before{};
  std::optional<std::size_t> limit{};

  /// The most entries that a read returns.
  [[nodiscard]] std::size_t count() const;
};

/// Takes the value of one member. False for an unknown name, a wrong value or a second start.
[[nodiscard]] bool read_range_field(json_reader& reader, std::string_view name,
                                    history_range& range);
/// Reads valid JSON, or an empty text. A start of a replay has only `last` or `since`.
/// Errors: bad_arguments.
[[nodiscard]] outcome<history_range> read_range(std::string_view json, bool is_start);
/// The starts in the member `history` of a client's `auth`, by room. Errors: bad_arguments.
[[nodiscard]] outcome<std::map<std::string, history_range>> read_starts(std::string_view auth_json);

}  // namespace gossamer::backend
