// A node either gets each leave and disconnect, or learns that it has missed one. No other event
// makes its clients reconnect.
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

using namespace std::chrono_literals;

/// Three nodes with clients. The first is the source of removals, and the third can be cut off.
class Removals : public ::testing::Test,  // NOLINT(readability-identifier-naming)
                 public core_network {
 protected:
  static constexpr duration hold_time = 30s;

  Removals() {
    adjust = [](core_settings& settings) { settings.messages.link.hold_time = hold_time; };
    for (const int number : {1, 2, 3}) start_with_client(number);
    pass(20s);
  }
  void start_with_client(int number) { start(number, {1, 2, 4}).join(1); }
  void cut_off_third(duration time) {
    cut_off = {3};
    pass(time);
  }
  void heal() {
    cut_off.clear();
    pass(60s);
  }
  void replace(int number, bool crashes = false) {
    crashes ? kill(number) : stop(number);
    start_with_client(number);
    pass(20s);
  }
  std::vector<std::size_t> missed_counts() {
    return {node(1).missed_removal_count, node(2).missed_removal_count,
            node(3).missed_removal_count};
  }

  const std::vector<std::size_t> nowhere_{0, 0, 0};
  const std::vector<std::size_t> at_the_third_{0, 0, 1};
};

TEST_F(Removals, ArriveFromALivingSourceAfterTheHold) {
  cut_off_third(2 * hold_time);
  node(1).remove();
  heal();
  EXPECT_EQ(node(3).removal_count, 1U);
  EXPECT_EQ(missed_counts(), nowhere_);
}

TEST_F(Removals, AreMissedIfTheirSourceRestartsDuringThePartition) {
  for (const duration outage : {duration(1s), 2 * hold_time}) {
    for (const bool crashes : {false, true}) {
      cut_off_third(outage);
      node(1).remove();
      pass(1s);
      replace(1, crashes);
      heal();
      EXPECT_EQ(node(3).removal_count, 0U);
      EXPECT_EQ(missed_counts(), at_the_third_) << outage.count() << ' ' << crashes;
      node(3).missed_removal_count = 0;
    }
  }
}

TEST_F(Removals, AreMissedIfTheirSourceEndsWithoutASuccessor) {
  cut_off_third(2 * hold_time);
  node(1).remove();
  pass(1s);
  kill(1);
  heal();
  EXPECT_EQ(node(3).missed_removal_count, 1U);
  EXPECT_EQ(node(2).missed_removal_count, 0U);
}

TEST_F(Removals, AreMissedAlthoughAllWitnessesHaveBeenReplaced) {
  cut_off_third(2 * hold_time);
  node(1).remove();
  for (const int number : {1, 2, 1, 2}) replace(number);
  heal();
  EXPECT_EQ(missed_counts(), at_the_third_);
}

TEST_F(Removals, AreMissedOnlyOnce) {
  cut_off_third(2 * hold_time);
  node(1).remove();
  replace(1);
  heal();
  for (const int number : {2, 1}) replace(number);
  cut_off_third(2 * hold_time);
  heal();
  EXPECT_EQ(missed_counts(), at_the_third_);
}

TEST_F(Removals, ConcernNoNodeWithoutEarlierSessions) {
  kill(3);
  start(3, {1, 2});
  pass(20s);
  cut_off_third(2 * hold_time);
  node(1).remove();
  replace(1);
  node(3).join(1);
  heal();
  EXPECT_EQ(missed_counts(), nowhere_);
}

TEST_F(Removals, ThatHaveArrivedMakeNobodyReconnectWhenHostsDieOrAreReplaced) {
  for (int round = 0; round < 12; ++round) {
    for (const int number : {1, 2, 3}) node(number).remove();
    pass(100ms);
    ASSERT_EQ(missed_counts(), nowhere_) << round;
    replace(1 + round % 3, /*crashes=*/round % 2 == 0);
    pass(round % 4 == 0 ? 3 * hold_time : 0s);
  }
  cut_off_third(2 * hold_time);
  replace(1);
  heal();
  EXPECT_EQ(missed_counts(), nowhere_);
}

TEST_F(Removals, OfANodeThatHasServedApartArriveWhenItMeetsTheCluster) {
  cut_off = {4};
  start_with_client(4);
  pass(10s);
  node(4).remove();
  node(1).remove();
  heal();
  EXPECT_EQ(node(4).removal_count, 1U);
  EXPECT_EQ(node(2).removal_count, 2U);
  EXPECT_EQ(missed_counts(), nowhere_);
  EXPECT_EQ(node(4).missed_removal_count, 0U);
}

TEST_F(Removals, FromBeforeTheMeetingGoBeforeTheEventsThatHaveWaitedForTheLink) {
  cut_off = {4};
  start_with_client(4);
  pass(10s);
  node(3).remove();
  cut_off.clear();
  ASSERT_TRUE(pass(60s, [&] { return !node(4).core.others().empty(); }));
  cut_off = {4};
  cuts_only_links = true;
  ASSERT_TRUE(pass(5s, [&] { return node(3).core.exchange().is_up(node(4).core.self().id); }));
  ASSERT_EQ(node(4).removal_count, 0U);
  node(3).emit(1, "secret");
  heal();
  EXPECT_EQ(node(4).heard, "secret");
  EXPECT_EQ(node(4).removal_count, 1U);
  EXPECT_EQ(node(4).heard_before_removal, "");
}

TEST_F(Removals, FromBeforeItsStartDoNotReachALateNode) {
  node(1).remove();
  pass(1s);
  cut_off = {4};
  start_with_client(4);
  pass(10s);
  heal();
  EXPECT_EQ(node(4).removal_count, 0U);
  EXPECT_EQ(node(4).missed_removal_count, 0U);
}

TEST_F(Removals, AreMissedIfTheyAreTooManyForTheSourceToKeep) {
  cut_off_third(2 * hold_time);
  for (int i = 0; i < 200; ++i) {
    cluster::message removal =
        cluster::sockets_leave{"/", {}, std::vector<std::string>(100, std::string(1000, 'r')), now};
    ASSERT_TRUE(node(1).core.publish(now, {}, removal, cluster::priority::control));
    pass(200ms);
  }
  pass(2 * hold_time);
  heal();
  EXPECT_LT(node(3).removal_count, 200U);
  EXPECT_EQ(missed_counts(), at_the_third_);
}

}  // namespace
}  // namespace gossamer::node
