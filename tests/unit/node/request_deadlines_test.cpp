#include "runtime/node/request_deadlines.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

TEST(RequestDeadlines, DropOnlyAcksThatAreKnownToBeLate) {
  const time_point until(seconds(5));
  cluster::ack_answer ack;
  request_deadlines deadlines;
  deadlines.add(ack.request, until);
  EXPECT_FALSE(deadlines.is_too_late(ack, until));
  EXPECT_TRUE(deadlines.is_too_late(ack, until + seconds(1)));
  for (std::uint64_t i = 1; i <= request_deadlines::requests_max; ++i)
    deadlines.add(cluster::request_id{i}, until);
  EXPECT_FALSE(deadlines.is_too_late(ack, until + seconds(1)));
}

}  // namespace
}  // namespace gossamer::node
