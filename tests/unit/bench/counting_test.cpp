#include "gateway/program/bench/schedule.hpp"
#include "gateway/program/bench/sequence_check.hpp"
#include "gateway/program/bench/stamp.hpp"
#include "gateway/program/bench/tally.hpp"
#include "runtime/base/random.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace gossamer::bench {
namespace {

TEST(SequenceCheck, AgreesWithASetOfAllNumbers) {
  using verdict = sequence_check::verdict;
  seeded_random random(1);
  for (int run = 0; run < 200; ++run) {
    sequence_check check;
    std::set<std::uint64_t> seen;
    for (std::uint64_t i = 0; i < 300; ++i) {
      const std::uint64_t number = random.below(4) == 0 ? random.below(i + 20) : i;
      const bool is_late = !seen.empty() && number < *seen.rbegin();
      const auto wanted = !seen.insert(number).second ? verdict::doubled
                          : is_late                   ? verdict::reordered
                                                      : verdict::in_order;
      ASSERT_EQ(check.receive(number), wanted) << run << " " << i;
    }
    ASSERT_EQ(check.missing(400), 400 - seen.size());
  }
}

TEST(SequenceCheck, ForgetsOldGapsButNotTheirLoss) {
  sequence_check check;
  constexpr std::uint64_t count = 2 * sequence_check::gaps_max;
  for (std::uint64_t i = 0; i < count; ++i) (void)check.receive(2 * i + 1);
  EXPECT_EQ(check.missing(2 * count), count);
  EXPECT_EQ(check.receive(0), sequence_check::verdict::doubled);
  EXPECT_EQ(check.receive(2 * count - 2), sequence_check::verdict::reordered);
}

TEST(Latencies, AreAtMostOnePercentAboveTheExactPercentile) {
  seeded_random random(2);
  std::vector<double> exact;
  latencies halves[2];
  for (std::size_t i = 0; i < 10'000; ++i) {
    const duration time(2000 + random.below(std::uint64_t{1} << (12 + random.below(22))));
    halves[i % 2].add(time);
    exact.push_back(std::chrono::duration<double, std::milli>(time).count());
  }
  std::ranges::sort(exact);
  halves[0] += halves[1];
  for (const std::size_t rank : {1, 5000, 9000, 9900, 9990, 10'000}) {
    const double found = halves[0].ms_at(static_cast<double>(rank) / 10'000);
    EXPECT_GE(found, exact[rank - 1]);
    EXPECT_LE(found, exact[rank - 1] * 1.011);
  }
  EXPECT_EQ(halves[0].summary().max_ms, exact.back());
  EXPECT_EQ(latencies().summary().count, 0U);
}

TEST(Latencies, TakeTimesBeyondBothEnds) {
  latencies all;
  all.add(seconds(-1));
  all.add(seconds(5000));
  EXPECT_LE(all.ms_at(0.5), 0.002);
  EXPECT_EQ(all.ms_at(1), 5e6);
}

TEST(Schedule, KeepsItsTimesWhileNothingIsTaken) {
  const time_point start(seconds(100));
  schedule plan(start, 4);
  EXPECT_EQ(plan.take(), start);
  plan.end(start + milliseconds(1001));
  EXPECT_EQ(plan.remaining(), 4U);
  for (int i = 1; i <= 4; ++i) EXPECT_EQ(plan.take(), start + i * milliseconds(250));
  EXPECT_EQ(plan.next(), time_point::max());
  EXPECT_EQ(schedule().next(), time_point::max());
}

std::optional<stamp> stamp_in(std::string_view text) {
  return stamp::take(text);
}

TEST(Stamp, IsFoundAmongOtherArguments) {
  const stamp written{0xfedcba98, 123'456'789'012, time_point(std::chrono::hours(24 * 3000))};
  std::string text(stamp::size_bytes, ' ');
  written.write(text.data());
  EXPECT_EQ(stamp_in(R"([ "a~b", ")" + text + R"(xx", "offset"])"), written);
  EXPECT_EQ(stamp_in(text.substr(0, text.size() - 1)), std::nullopt);
  text[5] = 'g';
  EXPECT_EQ(stamp_in(text), std::nullopt);
}

TEST(Tally, BoundsAndCleansWhatTheServerSays) {
  tally counts;
  counts.fail("a\x1b[2J\n");
  for (int i = 0; i < 100; ++i) counts.fail(std::to_string(i) + std::string(1000, 'x'));
  EXPECT_EQ(counts.errors, 101U);
  EXPECT_EQ(counts.causes.at("a?[2J?"), 1U);
  EXPECT_EQ(counts.causes.size(), tally::causes_max + 1);
  EXPECT_EQ(counts.causes.begin()->first.size(), 200U);
}

}  // namespace
}  // namespace gossamer::bench
