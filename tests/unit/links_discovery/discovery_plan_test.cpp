#include "runtime/discovery/discovery_plan.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::links {
namespace {

using namespace gossamer::discovery;
using namespace gossamer::net;

using membership::address;
using news = discovery_plan::health_change;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using namespace std::chrono_literals;

constexpr time_point t0{24h};

address ip(std::uint32_t last) {
  return address::v4(0x0a000000 + last, default_port);
}

const address self = ip(99);

struct planned {
  explicit planned(const std::vector<std::string>& texts, std::vector<address> remembered = {})
      : plan(parse(texts), self, std::move(remembered), random, t0) {}

  static std::vector<seed_source> parse(const std::vector<std::string>& texts) {
    std::vector<seed_source> sources;
    for (const auto& each : texts) sources.push_back(*parse_seed_source(each));
    return sources;
  }
  /// Looks at source 0 when it is due, and returns how long that took.
  duration next_look(const seed_answer& answer) {
    const auto began = now;
    now = plan.wake(now);
    EXPECT_THAT(plan.due(now), ElementsAre(0));
    EXPECT_THAT(plan.due(now), IsEmpty()) << "not again before it has answered";
    static_cast<void>(plan.answered(0, answer, now));
    return now - began;
  }
  seeded_random random{1};
  discovery_plan plan;
  time_point now = t0;
};

void expect_about(duration got, duration wanted) {
  EXPECT_GE(got, wanted * 8 / 10);
  EXPECT_LE(got, wanted * 12 / 10);
}

TEST(DiscoveryPlan, LooksLessAndLessOftenWhileTheNodeIsAlone) {
  planned all({"seeds"});
  EXPECT_EQ(all.next_look({.addresses = {ip(1)}}), 0s);
  for (const auto wanted : {1s, 2s, 4s, 8s, 10s, 10s, 10s}) {
    expect_about(all.next_look({.addresses = {ip(1)}, .lifetime = 1s}), wanted);
  }
}

TEST(DiscoveryPlan, LooksEverySecondWhileTheNodeWaitsForItsFirstAddress) {
  planned all({"seeds"});
  all.next_look({});
  while (all.now < t0 + discovery_plan::first_address_wait) expect_about(all.next_look({}), 1s);
  for (const auto wanted : {1s, 2s, 4s}) expect_about(all.next_look({}), wanted);
}

TEST(DiscoveryPlan, LooksOnceAMinuteWhenThereAreMembers) {
  planned all({"seeds"});
  all.next_look({});
  all.plan.set_alone(false, all.now);
  expect_about(all.next_look({}), 60s);
  expect_about(all.next_look({}), 60s);
}

TEST(DiscoveryPlan, LooksEarlierIfTheRecordsEndEarlier) {
  planned all({"seeds"});
  all.plan.set_alone(false, t0);
  all.next_look({.lifetime = 30s});
  expect_about(all.next_look({.lifetime = 0s}), 30s);
  expect_about(all.next_look({.lifetime = 3600s}), 10s);
  expect_about(all.next_look({}), 60s);
}

TEST(DiscoveryPlan, LooksAtOnceWhenTheLastMemberIsGone) {
  planned all({"seeds"});
  all.plan.set_alone(false, t0);
  all.next_look({});
  all.plan.set_alone(true, all.now);
  EXPECT_EQ(all.next_look({}), 0s);
  expect_about(all.next_look({}), 1s);
}

TEST(DiscoveryPlan, LooksAtOnceWhenASourceHasChanged) {
  planned all({"file:/seeds"});
  all.plan.set_alone(false, t0);
  all.next_look({});
  all.plan.changed(0, all.now);
  EXPECT_THAT(all.plan.due(all.now), ElementsAre(0));
  all.plan.changed(0, all.now);  // before it has answered
  static_cast<void>(all.plan.answered(0, {}, all.now));
  EXPECT_THAT(all.plan.due(all.now), ElementsAre(0));
}

TEST(DiscoveryPlan, HasNothingToDoForAddresses) {
  planned all({"10.0.0.1", "10.0.0.2"});
  EXPECT_THAT(all.plan.due(t0), IsEmpty());
  EXPECT_EQ(all.plan.wake(t0), time_point::max());
  EXPECT_THAT(all.plan.seeds(t0), ElementsAre(ip(1), ip(2)));
}

TEST(DiscoveryPlan, KeepsTheLastGoodAnswerOfASource) {
  planned all({"seeds"});
  all.next_look({.addresses = {ip(1)}});
  all.next_look({.fault = "no answer"});
  EXPECT_THAT(all.plan.seeds(all.now), ElementsAre(ip(1)));
  all.next_look({.addresses = {ip(2)}, .fault = "one name is missing"});
  EXPECT_THAT(all.plan.seeds(all.now), ElementsAre(ip(2)));
}

TEST(DiscoveryPlan, ReportsAFaultOnceAndItsEndOnce) {
  planned all({"seeds"});
  EXPECT_EQ(all.plan.answered(0, {.addresses = {ip(1)}}, t0), news::none);
  EXPECT_EQ(all.plan.answered(0, {.fault = "no answer"}, t0), news::faulty);
  EXPECT_EQ(all.plan.answered(0, {.fault = "no such name"}, t0), news::none);
  EXPECT_EQ(all.plan.answered(0, {.addresses = {ip(1)}}, t0), news::works_again);
  EXPECT_EQ(all.plan.answered(0, {.addresses = {ip(1)}}, t0), news::none);
}

TEST(DiscoveryPlan, MergesSourcesWithoutTheNodeItselfAndDuplicates) {
  planned all({"10.0.0.2", "seeds", "10.0.0.99"});
  static_cast<void>(all.plan.due(t0));
  const address nowhere = address::v4(0, default_port);
  static_cast<void>(all.plan.answered(1, {.addresses = {ip(3), self, ip(1), nowhere, ip(2)}}, t0));
  EXPECT_THAT(all.plan.seeds(t0), ElementsAre(ip(1), ip(2), ip(3)));
}

TEST(DiscoveryPlan, GivesEachSourceItsShareOfTheLimit) {
  planned all({"many", "10.0.0.1"});
  seed_answer flood;
  for (std::uint32_t i = 0; i < 5'000; ++i) flood.addresses.push_back(ip(1'000 + i));
  static_cast<void>(all.plan.answered(0, flood, t0));
  const auto seeds = all.plan.seeds(t0);
  EXPECT_THAT(seeds, SizeIs(seeds_max));
  EXPECT_EQ(seeds.front(), ip(1));
}

TEST(DiscoveryPlan, UsesRememberedPeersAtOnceIfThereAreNoOtherSeeds) {
  planned all({"seeds", "10.0.0.99"}, {ip(5)});
  EXPECT_THAT(all.plan.seeds(t0), ElementsAre(ip(5)));
  static_cast<void>(all.plan.answered(0, {.addresses = {ip(1)}}, t0));
  EXPECT_THAT(all.plan.seeds(t0), ElementsAre(ip(1)));
}

TEST(DiscoveryPlan, UsesRememberedPeersIfTheSeedsDoNotHelp) {
  planned all({"10.0.0.1"}, {ip(5)});
  EXPECT_THAT(all.plan.seeds(t0), ElementsAre(ip(1)));
  const auto later = all.plan.wake(t0);
  EXPECT_EQ(later, t0 + 5s);
  EXPECT_THAT(all.plan.seeds(later), ElementsAre(ip(1), ip(5)));
  all.plan.set_alone(false, later);
  EXPECT_THAT(all.plan.seeds(later), ElementsAre(ip(1))) << "now membership knows who is alive";
  EXPECT_EQ(all.plan.wake(later), time_point::max());
}

}  // namespace
}  // namespace gossamer::links
