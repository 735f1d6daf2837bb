#include "runtime/history/reader_state.hpp"

#include <algorithm>

namespace gossamer::room_history {

reader_placement place_reader(const reader_state& state, const start_facts& start) {
  if (!state.cursor) return reader_placement::move_to_start;
  // A replay of the latest entries leaves deletions out, but any other replay needs them.
  const std::uint64_t complete_after =
      state.last ? state.began : std::max(state.began, start.last_skipped);
  if (start.offset < complete_after) {
    const bool has_entries = state.cursor->offset > state.began;
    return has_entries ? reader_placement::reset_to_start : reader_placement::move_to_start;
  }
  // Asking for the latest entries must not make a slow reader miss the entries before them.
  const bool skips_ahead = !state.last && start.offset > state.cursor->offset;
  return start.is_cursor_known && !skips_ahead ? reader_placement::keep_cursor
                                               : reader_placement::move_to_start;
}

}  // namespace gossamer::room_history
