// Converts a read of history into a range of the store, and the store's rows into its reply.
//
// Pure. Limits: a page has at most `page_entries_max` entries, and ends after `page_bytes_max`.
#pragma once

#include "runtime/history/history_codec.hpp"
#include "runtime/store/log_rows.hpp"

#include <optional>
#include <vector>

namespace gossamer::room_history {

inline constexpr std::uint64_t page_entries_max = 10'000;
inline constexpr std::uint64_t page_bytes_max = std::uint64_t{16} << 20U;

/// A store gives an offset out again only with a later time, so an entry's time can serve as its
/// epoch. Only this function and `entry_id_of` rely on that encoding.
[[nodiscard]] inline position position_of(const storage::entry_id& id) {
  return {id.time, id.offset};
}

[[nodiscard]] inline storage::entry_id entry_id_of(const position& place) {
  return {place.epoch, place.offset};
}

[[nodiscard]] inline entry entry_of(const storage::log_row& row) {
  return {.time = row.id.time, .number = row.number, .content = row.content};
}

struct stored_page {
  std::vector<storage::log_row> rows;  // oldest first
  position newest{};
  /// For a fetch: the rows are all that follow this position up to the last of them. If the reply
  /// is not `ok`, there are none, and the reader continues here.
  position start{};
  bool has_more = false;  // A limit of pages has cut it short of the count that was asked for.
};

/// The range's time is by this node's clock; the caller converts it for the store.
[[nodiscard]] storage::log_range range_for(const request& query, const retention& limits,
                                           std::size_t entry_bytes_max);
/// Empty if the reply needs another query. `range` is then changed to that one.
[[nodiscard]] std::optional<reply> reply_to(const request& query, storage::log_range& range,
                                            storage::log_part part);

}  // namespace gossamer::room_history
