#include "runtime/node/lane_pulse.hpp"

#include <gtest/gtest.h>

#include <future>

namespace gossamer::node {
namespace {

TEST(LanePulse, CountsNoTurningLaneAsDeadIfItsLimitIsBelowTheInterval) {
  const auto time = std::make_shared<manual_clock>();
  lane_group lanes({.lanes = 1, .drive = lane_drive::stepped, .time = time});
  lanes.start();
  const auto run_on = [&](lane& home, const std::function<void()>& what) {
    std::promise<void> done;
    (void)home.post([&] {
      what();
      done.set_value();
    });
    ASSERT_TRUE(lanes.await(done.get_future(), time_point::max()));
  };
  std::optional<lane_pulse> pulse;
  int changes = 0;
  run_on(lanes.service(),
         [&] { pulse.emplace(lanes, lane_pulse::interval / 2, [&](const auto&) { ++changes; }); });

  for (int step = 0; step < 50; ++step) {
    time->advance_to(time->now() + lane_pulse::interval / 10);
    run_on(lanes.service(), [] {});
    run_on(lanes.at(std::size_t{0}), [] {});
  }

  EXPECT_EQ(changes, 0);
  run_on(lanes.service(), [&] { pulse.reset(); });
  EXPECT_TRUE(lanes.stop(seconds(30)).clean());
}

}  // namespace
}  // namespace gossamer::node
