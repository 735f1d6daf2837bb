// Parses which part of a room's history a backend or a client asks for: the `last` entries, or
// those `since` or `before` a position.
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

/// Reads the value of the member `name`. Returns false for an unknown name, a wrong value, or a
/// second one of `last`, `since` and `before`.
[[nodiscard]] bool read_range_field(json_reader& reader, std::string_view name,
                                    history_range& range);
/// Reads a range from valid JSON or an empty text. With `is_start`, the range is where a replay
/// begins, and may have only `last` or `since`.
/// Errors: bad_arguments.
[[nodiscard]] outcome<history_range> read_range(std::string_view json, bool is_start);
/// Reads from a client's `auth.history` where the replay of each room begins. Errors:
/// bad_arguments.
[[nodiscard]] outcome<std::map<std::string, history_range>> read_starts(std::string_view auth_json);

}  // namespace gossamer::backend
