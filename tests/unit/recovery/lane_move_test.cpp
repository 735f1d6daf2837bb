#include "runtime/recovery/lane_move.hpp"

#include <gtest/gtest.h>

#include <utility>

namespace gossamer::session_recovery {
namespace {

constexpr lane_index move_source{1};
constexpr lane_index move_target{2};

auto step_and_lane(const lane_move& route) {
  return std::pair(route.next(), route.next_lane());
}

TEST(LaneMove, AlternatesBetweenItsLanes) {
  lane_move route(move_source, move_target);
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::look, move_source));
  route.looked(true);
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::receive, move_target));
  route.received(7);
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::hand_over, move_source));
  route.handed_over();
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::complete, move_target));
  route.completed();
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::settle, move_target));
}

TEST(LaneMove, LeavesTheStampOfTheFenceToTheTarget) {
  lane_move route(move_source, move_target);
  route.looked(true);
  route.received(7);
  EXPECT_TRUE(route.is_before_fence(6));
  EXPECT_FALSE(route.is_before_fence(7));
}

TEST(LaneMove, OnlyAnswersWithoutASession) {
  lane_move route(move_source, move_target);
  route.looked(false);
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::settle, move_target));
}

TEST(LaneMove, OnlyAnswersWithinOneLane) {
  lane_move route(move_target, move_target);
  route.looked(true);
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::settle, move_target));
}

TEST(LaneMove, ReleasesTheSessionOfAClientThatHasGone) {
  lane_move route(move_source, move_target);
  route.looked(true);
  route.abandoned();
  EXPECT_EQ(step_and_lane(route), std::pair(lane_move::step::stay, move_source));
}

}  // namespace
}  // namespace gossamer::session_recovery
