#include "gateway/cluster/gap_reporter.hpp"

#include <gtest/gtest.h>

#include <map>
#include <tuple>
#include <vector>

namespace gossamer::detail {
namespace {

TEST(GapReporter, MergesEqualGapsAndFollowsEveryLossWithAReport) {
  std::multimap<milliseconds, std::function<void()>> timers;
  milliseconds now{0};
  std::vector<std::tuple<milliseconds, std::string, cluster::lane_set>> told;
  const auto reporter = std::make_shared<gap_reporter>(
      logger(),
      [&](milliseconds delay, auto what) { timers.emplace(now + delay, std::move(what)); },
      [&](const gap& what, cluster::lane_set lanes) { told.emplace_back(now, what.node, lanes); });
  const auto run_until = [&](milliseconds end) {
    while (!timers.empty() && timers.begin()->first <= end) {
      const auto timer = timers.extract(timers.begin());
      now = timer.key();
      timer.mapped()();
    }
    now = end;
  };
  using namespace std::chrono_literals;
  reporter->report({gap_cause::blocked_lane, "a"}, 1);
  reporter->report({gap_cause::blocked_lane, "a"}, 4);
  run_until(0ms);
  EXPECT_TRUE(reporter->has_untold());  // The handlers have yet to run.
  run_until(100ms);
  EXPECT_FALSE(reporter->has_untold());
  reporter->report({gap_cause::blocked_lane, "a"}, 8);
  reporter->report({gap_cause::overflow, "b"}, 2);
  run_until(999ms);
  EXPECT_TRUE(reporter->has_untold());
  run_until(2000ms);
  EXPECT_FALSE(reporter->has_untold());
  EXPECT_TRUE(timers.empty());
  EXPECT_EQ(told, (decltype(told){{0ms, "a", 5}, {100ms, "b", 2}, {1000ms, "a", 8}}));
  EXPECT_EQ(reporter->counted()[static_cast<std::size_t>(gap_cause::blocked_lane)], 2U);
}

}  // namespace
}  // namespace gossamer::detail
