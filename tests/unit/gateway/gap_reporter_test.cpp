#include "gateway/cluster/gap_reporter.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace gossamer::detail {
namespace {

TEST(GapReporter, MergesEqualGapsAndFollowsEveryLossWithAReport) {
  std::deque<std::function<void()>> timers;
  std::vector<std::pair<std::string, cluster::lane_set>> told;
  const auto reporter = std::make_shared<gap_reporter>(
      logger(), [&](milliseconds, auto what) { timers.push_back(std::move(what)); },
      [&](const gap& what, cluster::lane_set lanes) { told.emplace_back(what.node, lanes); });
  const auto fire = [&] {
    ASSERT_EQ(timers.size(), 1U);
    std::exchange(timers, {}).front()();
    if (timers.empty()) return;
    EXPECT_TRUE(reporter->has_untold());
    timers.back()();  // This one follows the handlers.
    timers.pop_back();
    EXPECT_FALSE(reporter->has_untold());
  };
  reporter->report({gap_cause::blocked_lane, "a"}, 1);
  reporter->report({gap_cause::blocked_lane, "a"}, 4);
  reporter->report({gap_cause::overflow, "b"}, 2);
  fire();
  reporter->report({gap_cause::blocked_lane, "a"}, 8);
  fire();
  fire();
  EXPECT_TRUE(timers.empty());
  EXPECT_EQ(told, (decltype(told){{"b", 2}, {"a", 5}, {"a", 8}}));
  EXPECT_EQ(reporter->counted()[static_cast<std::size_t>(gap_cause::blocked_lane)], 2U);
}

}  // namespace
}  // namespace gossamer::detail
