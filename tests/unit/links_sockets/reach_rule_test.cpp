#include "runtime/node/reach_rule.hpp"

#include "runtime/links/errc.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

using membership::address;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

address host_at(unsigned number, std::uint16_t port = 7946) {
  return address::v4(0x0a000000U + number, port);
}

/// A node on host 1 that listens on all addresses.
struct watched_node final : reach_rule::machine {
  explicit watched_node(std::string option = "auto", std::vector<std::string> lookups = {})
      : rule(*this, address::v4(0, 7946), host_at(1), std::move(option), now, std::move(lookups)) {}

  [[nodiscard]] bool has(const address& endpoint) const override { return endpoint.ip == own.ip; }
  [[nodiscard]] net::machine_addresses survey(std::span<const address>) const override {
    return {.on_default_routes = {own}, .toward_seeds = toward_seeds};
  }
  void reach(const address& member) { rule.set_reached({&member, 1}, now); }

  /// Returns the number of contacts in that time.
  std::size_t pass(duration time) {
    std::size_t contact_count = 0;
    for (const time_point end = now + time; now < end;) {
      rule.tick(now += reach_rule::interval);
      for (int round = 0; round < 10; ++round) {
        const auto effects = rule.take();
        for (const log_line& line : effects.lines) log.push_back(line.text);
        if (effects.new_address) moves.push_back(*effects.new_address);
        for (const address& seed : effects.contacts) dial(seed);
        contact_count += effects.contacts.size();
      }
    }
    return contact_count;
  }
  void dial(const address& seed) {
    if (answerer) return rule.dial_answered(seed, *answerer, now);
    rule.dial_failed(seed, /*is_known=*/false, links::errc::too_slow, "does not answer", now);
  }

  time_point now{};
  address own = host_at(1, 0);
  std::vector<address> toward_seeds;
  std::optional<address> answerer;
  std::vector<std::string> log;
  std::vector<address> moves;
  reach_rule rule;
};

TEST(ReachRule, ContactsItsSeedsUntilItReachesAnotherHost) {
  watched_node subject;
  subject.rule.set_seeds({host_at(2)}, false);
  subject.reach(host_at(1, 7947));
  EXPECT_EQ(subject.pass(seconds(6)), 3U);
  EXPECT_TRUE(subject.rule.is_searching(subject.now));
  subject.reach(host_at(2));
  EXPECT_EQ(subject.pass(seconds(6)), 0U);
  EXPECT_FALSE(subject.rule.is_searching(subject.now));
}

TEST(ReachRule, NamesItsSeedsAsUnreachedOnlyUntilItHasOnceReachedAnotherHost) {
  watched_node subject;
  subject.rule.set_seeds({host_at(2), host_at(3)}, false);
  subject.reach(host_at(1, 7947));
  EXPECT_THAT(subject.rule.unreached_seeds({}), ElementsAre("10.0.0.2:7946", "10.0.0.3:7946"));
  subject.reach(host_at(2));
  subject.rule.set_reached({}, subject.now);
  EXPECT_THAT(subject.rule.unreached_seeds({}), IsEmpty());
}

TEST(ReachRule, AwaitsAnAddressUntilALookupNamesOne) {
  watched_node subject("auto", {"seeds.example"});
  subject.rule.set_seeds({host_at(1, 7947)}, /*has_lookup=*/false);
  EXPECT_TRUE(subject.rule.awaits_address()) << "That seed is only another worker of its host.";
  EXPECT_THAT(subject.rule.unreached_seeds({}), ElementsAre("seeds.example"));
  subject.rule.set_seeds({}, /*has_lookup=*/true);  // The source has named the node itself.
  EXPECT_FALSE(subject.rule.awaits_address());
  EXPECT_THAT(subject.rule.unreached_seeds({}), IsEmpty());
}

TEST(ReachRule, WarnsOfASilentSeedOnceAMinute) {
  watched_node subject;
  subject.rule.set_seeds({host_at(2)}, false);
  subject.pass(seconds(8));
  EXPECT_THAT(subject.log, IsEmpty());
  subject.pass(seconds(100));
  const auto warning = HasSubstr("no other host: the seed 10.0.0.2:7946 does not answer; check");
  EXPECT_THAT(subject.log, ElementsAre(warning, warning));
}

TEST(ReachRule, SaysOnceThatALookupListsOnlyItsOwnHost) {
  watched_node subject;
  subject.rule.set_seeds({}, true);
  subject.pass(seconds(8));
  EXPECT_THAT(subject.log, IsEmpty());
  subject.pass(seconds(600));
  EXPECT_THAT(subject.log, ElementsAre(HasSubstr("lists only this host")));
}

TEST(ReachRule, LeavesADeliberateSingleHostInPeace) {
  watched_node subject;
  subject.rule.set_seeds({host_at(1, 7947)}, false);
  EXPECT_EQ(subject.pass(seconds(600)), 0U);
  EXPECT_THAT(subject.log, IsEmpty());
}

TEST(ReachRule, RetriesASeedThatLeadsBackAndSaysSoOnce) {
  watched_node subject;
  subject.rule.set_seeds({host_at(99)}, false);
  subject.answerer = host_at(1, 7947);
  EXPECT_EQ(subject.pass(reach_rule::interval), 1 + reach_rule::retries_max);
  subject.pass(seconds(600));
  EXPECT_EQ(subject.pass(reach_rule::interval), 1U);
  EXPECT_THAT(subject.log, ElementsAre(HasSubstr("the seed 10.0.0.99:7946 leads back")));
}

TEST(ReachRule, LooksForOtherPartsBehindABalancedSeedWhileItIsNew) {
  watched_node subject;
  subject.rule.set_seeds({host_at(99)}, false);
  subject.answerer = host_at(2);
  subject.pass(reach_rule::interval);
  subject.reach(host_at(2));
  EXPECT_EQ(subject.pass(seconds(6)), 3U);
  subject.pass(reach_rule::new_for);
  EXPECT_EQ(subject.pass(seconds(6)), 0U);
}

TEST(ReachRule, StopsSearchingBesideAHostThatItsSeedsDoNotList) {
  watched_node subject;
  subject.reach(host_at(2));
  EXPECT_TRUE(subject.rule.is_searching(subject.now));
  EXPECT_FALSE(subject.rule.is_searching(subject.now + reach_rule::new_for));
}

TEST(ReachRule, MovesToTheAddressThatLeadsToItsFirstSeed) {
  watched_node subject;
  subject.reach(host_at(2));
  subject.toward_seeds = {host_at(7, 0)};
  subject.rule.set_seeds({host_at(8)}, true);
  EXPECT_EQ(subject.rule.take().new_address, host_at(7));
}

TEST(ReachRule, MovesWhenItsAddressIsMissingTwice) {
  watched_node subject;
  subject.own = host_at(5, 0);
  subject.pass(reach_rule::interval);
  EXPECT_THAT(subject.moves, IsEmpty());
  subject.pass(reach_rule::interval);
  EXPECT_THAT(subject.moves, ElementsAre(host_at(5)));
  EXPECT_FALSE(subject.rule.has_lost_address());
}

TEST(ReachRule, StaysOutWhileAFixedAddressIsMissing) {
  watched_node subject("10.0.0.1");
  subject.own = host_at(5, 0);
  subject.pass(seconds(30));
  EXPECT_TRUE(subject.rule.has_lost_address());
  EXPECT_THAT(subject.log, ElementsAre(HasSubstr("has lost the address of 10.0.0.1:7946")));
  subject.own = host_at(1, 0);
  subject.pass(reach_rule::interval);
  EXPECT_FALSE(subject.rule.has_lost_address());
}

}  // namespace
}  // namespace gossamer::node
