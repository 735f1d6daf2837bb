// Packets with missing attachments: their bytes are limited for all clients of a lane together.
#include "actors/client/unfinished_packets.hpp"
#include "actors/table/counters.hpp"
#include "tests/unit/actors/fake_clients.hpp"

#include <gtest/gtest.h>

#include <array>

namespace gossamer {
namespace {

using test::world;

constexpr std::size_t bytes_max = 10'000;
const std::string head =
    R"(52-["two",{"_placeholder":true,"num":0},{"_placeholder":true,"num":1}])";

class UnfinishedPackets : public testing::Test {
 protected:
  UnfinishedPackets() {
    w.of("/").on("two", [this](socket, bytes, bytes) { ++complete; });
    w.start();
  }
  static detail::socketio_options narrow() {
    detail::socketio_options how;
    how.unfinished_bytes_max = 2 * bytes_max;  // for two lanes
    return how;
  }
  test::fake_client& holds(std::size_t lane, std::size_t size) {
    auto& client = w.open(lane);
    client.joins();
    client.says(head);
    client.says_binary(std::string(size, 'x'));
    return client;
  }
  std::uint64_t held(std::size_t lane) {
    return w.core().counts(lane_index(lane)).unfinished_bytes.get();
  }
  std::uint64_t closed(std::size_t lane) {
    return w.core().counts(lane_index(lane)).unfinished_closed.get();
  }

  world w{2, narrow()};
  std::atomic<int> complete{0};
};

TEST_F(UnfinishedPackets, CountUntilTheyAreCompleteOrTheirClientLeaves) {
  auto& one = holds(0, 1000);
  EXPECT_EQ(held(0), head.size() + 1000);
  auto& two = holds(0, 500);
  EXPECT_EQ(held(0), 2 * head.size() + 1500);
  EXPECT_EQ(held(1), 0U);
  one.says_binary("last");
  EXPECT_EQ(held(0), head.size() + 500);
  EXPECT_EQ(complete, 1);
  two.drops();
  EXPECT_EQ(held(0), 0U);
  auto& wrong = holds(0, 100);
  wrong.says(R"(2["text in between"])");
  w.settle();
  EXPECT_EQ(wrong.closed(), disconnect_reason::forced_close);
  EXPECT_EQ(held(0), 0U);
  EXPECT_EQ(closed(0), 0U);
}

TEST_F(UnfinishedPackets, CloseTheClientWithTheOldestOverTheLimit) {
  auto& oldest = holds(0, 4000);
  auto& other_lane = holds(1, 4000);
  auto& newer = holds(0, 4000);
  EXPECT_EQ(closed(0), 0U);
  auto& last = holds(0, 4000);
  w.settle();
  EXPECT_EQ(oldest.closed(), disconnect_reason::forced_close);
  EXPECT_EQ(closed(0), 1U);
  EXPECT_EQ(held(0), 2 * (head.size() + 4000));
  for (auto* each : {&newer, &last, &other_lane}) {
    EXPECT_EQ(each->closed(), std::nullopt);
    each->says_binary("last");
  }
  EXPECT_EQ(complete, 3);
  EXPECT_EQ(held(0) + held(1), 0U);
}

TEST_F(UnfinishedPackets, CloseAClientThatExceedsTheLimitAlone) {
  auto& client = holds(0, bytes_max);
  w.settle();
  EXPECT_EQ(client.closed(), disconnect_reason::forced_close);
  EXPECT_EQ(held(0), 0U);
  EXPECT_EQ(closed(0), 1U);
  auto& whole = w.open(0);  // a packet that completes at once has another limit
  whole.joins();
  whole.says(head);
  whole.says_binary("a");
  whole.says_binary(std::string(2 * bytes_max, 'x'));
  EXPECT_EQ(complete, 1);
  EXPECT_EQ(whole.closed(), std::nullopt);
}

TEST(UnfinishedPacketsOfAccounts, SpareAnOlderOneOfAnAccountThatHoldsLess) {
  std::array<std::uint64_t, 3> places{};
  const auto client = [&places](std::size_t i) {
    return reinterpret_cast<detail::client_core*>(&places.at(i));
  };
  detail::unfinished_packets all;
  all.set(client(0), user_account("one"), 50);
  all.set(client(1), user_account("many"), 30);
  all.set(client(2), user_account("many"), 30);
  EXPECT_EQ(all.over(100), std::vector{client(1)});
}

}  // namespace
}  // namespace gossamer
