#include "gateway/program/npm_child/overtaken_joins.hpp"

#include <gtest/gtest.h>

namespace gossamer::npm_child {
namespace {

constexpr time_point event_time{std::chrono::hours(1)};
constexpr time_point earlier_time = event_time - milliseconds(1);

TEST(OvertakenJoins, AreThoseThatWereMadeBeforeAnEventOfTheirRoom) {
  overtaken_joins joins;
  joins.add({"a", "b"}, event_time);
  EXPECT_TRUE(joins.has_missed("b", earlier_time));
  EXPECT_FALSE(joins.has_missed("b", event_time));
  EXPECT_FALSE(joins.has_missed("c", earlier_time));
  joins.clear();
  EXPECT_FALSE(joins.has_missed("b", earlier_time));
}

TEST(OvertakenJoins, AreAllEarlierJoinsBeyondTheLimit) {
  overtaken_joins joins;
  for (std::size_t i = 0; i <= overtaken_joins::rooms_max; ++i)
    joins.add({std::to_string(i)}, event_time);
  EXPECT_TRUE(joins.has_missed(std::to_string(overtaken_joins::rooms_max), earlier_time));
  EXPECT_FALSE(joins.has_missed("other", event_time));
}

}  // namespace
}  // namespace gossamer::npm_child
