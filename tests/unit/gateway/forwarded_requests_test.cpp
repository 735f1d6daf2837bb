#include "gateway/forwarding/forwarded_requests.hpp"

#include <gtest/gtest.h>

namespace gossamer::detail {
namespace {

using namespace gossamer::forwarding;

const node_id a{1, 1};
const node_id b{1, 2};
constexpr forward_limits at_most{100, 1000};

forwarded_requests::sent_request asked_of(const node_id& at, std::size_t body_bytes = 0) {
  return {.engine = "/socket.io/", .body_bytes = body_bytes, .is_posted = true, .owner = at};
}

TEST(ForwardedRequests, StreamsNameTheExchangeAndItsLane) {
  const transport::request_key key{123'456'789, lane_index{63}};
  EXPECT_EQ(forwarded_requests::key_of(forwarded_requests::stream_of(key)), key);
}

TEST(ForwardedRequests, TakeOneAnswerFromTheNodeThatWasAsked) {
  forwarded_requests all(at_most);
  ASSERT_TRUE(all.add_sent(1, asked_of(a)));
  EXPECT_FALSE(all.take_answered(1, b));
  EXPECT_FALSE(all.take_answered(2, a));
  EXPECT_TRUE(all.take_answered(1, a));
  EXPECT_FALSE(all.take_answered(1, a));
  EXPECT_FALSE(all.abort(1));
}

TEST(ForwardedRequests, HaveLimits) {
  forwarded_requests all(at_most);
  constexpr auto half = at_most.body_bytes / 2;
  ASSERT_TRUE(all.add_sent(1, asked_of(a, half)));
  ASSERT_TRUE(all.add_sent(1, asked_of(a, half)));  // another part of it
  EXPECT_FALSE(all.add_sent(2, asked_of(a, 1)));
  EXPECT_TRUE(all.add_sent(2, asked_of(a)));
  EXPECT_TRUE(all.take_answered(1, a));
  EXPECT_TRUE(all.add_sent(2, asked_of(a, half)));
  for (std::uint64_t i = 3; i < 2 + at_most.requests; ++i) {
    ASSERT_TRUE(all.add_sent(i, asked_of(b)));
  }
  EXPECT_FALSE(all.add_sent(1, asked_of(b)));
  EXPECT_TRUE(all.add_sent(1, {.engine = "/socket.io/"}));  // a poll
  EXPECT_TRUE(all.abort(1));
  EXPECT_FALSE(all.add_sent(1, asked_of(b)));  // the poll's end has made no room
}

TEST(ForwardedRequests, KeepRoomForAccountsThatHoldLittle) {
  forwarded_requests all(at_most);
  std::uint64_t count = 0;
  while (all.add_sent(count, asked_of(a, 10))) ++count;
  EXPECT_EQ(count, 100U);
  while (all.add_sent(
      count, {.engine = "", .body_bytes = 10, .is_posted = true, .account = account_id{count}}))
    ++count;
  EXPECT_EQ(count, 112U);
}

TEST(ForwardedRequests, KnowARequestByItsNodeAndStream) {
  forwarded_requests all(at_most);
  const auto number = all.serve({a, 7, "/socket.io/", {}});
  EXPECT_EQ(all.serve({a, 7, "/socket.io/", {}}), number);  // its body
  EXPECT_NE(all.serve({b, 7, "/socket.io/", {}}), number);
  const auto finished = all.finish(number);
  ASSERT_TRUE(finished);
  EXPECT_EQ(finished->sender, a);
  EXPECT_EQ(finished->stream, 7U);
  EXPECT_FALSE(all.finish(number));
}

TEST(ForwardedRequests, ExpectPartsOnlyWhileTheyLast) {
  forwarded_requests all(at_most);
  ASSERT_TRUE(all.add_sent(1, asked_of(a)));
  EXPECT_TRUE(all.expects(a, 1, false));
  EXPECT_FALSE(all.expects(b, 1, false));
  EXPECT_FALSE(all.expects(a, 1, true));
  EXPECT_TRUE(all.abort(1));
  EXPECT_FALSE(all.expects(a, 1, false));
  const auto number = all.serve({a, 7, "/socket.io/", {}});
  EXPECT_TRUE(all.expects(a, 7, true));
  EXPECT_TRUE(all.finish(number));
  EXPECT_FALSE(all.expects(a, 7, true));
}

TEST(ForwardedRequests, EndWithTheirNode) {
  forwarded_requests all(at_most);
  ASSERT_TRUE(all.add_sent(1, asked_of(a)));
  ASSERT_TRUE(all.add_sent(2, asked_of(b)));
  const auto from_a = all.serve({a, 1, "/socket.io/", {}});
  const auto from_b = all.serve({b, 1, "/socket.io/", {}});
  const auto lost = all.lose(a);
  ASSERT_EQ(lost.sent.size(), 1U);
  EXPECT_EQ(lost.sent[0].first, 1U);
  ASSERT_EQ(lost.served.size(), 1U);
  EXPECT_EQ(lost.served[0].first, from_a);
  EXPECT_TRUE(all.take_answered(2, b));
  EXPECT_TRUE(all.finish(from_b));
}

}  // namespace
}  // namespace gossamer::detail
