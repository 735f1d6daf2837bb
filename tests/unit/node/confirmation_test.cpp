// What the confirmation of a join costs, in a large cluster and beside a sick peer, while all nodes
// filter.
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace gossamer::node {
namespace {

class Confirmation : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  void start(int count) {
    count_ = count;
    for (int i = 1; i <= count; ++i)
      (void)net_.start(i, i == 1 ? std::vector<int>{} : std::vector{1});
    net_.pass(seconds(9));
    for (int i = 1; i <= count; ++i) net_.node(i).filter();
    net_.pass(seconds(1));
    ASSERT_EQ(net_.node(1).core.others().size(), static_cast<std::size_t>(count - 1));
  }

  /// Node 1 joins a new room. At the confirmation, every node must send it that room's events.
  void join() {
    const std::uint64_t room = ++last_room_;
    net_.node(1).join(room);
    const auto done = [this, room, began = net_.now](const std::vector<std::string>& missing) {
      waits_.push_back(net_.now - began);
      for (int i = 2; i <= count_ && missing.empty(); ++i) EXPECT_TRUE(sends(i, room)) << i;
      if (!missing.empty()) ++incomplete_;
    };
    net_.node(1).core.when_published(net_.now, {done});
  }
  bool sends(int from, std::uint64_t room) {
    const directory::room_key key{room, {}};
    std::vector<node_id> targets;
    net_.node(from).core.directory().targets({&key, 1}, targets);
    return std::ranges::count(targets, net_.node(1).core.self().id) != 0;
  }
  /// Five joins in each step of 10 ms.
  void join_for(duration time) {
    for (const time_point end = net_.now + time; net_.now < end; net_.pass(milliseconds(10))) {
      for (int i = 0; i < 5; ++i) join();
    }
  }
  /// The nodes `sick` run for only 200 ms of each 2 s.
  void join_beside(const std::set<int>& sick, int pause_count) {
    for (int i = 0; i < pause_count; ++i) {
      net_.paused = sick;
      join_for(milliseconds(1800));
      net_.paused.clear();
      join_for(milliseconds(200));
    }
  }

  core_network net_;
  int count_ = 0;
  std::uint64_t last_room_ = 0;
  std::vector<duration> waits_;
  int incomplete_ = 0;
};

TEST_F(Confirmation, OfALoneJoinTakesOneRoundTrip) {
  start(24);
  join();
  net_.pass(seconds(1));
  ASSERT_EQ(waits_.size(), 1U);
  EXPECT_LE(waits_.front(), milliseconds(20));
}

TEST_F(Confirmation, ServesManyJoinsInOneRound) {
  start(24);
  const std::size_t before = net_.node(1).batch_count;
  join_for(seconds(3));
  // Without rounds, each of the 300 steps would have a batch for each of the 23 peers.
  EXPECT_LT(net_.node(1).batch_count - before, 23U * 40);
  net_.pass(seconds(1));
  EXPECT_EQ(waits_.size(), last_room_);
  EXPECT_EQ(incomplete_, 0);
  EXPECT_LE(std::ranges::max(waits_), milliseconds(160));
}

TEST_F(Confirmation, OfJoinsInSequenceTakesAShortRound) {
  start(24);
  for (std::size_t i = 1; i <= 100; ++i) {
    join();
    ASSERT_TRUE(net_.pass(seconds(1), [&] { return waits_.size() == i; }));
  }
  EXPECT_LE(std::ranges::max(waits_), milliseconds(60));
}

TEST_F(Confirmation, DelaysNoEvent) {
  start(24);
  constexpr std::uint64_t room = 1'000'000;
  net_.node(2).join(room);
  std::string sent;
  for (char next = 'a'; next <= 'z'; ++next) {
    join_for(milliseconds(50));
    sent += next;
    net_.node(1).emit(room, {&next, 1});
    net_.pass(milliseconds(10));
    ASSERT_EQ(net_.node(2).heard, sent);
  }
}

TEST_F(Confirmation, StopsWaitingForAPeerThatIsLateAgainAndAgain) {
  start(5);
  join_beside({5}, 1);
  net_.pass(milliseconds(100));
  waits_.clear();
  incomplete_ = 0;
  join_beside({5}, 10);
  EXPECT_EQ(incomplete_, 0);
  EXPECT_LE(std::ranges::max(waits_), milliseconds(30));
  EXPECT_TRUE(sends(5, last_room_ + 1));
  EXPECT_FALSE(sends(4, last_room_ + 1));

  net_.pass(seconds(12));
  EXPECT_FALSE(sends(5, last_room_ + 1)) << "A peer that is well again filters again.";
  EXPECT_TRUE(sends(5, last_room_));
}

TEST_F(Confirmation, KeepsMostPeersFilteringIfAllAreLate) {
  start(5);
  join_beside({2, 3, 4, 5}, 2);
  int unfiltered = 0;
  for (int i = 2; i <= 5; ++i) unfiltered += sends(i, last_room_ + 1) ? 1 : 0;
  EXPECT_EQ(unfiltered, 1);
}

TEST_F(Confirmation, IsNotAskedAgainAfterCountsAndLeaves) {
  start(3);
  join();
  net_.pass(seconds(1));
  node_core& own = net_.node(1).core;
  own.change_interest(net_.now, {last_room_, {}}, directory::joiner::members, false);
  own.execute(net_.now, own.directory().adjust(net_.now, 7, 1));
  net_.pass(milliseconds(1020));
  net_.paused = {2, 3};
  bool is_confirmed = false;
  own.when_published(net_.now, {[&](const auto& missing) { is_confirmed = missing.empty(); }});
  net_.pass(milliseconds(10));
  EXPECT_TRUE(is_confirmed);
  net_.paused.clear();
  EXPECT_TRUE(net_.pass(milliseconds(1100), [&] { return !sends(2, last_room_); }));
}

TEST_F(Confirmation, OfCountsKeepsThemAtMost300MsOld) {
  start(3);
  node_core& own = net_.node(1).core;
  const auto count_there = [&] { return net_.node(2).core.directory().count_elsewhere(7); };
  // The pauses put the changes at all phases of the heartbeats and of the counts' interval.
  for (std::uint64_t count = 1; count <= 50; ++count) {
    own.execute(net_.now, own.directory().adjust(net_.now, 7, 1));
    ASSERT_TRUE(net_.pass(milliseconds(300), [&] { return count_there() == count; })) << count;
    net_.pass(milliseconds(10 * count));
  }
}

TEST_F(Confirmation, OfTheLastMessagesOfAStopWaitsForNoHeartbeat) {
  start(3);
  for (int i = 1; i <= 3; ++i) {
    net_.node(i).join(1);
    net_.pass(milliseconds(50));
    node_core& leaving = net_.node(i).core;
    EXPECT_TRUE(net_.pass(milliseconds(30), [&] { return leaving.has_flushed(); })) << i;
  }
}

/// Node 1 has a socket in the lobby, and node 3 is frozen.
class FrozenPeer : public Confirmation {  // NOLINT(readability-identifier-naming)
 protected:
  using names = std::vector<std::string>;
  static constexpr std::uint64_t lobby = 1000;

  void SetUp() override {
    start(3);
    (void)wait_of_join(lobby);
    net_.paused = {3};
  }
  /// Lets a socket of node 1 join the room, and returns for how long it waits.
  duration wait_of_join(std::uint64_t room) {
    const directory::room_key key{room, {}};
    const time_point began = net_.now;
    missing_.reset();
    net_.node(1).join(room);
    net_.node(1).core.when_joined(net_.now, {&key, 1},
                                  {[this](const names& missing) { missing_ = missing; }});
    EXPECT_TRUE(net_.pass(seconds(2), [this] { return missing_.has_value(); }));
    EXPECT_TRUE(sends(2, room));
    return net_.now - began;
  }

  std::optional<names> missing_;
};

TEST_F(FrozenPeer, DelaysNoSocketInARoomThatItKnows) {
  join();
  for (int i = 0; i < 9; ++i) {  // The link to the frozen node times out meanwhile.
    EXPECT_EQ(wait_of_join(lobby), duration::zero()) << i;
    EXPECT_EQ(missing_, names{});
    net_.pass(milliseconds(450));
  }
}

TEST_F(FrozenPeer, IsAwaitedOnceAndAgainWhenItHasCaughtUp) {
  for (const std::uint64_t room : {10, 20}) {
    net_.paused = {3};
    EXPECT_EQ(wait_of_join(room), seconds(1));
    EXPECT_EQ(wait_of_join(room), duration::zero());
    EXPECT_LE(wait_of_join(room + 1), milliseconds(30));
    EXPECT_EQ(missing_, names{"3"});
    net_.paused.clear();
    net_.pass(seconds(15));
  }
  EXPECT_TRUE(net_.node(1).gaps.empty()) << "The frozen node has broadcast nothing.";
}

TEST_F(FrozenPeer, IsStillAwaitedByACallerForAllRooms) {
  (void)wait_of_join(10);
  join();
  EXPECT_LE(wait_of_join(11), milliseconds(30));
  net_.pass(milliseconds(500));
  EXPECT_TRUE(waits_.empty());
  net_.paused.clear();
  net_.pass(milliseconds(100));
  EXPECT_EQ(waits_.size(), 1U);
  EXPECT_EQ(incomplete_, 0);
}

TEST_F(FrozenPeer, CausesAGapIfItBroadcastsJustBeforeItReadsASkippedJoin) {
  (void)wait_of_join(10);
  core_network::host& frozen = net_.node(3);
  const auto earlier = std::exchange(frozen.arrived, {});
  (void)wait_of_join(11);
  for (const auto& arrival : earlier) arrival(frozen.core, net_.now);
  frozen.core.settle(net_.now);
  frozen.emit(11, "x");
  net_.paused.clear();
  net_.pass(seconds(1));
  ASSERT_EQ(net_.node(1).heard, "");
  EXPECT_EQ(net_.node(1).gaps, std::vector{gap_cause::unreachable});
}

}  // namespace
}  // namespace gossamer::node
