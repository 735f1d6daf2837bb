// The joins that wait for sockets whose rooms are undecided: their order, limits and cost.
#include "actors/sending/join_log.hpp"

#include "tests/unit/growth.hpp"

#include <gtest/gtest.h>

#include <ranges>

namespace gossamer::detail {
namespace {

class JoinLog : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 public:
  using room_strings = std::vector<std::string>;

  void log_join(room_strings to, room_strings rooms, std::optional<time_point> late_since = {}) {
    log.add(held_command{
        {log.next_number(), std::move(to), {}}, std::move(rooms), /*is_join=*/true, 0, late_since});
  }
  void log_removal(room_strings to, std::optional<room_strings> rooms) {
    log.add(held_command{{log.next_number(), std::move(to), {}}, std::move(rooms)});
  }
  void log_event(const std::string& room, const socketio::frame_set& frames) {
    log.add(held_broadcast{{log.next_number(), {room}, {}}, frames});
  }
  /// Returns the names of the joined rooms as one text, or `lost`.
  [[nodiscard]] std::string rooms_for(const join_log::reader& position,
                                      const std::string& user) const {
    const auto joins = log.replay(position, {user});
    if (!joins) return "lost";
    return *joins | std::views::keys | std::views::join | std::ranges::to<std::string>();
  }

  const std::shared_ptr<int> cover = std::make_shared<int>();
  join_log log{[this](const std::string&) { return cover; }};
  const socketio::frame_set megabyte{
      shared_frame::make(frame_kind::text, {std::string(std::size_t{1} << 20U, '4')})};
};

TEST_F(JoinLog, ReplaysTheCommandsSinceAReaderInTheirOrder) {
  const auto early = log.add_reader({});
  log_join({"ann"}, {"a", "b"});
  log_join({"c"}, {"too early"});
  const auto late = log.add_reader({});
  log_join({"a"}, {"c"});
  log_removal({"c"}, room_strings{"b"});
  log_join({}, {"d"});
  EXPECT_EQ(rooms_for(early, "ann"), "acd");
  EXPECT_EQ(rooms_for(late, "ann"), "d");
  log_removal({"ann"}, std::nullopt);
  EXPECT_EQ(rooms_for(early, "ann"), "");
  EXPECT_EQ(rooms_for(early, "bob"), "d");
}

TEST_F(JoinLog, CoversARoomOnceUntilItsLastReaderHasGone) {
  const auto early = log.add_reader({});
  log_join({"ann"}, {"a", "b"});
  const auto late = log.add_reader({});
  log_join({"bob"}, {"b"});
  EXPECT_EQ(cover.use_count(), 3);
  log.remove_reader(early);
  EXPECT_FALSE(log.covers("a"));
  EXPECT_EQ(rooms_for(late, "bob"), "b");
  log.remove_reader(late);
  EXPECT_FALSE(log.has_joins());
  EXPECT_EQ(cover.use_count(), 1);
}

TEST_F(JoinLog, GivesOnlyTheEventsBehindASocketsOwnJoin) {
  const auto position = log.add_reader({});
  log_join({"bob"}, {"a"});
  log_event("a", megabyte);
  log_join({"ann"}, {"a"});
  log_event("a", megabyte);
  EXPECT_EQ(log.events_of(log.replay(position, {"ann"}).value()).size(), 1U);
  EXPECT_EQ(log.events_of(log.replay(position, {"bob"}).value()).size(), 2U);
}

TEST_F(JoinLog, LosesOnlyTheSocketsOfAFloodedRoom) {
  auto position = log.add_reader({});
  log_join({"ann"}, {"a"});
  log_join({"bob"}, {"b"});
  for (std::size_t i = 0; i <= join_log::bytes_max >> 20U; ++i) log_event("a", megabyte);
  EXPECT_EQ(rooms_for(position, "ann"), "lost");
  EXPECT_EQ(rooms_for(position, "bob"), "b");
  position.events_after = log.next_number();
  EXPECT_EQ(rooms_for(position, "ann"), "a");
}

TEST_F(JoinLog, LosesOnlyTheReadersBeforeAForgottenJoin) {
  const std::string half(join_log::bytes_max / 2, 'x');
  const auto early = log.add_reader({});
  log_join({half}, {"a"});
  const auto late = log.add_reader({});
  log_join({half, "ann"}, {"b"});
  EXPECT_EQ(rooms_for(early, "ann"), "lost");
  EXPECT_EQ(rooms_for(late, "ann"), "b");
}

TEST_F(JoinLog, LosesTheOlderSocketsThatALateJoinSelects) {
  const time_point issued_at = time_point() + seconds(10);
  const auto older = log.add_reader(issued_at - seconds(1));
  const auto newer = log.add_reader(issued_at + seconds(1));
  log_join({"ann"}, {"a"}, issued_at);
  EXPECT_EQ(rooms_for(older, "ann"), "lost");
  EXPECT_EQ(rooms_for(older, "bob"), "");
  EXPECT_EQ(rooms_for(newer, "ann"), "");
}

TEST_F(JoinLog, CostsNothingForEachPairOfAReaderAndACommand) {
  const auto work = [this](std::size_t count) {
    std::vector<join_log::reader> readers(count);
    for (auto& position : readers) position = log.add_reader({});
    for (std::size_t i = 0; i < count; ++i) {
      log_join({std::to_string(i)}, {"a", "b"});
      log_removal({std::to_string(i)}, room_strings{"a"});
    }
    for (std::size_t i = 0; i < count; ++i) {
      ASSERT_EQ(rooms_for(readers[i], std::to_string(i)), "b");
      log.remove_reader(readers[i]);
    }
  };
  EXPECT_LT(test::growth_of(300, work), test::linear_growth_max);
}

}  // namespace
}  // namespace gossamer::detail
