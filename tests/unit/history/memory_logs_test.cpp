#include "runtime/history/memory/memory_logs.hpp"

#include <gtest/gtest.h>

namespace gossamer::room_history {
namespace {

/// Copies of shard 0. An entry is one letter, which is also its id; `-` is a `forget`.
class two_stores : public testing::Test {
 protected:
  two_stores() { take_over(a); }
  void set_time(wall_time time) {
    const time_point steady{std::chrono::microseconds(time)};
    a.set_time(steady, time + a_ahead);
    b.set_time(steady, time + b_ahead);
  }
  void take_over(memory_logs& at) {
    set_time(now += 10);
    (void)at.open(0, false);
  }
  position publish(memory_logs& at, std::string_view letters, bool is_answered = true,
                   const std::string& room = "r") {
    position last;
    for (const char& letter : letters) {
      set_time(now += 10);
      const entry added{.id = static_cast<std::uint64_t>(letter),
                        .content = bytes(&letter, letter == '-' ? 0 : 1)};
      const log_head head = at.append(0, room, added, false).head;
      last = head.position_at(head.end);
      if (is_answered) at.set_answered(0, room, last);
    }
    return last;
  }
  /// From now on `a` and `b` serve the shard apart.
  void split(bool has_copy) {
    if (has_copy) b.apply(0, a.page(0, "").data);
    take_over(b);
  }
  /// The entries and the count of lost ones, which must not depend on who merges.
  std::string healed() {
    const bytes of_a = a.page(0, "").data;
    a.merge(0, b.page(0, "").data);
    b.merge(0, of_a);
    EXPECT_EQ(shown(a), shown(b));
    return shown(a);
  }
  static std::string shown(memory_logs& at) {
    const room_log& log = at.find(0, "r");
    std::string text;
    for (auto i = log.head().first; i <= log.head().end; ++i) text += log.at(i).content.view();
    return text + std::to_string(at.counts().lost);
  }

  const log_limits limits{.size = 10, .bytes_max = 200'000};
  wall_time now = wall_second;
  wall_time a_ahead = 0;
  wall_time b_ahead = 0;
  seeded_random random{1};
  memory_logs a{limits, random};
  memory_logs b{limits, random};
};
using HistoryStore = two_stores;

TEST_F(HistoryStore, AppendsTheAnsweredEntriesOfTheShorterBranch) {
  const position before = publish(a, "ab");
  split(true);
  publish(b, "xy");
  const position moved = publish(a, "c");
  publish(a, "def", false);
  EXPECT_EQ(healed(), "abxyc0");
  EXPECT_TRUE(a.find(0, "r").head().has(before));
  EXPECT_FALSE(a.find(0, "r").head().has(moved));
}

TEST_F(HistoryStore, DecidesForEachRoomOfAShard) {
  split(true);
  publish(a, "a");
  const position other = publish(b, "xyz", true, "other");
  EXPECT_EQ(healed(), "a0");
  EXPECT_TRUE(a.find(0, "other").head().has(other));
}

TEST_F(HistoryStore, AppendsABranchThatBeganEmpty) {
  publish(a, "a");
  split(false);
  publish(b, "wxyz");
  publish(a, "b");
  EXPECT_EQ(healed(), "abwxyz0");
}

TEST_F(HistoryStore, LosesNothingIfOnlyTheSideWithoutACopyHasPublished) {
  publish(a, "ab");
  split(false);
  publish(b, "bxy");
  EXPECT_EQ(healed(), "abxy0");
}

TEST_F(HistoryStore, KeepsAForgetOfTheOtherBranch) {
  publish(a, "ab");
  split(true);
  publish(b, "-");
  publish(a, "cd");
  EXPECT_EQ(healed(), "cd0");
}

TEST_F(HistoryStore, ForgetsAnEntryThatReachesTheWinningBranchLate) {
  publish(a, "ab");
  split(false);
  publish(b, "xy-");
  publish(a, "cxdy");
  EXPECT_EQ(healed(), "cd0");
  EXPECT_TRUE(a.find(0, "r").find('x').has_value());
}

TEST_F(HistoryStore, ForgetsALateEntryOfALogThatBeganAfterTheForget) {
  split(false);
  publish(b, "x-");
  publish(a, "cxd");
  const bytes unmerged = a.page(0, "").data;
  EXPECT_EQ(healed(), "cd0");
  a.merge(0, unmerged);
  EXPECT_EQ(shown(a).substr(0, 2), "cd");
}

TEST_F(HistoryStore, LetsNoReaderContinuePastAForgetOfTheOtherBranch) {
  publish(a, "ab");
  split(true);
  const position before_forget = publish(a, "c");
  publish(b, "-");
  const position after_forget = publish(a, "de");
  const bytes unmerged = a.page(0, "").data;
  EXPECT_EQ(healed(), "de0");
  a.merge(0, unmerged);  // as the replica of that side has it
  EXPECT_EQ(shown(a), "de0");
  for (memory_logs* const side : {&a, &b}) {
    const room_log& log = side->find(0, "r");
    EXPECT_LT(before_forget.offset, log.head().base);
    EXPECT_FALSE(log.head().has(after_forget));
    EXPECT_EQ(log.find('e'), log.head().end);
    EXPECT_TRUE(log.slice(log.begin() - 1, log.head().end).is_consistent());
  }
}

TEST_F(HistoryStore, KeepsEntriesAndIdsBeyondTheSizeForAWhile) {
  publish(a, "abcdefghijklmn");
  EXPECT_EQ(shown(a), "abcdefghijklmn0");
  set_time(now + room_log::receipt_time);
  EXPECT_FALSE(a.sweep());
  EXPECT_EQ(shown(a), "efghijklmn0");
  EXPECT_EQ(a.find(0, "r").find('a'), 1U);
  now += room_log::receipt_time;
  publish(a, "o");
  EXPECT_FALSE(a.find(0, "r").find('a'));
}

TEST_F(HistoryStore, KnowsTheEndOfAnExpiredRoomForADay) {
  const position empty = a.find(0, "r").head().position_at(0);
  const position last = publish(a, "ab");
  set_time(now += limits.age);
  EXPECT_EQ(shown(a), "0");
  EXPECT_TRUE(a.find(0, "r").head().has(last));
  set_time(now += memory_logs::empty_log_time);
  EXPECT_FALSE(a.sweep());
  EXPECT_EQ(a.counts().size_bytes, 0U);
  publish(a, "cd");
  EXPECT_FALSE(a.find(0, "r").head().has(last));
  EXPECT_FALSE(a.find(0, "r").head().has(empty));
  EXPECT_EQ(a.counts().evicted, 0U);
}

TEST_F(HistoryStore, EvictsTheOldestAndDoesNotTakeThemBackFromAnOldCopy) {
  publish(a, "a");
  split(true);
  publish(a, "b");
  for (int i = 0; i < 2000; ++i) {
    publish(a, "x", true, std::to_string(i));
    ASSERT_LE(a.counts().size_bytes, limits.bytes_max);
  }
  EXPECT_GE(a.counts().evicted, 2002 - a.counts().rooms);
  EXPECT_FALSE(a.find(0, "1999").empty());
  EXPECT_EQ(healed(), "0");
}

TEST(HistoryPosition, TellsAnotherRoomFromAMalformedText) {
  const position at{0xabc, 17};
  const std::string text = text_of(at, "a");
  EXPECT_EQ(std::get<position>(read_position(text, "a")), at);
  EXPECT_EQ(std::get<position_fault>(read_position(text, "b")), position_fault::other_room);
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_EQ(std::get<position_fault>(read_position(text.substr(0, size), "a")),
              position_fault::malformed);
}

TEST_F(HistoryStore, EvictsFromLargeRoomsButSparesEachNewEntry) {
  publish(a, "abc");
  for (std::uint64_t i = 1; i <= 1000; ++i) {
    set_time(now += 10);
    const std::string room = std::to_string(i % 100);
    (void)a.append(
        0, room, {.id = i, .content = bytes(std::string(i % 50 == 0 ? 20'000 : 4000, 'x'))}, false);
    ASSERT_NE(a.find(0, room).content_bytes(), 0U) << i;
    ASSERT_LE(a.counts().size_bytes, limits.bytes_max);
  }
  EXPECT_EQ(shown(a), "abc0");
}

TEST_F(HistoryStore, AppendsEachEntryOnceHoweverOftenItsBranchReturns) {
  publish(a, "a");
  split(true);
  publish(b, "xcy");
  publish(a, "bcde");
  const bytes unmerged = b.page(0, "").data;
  EXPECT_EQ(healed(), "abcdexy0");
  a.merge(0, unmerged);
  EXPECT_EQ(shown(a), "abcdexy0");
}

TEST_F(HistoryStore, DecidesByAgeWhatTheForgetOfAFastClockRemoves) {
  publish(a, "a");
  split(true);
  b_ahead = 600 * wall_second;
  publish(a, "b");
  publish(b, "x-y");
  publish(a, "c");
  EXPECT_EQ(healed(), "yc0");
}

TEST_F(HistoryStore, DecidesByAgeWhatTheForgetOfASlowClockRemoves) {
  publish(a, "a");
  split(true);
  a_ahead = 600 * wall_second;
  publish(a, "bcd");
  publish(b, "-y");
  publish(a, "e");
  EXPECT_EQ(healed(), "ey0");
}

TEST_F(HistoryStore, CountsAndMarksEntriesThatTheOtherBranchHasTrimmed) {
  publish(a, "a");
  split(false);
  publish(b, "0123456789xy");
  publish(a, "b");
  set_time(now += room_log::receipt_time);
  EXPECT_FALSE(b.sweep());
  EXPECT_EQ(healed(), "ab23456789xy2");
  const log_head& head = a.find(0, "r").head();
  EXPECT_TRUE(head.precedes_gap(2));
  EXPECT_FALSE(head.spans_gap(head.end, 10));
  EXPECT_TRUE(head.spans_gap(head.end, 11));
  EXPECT_TRUE(head.spans_gap(1, 1));
}

TEST_F(HistoryStore, HasLostNothingOnceTheEarlierCopyReturns) {
  publish(a, "a");
  (void)b.open(0, true);
  EXPECT_TRUE(b.has_lost(0));
  EXPECT_EQ(healed(), "a0");
  EXPECT_FALSE(a.has_lost(0) || b.has_lost(0));
}

TEST_F(HistoryStore, AppendsNoRetryWhoseFirstAttemptItNoLongerKnows) {
  publish(a, "a");
  split(true);
  publish(a, "x");
  const entry retry = a.find(0, "r").at(2);
  set_time(now += 10 * wall_second);
  (void)b.append(0, "r", retry, false);
  publish(b, "y");
  now += room_log::receipt_time;
  publish(a, "0123456789z");
  ASSERT_FALSE(a.find(0, "r").find('x'));
  EXPECT_EQ(healed(), "0123456789zy1");
}

TEST(HistoryRules, ARoomOutlivesThoseWithAShorterAgeInItsShard) {
  constexpr wall_time day = 86'400 * wall_second;
  seeded_random random(1);
  memory_logs store(
      {.age = wall_second, .rules = {{"l*", {1, wall_second}}, {"long*", {5, 9 * day}}}}, random);
  store.set_time({}, day);
  (void)store.open(0, false);
  (void)store.append(0, "long", {.id = 1, .content = bytes("x")}, false);
  (void)store.append(0, "less", {.id = 2, .content = bytes(std::string(50'000, 'x'))}, false);
  store.set_time({}, 5 * day);
  EXPECT_FALSE(store.sweep());
  EXPECT_LT(store.counts().size_bytes, 50'000U);
  EXPECT_EQ(store.find(0, "long").content_bytes(), 1U);
  store.set_time({}, 12 * day);
  EXPECT_FALSE(store.sweep());
  EXPECT_EQ(store.counts().rooms, 0U);
}

}  // namespace
}  // namespace gossamer::room_history
