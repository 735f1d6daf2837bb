#include "runtime/history/reader_state.hpp"

#include <gtest/gtest.h>

namespace gossamer::room_history {
namespace {

enum class replay_kind : std::uint8_t { since, latest };

struct placement_case {
  const char* name;
  replay_kind kind;
  std::uint64_t began;
  std::optional<std::uint64_t> cursor;
  start_facts start;
  reader_placement expected;
};

TEST(PlaceReader, ResetsOnlyAReaderThatWantsEntriesBeforeThoseItHas) {
  using enum reader_placement;
  using enum replay_kind;
  const std::vector<placement_case> cases{
      {"a new reader", since, 0, std::nullopt, {.offset = 3}, move_to_start},
      {"a new reader, latest", latest, 0, std::nullopt, {.offset = 3}, move_to_start},
      {"since its beginning", since, 5, 9, {.offset = 5}, keep_cursor},
      {"since its cursor", since, 5, 9, {.offset = 9}, keep_cursor},
      {"since a later entry", since, 5, 9, {.offset = 10}, move_to_start},
      {"since an earlier entry", since, 5, 9, {.offset = 4}, reset_to_start},
      {"earlier, but has got nothing", since, 5, 5, {.offset = 4}, move_to_start},
      {"latest, which it has", latest, 5, 9, {.offset = 5}, keep_cursor},
      {"latest, while it is behind", latest, 5, 9, {.offset = 20}, keep_cursor},
      {"more than it has", latest, 5, 9, {.offset = 4}, reset_to_start},
      {"latest, but has got nothing", latest, 5, 5, {.offset = 4}, move_to_start},
      {"unknown cursor", since, 5, 9, {.offset = 7, .is_cursor_known = false}, move_to_start},
      {"unknown cursor, latest",
       latest,
       5,
       9,
       {.offset = 7, .is_cursor_known = false},
       move_to_start},
      {"unknown cursor, earlier",
       since,
       5,
       9,
       {.offset = 4, .is_cursor_known = false},
       reset_to_start},
      {"before a skipped deletion", since, 5, 9, {.offset = 6, .last_skipped = 7}, reset_to_start},
      {"before a deletion at its cursor",
       since,
       5,
       9,
       {.offset = 6, .last_skipped = 9},
       reset_to_start},
      {"since a skipped deletion", since, 5, 9, {.offset = 7, .last_skipped = 7}, keep_cursor},
      {"latest needs no deletion", latest, 5, 9, {.offset = 6, .last_skipped = 7}, keep_cursor},
  };
  for (const placement_case& row : cases) {
    reader_state state{.began = row.began};
    if (row.cursor) state.cursor = position{1, *row.cursor};
    if (row.kind == since) state.since = position{1, row.start.offset};
    if (row.kind == latest) state.last = 10;
    EXPECT_EQ(place_reader(state, row.start), row.expected) << row.name;
  }
}

}  // namespace
}  // namespace gossamer::room_history
