// Nodes that do not filter by room: each member gets each broadcast at once.
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

class UnfilteredRouting : public ::testing::Test,  // NOLINT(readability-identifier-naming)
                          public core_network {
 protected:
  static constexpr std::uint64_t known_room = 1;

  UnfilteredRouting() {
    adjust = [](core_settings& settings) { settings.routing = room_routing::unfiltered; };
    start(1, {});
    for (const int number : {2, 3}) start(number, {1});
    node(2).join(known_room);
    pass(seconds(12));
  }
  /// Emits now, and returns how many batches the sender writes without a wait.
  std::size_t writes_of_emit(std::uint64_t room, std::string_view text) {
    const std::size_t earlier_count = node(1).batch_count;
    node(1).emit(room, text);
    node(1).core.settle(now);
    return node(1).batch_count - earlier_count;
  }
};

TEST_F(UnfilteredRouting, ReachesAJoinThatTheSenderHasNotHeardOf) {
  std::string sent;
  for (std::uint64_t room = 2; room <= 300; ++room) {
    node(3).join(room);
    sent += static_cast<char>('a' + room % 26);
    node(1).emit(room, sent.substr(sent.size() - 1));
    pass(milliseconds(10));
    ASSERT_EQ(node(3).heard, sent);
  }
  EXPECT_TRUE(node(3).gaps.empty());
}

// A later join, leave or disconnect would overtake a broadcast that waits.
TEST_F(UnfilteredRouting, WritesAtOnceAlsoToMembersWithoutKnownReceivers) {
  for (const std::uint64_t room : {known_room, known_room + 1})
    EXPECT_EQ(writes_of_emit(room, "a"), 2U) << room;
}

TEST_F(UnfilteredRouting, MakesNoJoinWaitHoweverOftenAPeerBroadcasts) {
  for (std::uint64_t room = 2; room <= 500; ++room) {
    node(1).emit(1'000'000, "");
    const directory::room_key key{room, {}};
    node(3).join(room);
    node(3).core.publish_interest(now);
    node(3).core.when_joined(now, {&key, 1}, {[](const auto&) {}});
    pass(milliseconds(20));
  }
  EXPECT_EQ(node(3).core.waits().count, 0U);
}

TEST_F(UnfilteredRouting, StillConfirmsJoinsForAPeerThatFilters) {
  adjust = [](core_settings&) {};
  start(4, {1}).filter();
  pass(seconds(2));
  node(4).filter();
  pass(seconds(1));
  const directory::room_key key{2, {}};
  bool has_joined = false;
  node(3).join(2);
  node(3).core.publish_interest(now);
  node(3).core.when_joined(now, {&key, 1}, {[&](const auto&) { has_joined = true; }});
  EXPECT_FALSE(has_joined);
  ASSERT_TRUE(pass(seconds(2), [&] { return has_joined; }));
  node(4).emit(2, "a");
  pass(milliseconds(20));
  EXPECT_EQ(node(3).heard, "a");
  EXPECT_EQ(node(1).heard, "");
}

}  // namespace
}  // namespace gossamer::node
