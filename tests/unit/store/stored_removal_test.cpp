// When a node visits which rooms to delete their old entries.
#include "runtime/history/database/stored_removal.hpp"

#include <gtest/gtest.h>

namespace gossamer::room_history {
namespace {

constexpr time_point schedule_start{std::chrono::hours(1)};

TEST(StoredRemoval, ARoomIsDueWithItsOldestEntry) {
  constexpr wall_time now = 10'000 * wall_second;
  const auto room_of = [](const char* name, wall_time age_s, std::uint64_t entry_count,
                          std::uint64_t forgotten = 0) {
    return storage::room_summary{name,
                                 {{}, entry_count, forgotten, now},
                                 {.id = {now - age_s * wall_second, 1}, .ordinal = 1}};
  };
  const std::vector rooms{room_of("expired", 3600, 1),     room_of("overfull", 300, 101),
                          room_of("kept", 600, 100),       room_of("young", 100, 101),
                          room_of("forgotten", 200, 2, 2), room_of("for ever", 9000, 500)};
  const stored_rules rules({"*"}, {.rules = {{"for ever", {unlimited, unlimited}}}});
  const removal_plan plan = plan_removals(rooms, rules);
  ASSERT_EQ(plan.removals.size(), 2U);
  EXPECT_EQ(plan.removals[0].room, "expired");
  EXPECT_EQ(plan.removals[1].room, "overfull");
  const decltype(plan.later_rooms) expected{
      {"kept", seconds(3000)}, {"young", seconds(200)}, {"forgotten", seconds(100)}};
  EXPECT_EQ(plan.later_rooms, expected);
}

TEST(RemovalSchedule, VisitsOnlyTheRoomsThatAreDue) {
  removal_schedule schedule;
  for (int i = 0; i < 2000; ++i) schedule.add(std::to_string(i), schedule_start + seconds(60));
  schedule.add("7", schedule_start + seconds(1));
  schedule.add("7", schedule_start + seconds(30));
  EXPECT_EQ(schedule.wake(), schedule_start + seconds(1));
  EXPECT_EQ(schedule.take_due(schedule_start + seconds(59)), std::vector<std::string>{"7"});
  EXPECT_EQ(schedule.take_due(schedule_start + seconds(60)).size(), removal_schedule::batch_size);
  EXPECT_FALSE(schedule.pass_position(schedule_start + seconds(60)));
}

TEST(RemovalSchedule, MakesAPassWhenTheFirstForgottenVisitIsDue) {
  removal_schedule schedule;
  constexpr int room_count = 20'000;
  for (int i = room_count; i-- != 0;)
    schedule.add(std::to_string(i) + std::string(1000, 'x'), schedule_start + seconds(i));
  int visit_count = 0;
  for (; !schedule.pass_position(schedule_start + seconds(visit_count)); ++visit_count)
    ASSERT_EQ(schedule.take_due(schedule_start + seconds(visit_count)).size(), 1U);
  EXPECT_GT(visit_count, room_count / 2);
  EXPECT_LT(visit_count, room_count);
}

TEST(RemovalSchedule, ThePauseBetweenPassesGrowsWithTheRooms) {
  removal_schedule schedule;
  schedule.set_first_node(true);
  for (std::uint64_t id = 0; id < 100; ++id) {
    ASSERT_EQ(schedule.pass_position(schedule_start), id);
    schedule.advance_pass((id + 1) % 100, schedule_start);
  }
  EXPECT_EQ(schedule.wake(), schedule_start + 100 * visit_pause);
  schedule.set_first_node(true);
  EXPECT_EQ(schedule.wake(), schedule_start + visit_pause);
}

}  // namespace
}  // namespace gossamer::room_history
