// The rules of joins and partitions, one case each. The simulator and the nemesis mix them.
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

using namespace std::chrono_literals;
using causes = std::vector<gap_cause>;
using names = std::vector<std::string>;

constexpr std::uint64_t lobby = 1;
constexpr std::uint64_t attic = 2;

TEST(Joining, EndsAtTheStartWithoutSeeds) {
  core_network all;
  EXPECT_TRUE(all.start(1, {}).core.has_joined());
}

TEST(Joining, TakesTheWholeSearchForNewNodesThatFindOnlyEachOther) {
  core_network all;
  const auto& first = all.start(1, {2}).core;
  const auto& second = all.start(2, {1}).core;
  const auto& alone = all.start(3, {9}).core;
  EXPECT_FALSE(all.pass(
      4990ms, [&] { return first.has_joined() || second.has_joined() || alone.has_joined(); }));
  EXPECT_EQ(first.others().size(), 1U);
  all.pass(10ms);
  EXPECT_TRUE(first.has_joined() && second.has_joined() && alone.has_joined());
}

TEST(Joining, GoesOnForHalfOfTheSearchAfterALateSeedHasAnswered) {
  core_network all;
  const auto& early = all.start(1, {2}).core;
  all.pass(3s);
  all.start(2, {1});
  ASSERT_TRUE(all.pass(1s, [&] { return !early.others().empty(); }));
  EXPECT_FALSE(all.pass(2480ms, [&] { return early.has_joined(); }));
  EXPECT_TRUE(all.pass(40ms, [&] { return early.has_joined(); }));
}

TEST(Joining, BeginsItsSearchWhenASourceNamesAnAddressOrAfterTheLookupTime) {
  core_network all;
  all.adjust = [](core_settings& settings) {
    settings.expects_seeds = true;
    settings.lookup_time = 30s;
  };
  auto& informed = all.start(1, {}).core;
  const auto& uninformed = all.start(2, {}).core;
  all.pass(20s);
  informed.address_named(all.now);
  EXPECT_FALSE(all.pass(4990ms, [&] { return informed.has_joined(); }));
  EXPECT_TRUE(all.pass(10ms, [&] { return informed.has_joined(); }));
  EXPECT_FALSE(all.pass(9990ms, [&] { return uninformed.has_joined(); }));
  EXPECT_TRUE(all.pass(10ms, [&] { return uninformed.has_joined(); }));
}

/// Three nodes with clients in the lobby. The first two are the seeds.
class three_nodes : public ::testing::Test, public core_network {
 public:
  three_nodes() {
    for (const int number : {1, 2, 3}) start(number, {1, 2}).join(lobby);
    pass(10s);
  }
  /// Makes all nodes filter by rooms, as they do under load.
  void filter() {
    for (const int number : {1, 2, 3}) node(number).filter();
    pass(1s);
  }
  void cut_off_third(duration time) {
    cut_off = {3};
    pass(time);
  }
  void heal() {
    cut_off.clear();
    pass(5s);
  }
  bool joins(int number, duration within) {
    return pass(within, [&] { return node(number).core.has_joined(); });
  }
};
using ThreeNodes = three_nodes;

TEST_F(ThreeNodes, PassTheProofOfAnEndOnToLaterJoiners) {
  cut_off_third(100ms);
  node(1).core.link_refused(now, node(3).core.self().endpoint);
  pass(15s);
  EXPECT_EQ(node(2).core.missing(), names{});
  stop(1);
  start(4, {2});
  ASSERT_TRUE(joins(4, 1s));
  ASSERT_TRUE(node(4).core.exchange().is_held(node(3).core.self().id));
  EXPECT_EQ(node(4).core.missing(), names{});
}

TEST_F(ThreeNodes, MissASilentMemberThatHasOnceSeemedToHaveEnded) {
  cut_off_third(100ms);
  node(1).core.link_refused(now, node(3).core.self().endpoint);
  pass(15s);
  ASSERT_EQ(node(2).core.missing(), names{});
  heal();
  cut_off_third(15s);
  start(4, {2});
  ASSERT_TRUE(joins(4, 1s));
  for (const int number : {1, 2, 4}) EXPECT_EQ(node(number).core.missing(), names{"3"}) << number;
}

TEST_F(ThreeNodes, TakeNoProofFromANodeThatWasBehindARejectingFirewall) {
  cut_off_third(100ms);
  node(2).core.link_refused(now, node(1).core.self().endpoint);
  for (const int number : {2, 3}) node(1).core.link_refused(now, node(number).core.self().endpoint);
  pass(15s);
  EXPECT_EQ(node(2).core.missing(), names{"3"});
}

// A session can move to the node whose events it lacks, which then reports a gap about itself.
TEST_F(ThreeNodes, KnowTheirOwnNamesAndThoseOfMembersThatHaveLeft) {
  const node_id third = node(3).core.self().id;
  stop(3);
  EXPECT_EQ(node(1).core.name_of(third), "3");
  EXPECT_EQ(node(1).core.name_of(node(1).core.self().id), "1");
}

TEST_F(ThreeNodes, TakeBackANodeUnderItsNewAddressWithoutALoss) {
  int number = 3;
  for (const duration outage : {4s, 30s}) {
    cut_off = {number};
    node(1).emit(lobby, "a");
    node(number).emit(lobby, "b");
    pass(outage);
    move(number, number + 1);
    host& moved = node(++number);
    heal();
    node(1).emit(lobby, "c");
    moved.emit(lobby, "d");
    pass(1s);
    EXPECT_EQ(std::exchange(moved.heard, {}), "ac");
    EXPECT_EQ(std::exchange(node(1).heard, {}), "bd");
    for (host* const side : {&node(1), &moved}) {
      EXPECT_EQ(side->gaps, causes{}) << side->core.self().name;
      EXPECT_EQ(side->core.others().size(), 2U);
      EXPECT_EQ(side->core.missing(), names{});
    }
  }
}

TEST_F(ThreeNodes, SendABarrierToASourceThatTheyMeetLater) {
  const cluster::barrier_request request{"/", start(4, {1}).core.self().id, 1, 2};
  ASSERT_TRUE(node(3).core.services().receive(node(2).core.self().id, request, now));
  pass(3s);
  EXPECT_EQ(node(2).heard, "|");
  EXPECT_EQ(node(4).heard, "|");
}

/// Writes a mark among a node's events when its roster first names a missed removal.
struct removal_watcher final : cluster::service {
  explicit removal_watcher(std::string& events) : heard(events) {}
  void on_roster(const cluster::roster& now) override {
    const auto has_missed = [](const auto& one) { return one.missed_removal != 0; };
    if (std::ranges::any_of(now.peers, has_missed) && !std::exchange(is_told, true)) heard += '!';
  }
  void on_message(const node_id&, bytes) override {}
  void on_lost(const node_id&) override {}
  std::string& heard;
  bool is_told = false;
};

TEST_F(ThreeNodes, TellANewNodeOfAnEarlierRemovalBeforeAnyEvent) {
  cut_off_third(20s);
  cluster::message removal = cluster::sockets_leave{"/", {}, {"lobby"}};
  ASSERT_TRUE(node(3).core.publish(now, {}, removal, cluster::priority::control));
  start(4, {1}).join(lobby);
  for (const int number : {1, 4})
    node(number).core.services().add("watcher",
                                     std::make_shared<removal_watcher>(node(number).heard));
  pass(1s);
  cut_off.clear();

  ASSERT_TRUE(pass(10s, [&] {
    node(3).emit(lobby, "a");
    return node(4).heard.size() > 1 && !node(1).heard.empty();
  }));

  EXPECT_EQ(node(4).heard.substr(0, 2), "!a");
  EXPECT_EQ(node(1).heard.find('!'), std::string::npos) << "The removal was held for this node.";
}

TEST_F(ThreeNodes, FindTheirRestartedSeedsBeforeTheseServe) {
  for (const int seed : {1, 2}) stop(seed);
  for (const int seed : {1, 2}) start(seed, {1, 2});
  ASSERT_TRUE(joins(1, 2s));
  node(1).emit(lobby, "a");
  pass(1s);
  EXPECT_EQ(node(3).heard, "a");
  EXPECT_EQ(node(3).gaps, causes{});
}

TEST_F(ThreeNodes, LinkTwoNewNodesBeforeBothHaveJoined) {
  start(4, {1});
  start(5, {2});
  ASSERT_TRUE(joins(4, 2s) && joins(5, 2s));
  EXPECT_EQ(node(4).core.others().size(), 4U);
  EXPECT_EQ(node(5).core.others().size(), 4U);
}

TEST_F(ThreeNodes, NeverLetANodeWithATakenNameJoin) {
  start(4, {1}, "3");
  EXPECT_FALSE(joins(4, 20s));
}

TEST_F(ThreeNodes, ReportALateMeetingOnlyWhereClientsHaveMissedEvents) {
  node(1).emit(lobby, "before its first client");
  cut_off = {4};
  start(4, {1});
  ASSERT_TRUE(joins(4, 5s));
  node(4).join(lobby);
  node(4).emit(lobby, "a");
  heal();
  EXPECT_EQ(node(2).gaps, causes{gap_cause::partition});
  EXPECT_EQ(node(4).gaps, causes{});
}

// A session that has moved to node 4 is older than that node's first client.
TEST_F(ThreeNodes, ReportALateMeetingWhereSessionsHaveArrivedSinceTheEvents) {
  cut_off = {4, 5};
  start(4, {1});
  start(5, {4});
  ASSERT_TRUE(joins(4, 6s) && joins(5, 6s));
  node(1).emit(lobby, "a");
  pass(1s);
  ASSERT_FALSE(node(5).core.exchange().send(node(4).core.self().id, cluster::barrier{"/", 1},
                                            cluster::priority::control, now));
  pass(1s);
  heal();
  EXPECT_EQ(node(4).gaps, causes{gap_cause::partition});
  EXPECT_EQ(node(5).gaps, causes{});
}

TEST_F(ThreeNodes, LoseNothingInAPartitionWithinTheHold) {
  filter();
  cut_off_third(2s);
  node(3).join(attic);
  for (const char* text : {"a", "b", "c"}) {
    node(1).emit(attic, text);
    node(3).emit(lobby, text);
    pass(19s);
  }
  EXPECT_EQ(node(1).core.missing(), names{"3"});
  heal();
  for (const int number : {1, 2, 3}) {
    EXPECT_EQ(node(number).heard, "abc");
    EXPECT_EQ(node(number).gaps, causes{});
    EXPECT_EQ(node(number).core.missing(), names{});
  }
}

TEST_F(ThreeNodes, ReportARoomThatWasFilteredAfterAnUnheardJoin) {
  filter();
  node(3).join(attic);
  cut_off_third(100ms);
  node(1).emit(attic, "a");
  pass(20s);
  heal();
  EXPECT_EQ(node(3).gaps, causes{gap_cause::unreachable});
  EXPECT_EQ(node(2).gaps, causes{});
}

// The join is too young to be late, but no socket has waited for the member.
TEST_F(ThreeNodes, ReportARoomThatAMemberHasFilteredJustBeforeItsReturn) {
  const node_id third = node(3).core.self().id;
  filter();
  cut_off_third(20s);
  ASSERT_FALSE(node(1).core.exchange().is_up(third));
  cut_off.clear();
  ASSERT_TRUE(pass(5s, [&] {
    if (node(1).core.exchange().is_up(third)) return true;
    node(1).join(static_cast<std::uint64_t>(now.time_since_epoch().count()));
    node(1).core.flush_interest(now);
    return false;
  }));
  const time_point joined_at = now - 10ms;
  const cluster::rooms_skipped skipped{
      {{static_cast<std::uint64_t>(joined_at.time_since_epoch().count()), now}}};

  ASSERT_TRUE(node(1).core.gaps().receive(now, third, skipped));

  pass(10ms);
  EXPECT_EQ(node(1).gaps, causes{gap_cause::unreachable});
}

TEST_F(ThreeNodes, ReportNoRoomThatWasFilteredBeforeTheJoin) {
  filter();
  cut_off_third(100ms);
  node(1).emit(attic, "a");
  pass(100ms);
  node(3).join(attic);
  pass(20s);
  heal();
  EXPECT_EQ(node(3).heard, "");
  EXPECT_EQ(node(3).gaps, causes{});
}

TEST_F(ThreeNodes, LetANewNodeHoldEventsForAMemberThatItHasNeverMet) {
  cut_off_third(20s);
  start(4, {1});
  ASSERT_TRUE(joins(4, 2s));
  EXPECT_EQ(node(4).core.missing(), names{"3"});
  node(4).emit(lobby, "a");
  heal();
  EXPECT_EQ(node(3).heard, "a");
  EXPECT_EQ(node(3).gaps, causes{});
}

TEST_F(ThreeNodes, TellWhatSessionsLackThatHaveMovedWithoutABarrier) {
  filter();
  node(1).join(attic);
  pass(2s);
  node(3).emit(attic, "a");  // The serial 1 goes only to the first node.
  cut_off_third(20s);
  node(3).emit(lobby, "b");
  cluster::message removal = cluster::sockets_close{};
  ASSERT_TRUE(node(3).core.publish(now, {}, removal, cluster::priority::control,
                                   std::vector<std::uint64_t>{lobby}));
  heal();
  start(4, {1});
  ASSERT_TRUE(joins(4, 5s));
  const auto lacks = [this](int target, std::uint64_t room, std::uint64_t after,
                            std::uint64_t through) {
    const auto said =
        node(3).core.gaps().answer(node(target).core.self().id, {"/", 1, after, through, {room}});
    return std::string(said.lacks_events ? "events" : "") + (said.lacks_removals ? "removals" : "");
  };
  EXPECT_EQ(lacks(2, lobby, 0, 0), "");
  EXPECT_EQ(lacks(2, attic, 0, 0), "events");
  EXPECT_EQ(lacks(2, attic, 1, 1), "");
  EXPECT_EQ(lacks(1, lobby, 0, 1), "");
  EXPECT_EQ(lacks(1, attic, 0, 1), "events");
  EXPECT_EQ(lacks(2, lobby, 1, 2), "events");
  EXPECT_EQ(lacks(2, lobby, 2, 3), "removals");
  EXPECT_EQ(lacks(2, attic, 2, 3), "");
  EXPECT_EQ(lacks(4, lobby, 2, 2), "removals");
  EXPECT_EQ(lacks(4, lobby, 3, 3), "");
}

TEST(SerialSet, LosesNoNumberBeyondItsLimit) {
  serial_set even;
  constexpr std::uint64_t last = 4 * serial_set::ranges_max;
  for (std::uint64_t i = 2; i <= last; i += 2) even.add(i);
  for (std::uint64_t i = 2; i <= last; i += 2) ASSERT_TRUE(even.has_any(i - 1, i)) << i;
  EXPECT_FALSE(even.has_any(last - 2, last - 1));
}

TEST_F(ThreeNodes, PassOnTheGapOfANodeThatStopsWhileItHoldsEvents) {
  cut_off_third(20s);
  node(1).emit(lobby, "a");
  stop(1);
  heal();
  EXPECT_EQ(node(3).gaps, causes{gap_cause::unreachable});
  EXPECT_EQ(node(2).gaps, causes{});
}

TEST_F(ThreeNodes, ReportNoGapIfANodeStopsWithoutHeldEvents) {
  cut_off_third(20s);
  stop(1);
  heal();
  EXPECT_EQ(node(3).gaps, causes{});
}

TEST_F(ThreeNodes, ReportAGapIfANodeRestartsWhileItIsCutOff) {
  cut_off_third(20s);
  node(3).emit(lobby, "a");
  start(3, {1, 2});
  pass(10s);
  heal();
  EXPECT_EQ(node(1).gaps, causes{gap_cause::partition});
}

}  // namespace
}  // namespace gossamer::node
