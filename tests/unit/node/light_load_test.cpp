// What joins, counts and idle links cost while few events are sent, and which promises still hold.
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace gossamer::node {
namespace {

class LightLoad : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  static constexpr std::uint64_t empty_room = 1'000'000;

  void start(int count) {
    for (int i = 1; i <= count; ++i)
      (void)net_.start(i, i == 1 ? std::vector<int>{} : std::vector{1});
    count_ = count;
    net_.pass(seconds(12));
    ASSERT_EQ(core(1).others().size(), static_cast<std::size_t>(count - 1));
  }
  node_core& core(int number) { return net_.node(number).core; }
  bool filters(int sender, int receiver) {
    return core(sender).directory().filters_for(core(receiver).self().id);
  }
  /// Lets a socket join the room, and returns for how long it waits.
  duration wait_of_join(int number, std::uint64_t room) {
    const directory::room_key key{room, {}};
    const time_point began = net_.now;
    const auto is_done = std::make_shared<bool>(false);
    net_.node(number).join(room);
    core(number).publish_interest(net_.now);
    core(number).when_joined(net_.now, {&key, 1}, {[is_done](const auto&) { *is_done = true; }});
    EXPECT_TRUE(net_.pass(seconds(2), [&] { return *is_done; }));
    return net_.now - began;
  }
  std::size_t batches_during(const std::function<void()>& work) {
    for (int i = 1; i <= count_; ++i) net_.node(i).batch_count = 0;
    work();
    std::size_t count = 0;
    for (int i = 1; i <= count_; ++i) count += net_.node(i).batch_count;
    return count;
  }
  void add_socket(int number, directory::count_readers readers) {
    core(number).execute(net_.now, core(number).directory().adjust(net_.now, 7, 1, {}, readers));
  }
  bool has_count(int number, std::uint64_t count, duration time) {
    return net_.pass(time, [&] { return core(number).directory().count_elsewhere(7) == count; });
  }

  core_network net_;
  int count_ = 0;
};

TEST_F(LightLoad, AnIdleNodeWritesToEachPeerOnceInThreeSeconds) {
  start(12);
  EXPECT_EQ(batches_during([&] { net_.pass(seconds(30)); }), 12U * 11 * 10);
}

TEST_F(LightLoad, ConnectsNeitherWaitNorWriteWhileNoPeerBroadcasts) {
  net_.adjust = [](core_settings& settings) { settings.rooms.needs_prompt_counts = false; };
  start(12);
  const std::size_t count = batches_during([&] {
    for (std::uint64_t room = 1; room <= 300; ++room) {
      EXPECT_EQ(wait_of_join(1, room), duration::zero());
      add_socket(1, directory::count_readers::prompt);
      net_.pass(milliseconds(100));
    }
  });
  EXPECT_EQ(count, 12U * 11 * 10);
  EXPECT_EQ(core(1).waits().count, 0U);
  EXPECT_TRUE(has_count(2, 300, milliseconds(4100)));
}

// The paced messages stand for the changes of presence that such joins cause.
TEST_F(LightLoad, AStormOfJoinsLengthensTheRoundsAlthoughNoJoinWaits) {
  start(12);
  std::uint64_t room = 0;
  const auto batches_with = [&](int joins_per_step) {
    net_.node(1).batch_count = 0;
    for (int step = 0; step < 300; ++step) {
      for (int i = 0; i < joins_per_step; ++i) EXPECT_EQ(wait_of_join(1, ++room), duration::zero());
      EXPECT_FALSE(core(1).send(net_.now, core(1).others(), cluster::barrier{"/", 1},
                                cluster::priority::paced));
      net_.pass(milliseconds(10));
    }
    return net_.node(1).batch_count;
  };
  const std::size_t calm_count = batches_with(0);
  EXPECT_LT(batches_with(3), calm_count / 2);
}

TEST_F(LightLoad, CountsArePromptForThoseWhoNeedThem) {
  net_.adjust = [](core_settings& settings) {
    settings.rooms.needs_prompt_counts = settings.membership.name == "2";
  };
  start(3);
  for (std::uint64_t count = 2; count <= 40; count += 2) {
    add_socket(1, directory::count_readers::prompt);
    ASSERT_TRUE(has_count(2, count - 1, milliseconds(300))) << count;
    add_socket(1, directory::count_readers::all);
    ASSERT_TRUE(has_count(3, count, milliseconds(300))) << count;
    net_.pass(milliseconds(10 * count));
  }
}

TEST_F(LightLoad, AJoinedSocketGetsEachEventWhileTheChoiceChanges) {
  start(3);
  seeded_random random(5);
  std::string sent;
  for (std::uint64_t room = 1; room <= 2000; ++room) {
    const bool is_busy = room / 20 % 2 == 0;
    for (auto count = is_busy ? random.below(3) : 0; count > 0; --count)
      net_.node(2).emit(empty_room, "");
    net_.pass(milliseconds(10 * random.below(3)));
    (void)wait_of_join(1, room);
    if (!is_busy && random.below(8) != 0) continue;
    net_.pass(milliseconds(10 * random.below(3)));
    sent += static_cast<char>('a' + room % 26);
    net_.node(2).emit(room, sent.substr(sent.size() - 1));
  }
  net_.pass(seconds(1));
  EXPECT_EQ(net_.node(1).heard, sent);
  EXPECT_TRUE(net_.node(1).gaps.empty());
  EXPECT_GT(core(2).directory().counted().filter_changes, 50U);
}

TEST_F(LightLoad, ANodeFiltersWhileItBroadcastsOften) {
  start(3);
  net_.node(1).emit(empty_room, "a");
  net_.pass(seconds(3));
  EXPECT_FALSE(filters(1, 2)) << "A lone broadcast does not change the choice.";
  for (int i = 0; i < 100; ++i) {
    net_.node(1).emit(empty_room, "b");
    net_.pass(milliseconds(400));
  }
  EXPECT_EQ(net_.node(2).heard, "abb");
  EXPECT_FALSE(filters(2, 1));
  EXPECT_GT(wait_of_join(2, 1), duration::zero());
  EXPECT_EQ(core(2).waits().count, 1U);
  EXPECT_TRUE(net_.pass(seconds(7), [&] { return !filters(1, 2) && !filters(1, 3); }));
}

TEST_F(LightLoad, TheChoiceIsMadeForEachPeer) {
  start(4);
  (void)wait_of_join(4, 1000);
  net_.pass(seconds(5));
  std::array<int, 5> filtered_counts{};
  for (std::uint64_t step = 1; step <= 600; ++step) {
    if (step % 8 == 0) net_.node(1).emit(1000, "");
    net_.node(2).join(step);
    core(2).publish_interest(net_.now);
    net_.pass(milliseconds(100));
    for (int peer = 2; peer <= 4; ++peer) filtered_counts.at(peer) += filters(1, peer) ? 1 : 0;
  }
  EXPECT_LT(filtered_counts[2], 200) << "Its joins cost more than the broadcasts.";
  EXPECT_GT(filtered_counts[3], 550);
  EXPECT_EQ(filtered_counts[4], 0) << "It wants all broadcasts anyway.";
}

TEST_F(LightLoad, ALargeEventOrARequestMakesANodeFilterForLonger) {
  start(3);
  net_.node(1).emit(empty_room, std::string(1U << 20U, 'x'));
  net_.node(2).filter();
  for (std::uint64_t room = 1; room <= 50; ++room) {
    net_.pass(seconds(1));
    EXPECT_GT(wait_of_join(3, room), duration::zero());
    ASSERT_TRUE(filters(1, 3) && filters(2, 3)) << room;
  }
  EXPECT_TRUE(net_.pass(seconds(20), [&] { return !filters(1, 3) && !filters(2, 3); }));
}

// The cuts and pauses of the following tests begin at each phase of the heartbeats.
TEST_F(LightLoad, AnIdleLinkThatFailsIsMissingWithinEightSeconds) {
  start(2);
  net_.cuts_only_links = true;
  for (int phase = 0; phase < 10; ++phase) {
    net_.pass(seconds(45) + milliseconds(310 * phase));
    net_.cut_off = {2};
    const auto is_missing = [&] {
      return !core(1).unlinked().empty() && !core(2).unlinked().empty();
    };
    EXPECT_FALSE(net_.pass(milliseconds(4900), is_missing)) << phase;
    EXPECT_TRUE(net_.pass(milliseconds(3200), is_missing)) << phase;
    net_.cut_off.clear();
  }
}

TEST_F(LightLoad, APartitionLosesNoEventForARoomThatIsJoinedDuringIt) {
  start(3);
  std::string sent;
  for (std::uint64_t phase = 1; phase <= 10; ++phase) {
    net_.pass(seconds(45) + milliseconds(310 * phase));
    net_.cut_off = {1};
    (void)wait_of_join(1, phase);
    net_.pass(milliseconds(200 * phase));
    for (const char* const text : {"a", "b", "c"}) {
      net_.node(2).emit(phase, text);
      sent += text;
      net_.pass(milliseconds(700));
    }
    net_.cut_off.clear();
  }
  net_.pass(seconds(10));
  EXPECT_EQ(net_.node(1).heard, sent);
  EXPECT_TRUE(net_.node(1).gaps.empty());
}

TEST_F(LightLoad, AJoinFromBeforeThePeerStoppedFilteringStillNeedsItsConfirmation) {
  start(2);
  const auto unconfirmed_rooms = [&] {
    std::set<std::uint64_t> rooms;
    const auto joins = core(1).directory().unconfirmed_joins(core(2).self().id, net_.now);
    for (const auto& [room, time] : joins.value()) rooms.insert(room);
    return rooms;
  };
  core_network::host& sender = net_.node(2);
  for (int i = 0; i < 3; ++i) sender.emit(empty_room, "");
  net_.pass(seconds(6), [&] { return !filters(2, 1); });
  net_.pass(seconds(1), [&] { return !filters(2, 1); });
  net_.paused = {2};
  net_.node(1).join(1);
  core(1).flush_interest(net_.now);
  net_.pass(milliseconds(10));
  EXPECT_EQ(wait_of_join(1, 2), duration::zero());
  EXPECT_EQ(unconfirmed_rooms(), std::set<std::uint64_t>{1});
}

TEST_F(LightLoad, AQuorumKeepsAllLinksWatched) {
  net_.adjust = [](core_settings& settings) { settings.members_min = 2; };
  start(3);
  EXPECT_EQ(wait_of_join(1, 1), duration::zero());
  for (int i = 0; i < 100; ++i) {
    net_.pass(milliseconds(100));
    ASSERT_TRUE(core(1).exchange().silent_since(net_.now - milliseconds(1100)).empty());
  }
}

TEST_F(LightLoad, AnIdleLinkIsNeverStalled) {
  start(2);
  for (std::uint64_t room = 1; room <= 100; ++room) {
    (void)wait_of_join(1, room);
    net_.pass(milliseconds(130));
    ASSERT_FALSE(core(1).exchange().outgoing(core(2).self().id)->is_stalled(net_.now)) << room;
  }
}

}  // namespace
}  // namespace gossamer::node
