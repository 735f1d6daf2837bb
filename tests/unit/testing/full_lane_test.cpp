// What a broadcast returns when the queue of a lane is full.
#include <gtest/gtest.h>

#include <gossamer/testing.hpp>
#include <string>
#include <system_error>

namespace gossamer::testing {
namespace {

options with_small_queues() {
  options how;
  how.lanes = 2;
  how.lane_inbox_bytes_max = 64U << 10U;
  return how;
}

class full_lane_test : public ::testing::Test {
 public:
  /// The world does not run meanwhile, so the lane of this client takes nothing out of its queue.
  void fill_the_lane_of(const client& who, const std::string& nsp = "/") {
    for (int i = 0; i < 1000; ++i) {
      if (io.of(nsp).to(who.id()).emit("filler", text)) return;
    }
    FAIL() << "the queue has no limit";
  }

  const std::string text = std::string(1000, 'x');
  server io{with_small_queues()};
  client ada = io.connect({.lane = 0});
  client bob = io.connect({.lane = 1});
};
using FullLane = full_lane_test;

TEST_F(FullLane, RefusesABroadcastThatNobodyGets) {
  fill_the_lane_of(ada);
  fill_the_lane_of(bob);

  const error_code failed = io.emit("said", text);

  EXPECT_EQ(failed, errc::lane_full);
  EXPECT_FALSE(was_partly_sent(failed));
}

TEST_F(FullLane, HasSpaceAgainOnceItHasRun) {
  fill_the_lane_of(bob);
  EXPECT_EQ(io.wait_for_space(std::chrono::hours(1)), errc::lane_full);
  io.run();
  EXPECT_FALSE(io.wait_for_space({}));
}

TEST_F(FullLane, SaysThatOtherLanesGotTheBroadcast) {
  fill_the_lane_of(ada);

  const error_code failed = io.emit("said", text);

  EXPECT_EQ(failed, errc::lane_full);
  EXPECT_EQ(std::error_code(failed), std::error_code(make_error_code(errc::lane_full)));
  EXPECT_TRUE(was_partly_sent(failed));
  EXPECT_TRUE(was_partly_sent(result<int>(failed).error()));
  io.run();
  EXPECT_EQ(bob.expect("said").get<std::string>(), text);
}

TEST_F(FullLane, SaysThatAnotherChildNamespaceGotTheBroadcast) {
  const nsp parent = io.of_pattern("/team-.*");
  const client red = io.connect({.nsp = "/team-red", .lane = 0});
  client blue = io.connect({.nsp = "/team-blue", .lane = 1});
  fill_the_lane_of(red, "/team-red");

  EXPECT_TRUE(was_partly_sent(parent.emit("said", text)));
  io.run();
  EXPECT_EQ(blue.waiting(), 1U);
}

TEST(FullLaneOfANode, SaysThatOtherNodesGotTheBroadcast) {
  world all;
  options how = with_small_queues();
  how.cluster.listen = "memory";
  server a(all, how);
  server b(all, how);
  const client ada = a.connect();
  client bob = b.connect();
  const std::string text(1000, 'x');
  error_code failed;
  for (int i = 0; i < 1000 && !failed; ++i) failed = a.local().emit("filler", text);
  EXPECT_EQ(failed, errc::lane_full);
  EXPECT_FALSE(was_partly_sent(failed));

  EXPECT_TRUE(was_partly_sent(a.emit("said", text)));
  all.run();
  EXPECT_EQ(bob.waiting(), 1U);
}

}  // namespace
}  // namespace gossamer::testing
