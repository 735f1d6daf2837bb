// Short simulations of room history, with the options of the build.
#include "tests/simulation/history_scenario.hpp"

#include <gtest/gtest.h>

namespace gossamer::simulation {
namespace {

void expect_to_pass(const plan& p) {
  const auto make = [] { return std::make_unique<history_scenario>(); };
  EXPECT_EQ(run(p, make, false).violations, std::vector<std::string>{});
}

TEST(SimulatedHistory, LosesNothingInARoll) {
  const plan p = draw_history_plan(5, 3, 0.1);
  ASSERT_TRUE(p.rolling);
  expect_to_pass(p);
}

TEST(SimulatedHistory, LosesNothingInSingleCrashes) {
  const plan p = draw_history_plan(1, 3, 0.1);
  ASSERT_EQ(p.script, fault_script::single_crashes);
  expect_to_pass(p);
}

TEST(SimulatedHistory, KeepsBothBranchesAfterAPartition) {
  const plan p = draw_history_plan(367, 3, 0.1);
  ASSERT_EQ(p.script, fault_script::single_partition);
  expect_to_pass(p);
}

}  // namespace
}  // namespace gossamer::simulation
