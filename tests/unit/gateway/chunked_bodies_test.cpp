#include "gateway/forwarding/chunked_bodies.hpp"

#include <gtest/gtest.h>

namespace gossamer::detail {
namespace {

using namespace gossamer::forwarding;

using cluster::forward_answer;
using cluster::forward_credit;
using cluster::forward_data;
using cluster::forward_request;
using cluster::message;

const node_id near_node{1, 1};
const node_id far_node{1, 2};
constexpr std::size_t part = chunked_bodies::part_max;

std::string text_of(std::size_t size) {
  std::string text(size, ' ');
  for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>('a' + i % 23);
  return text;
}

message post_with(const std::string& body) {
  return forward_request{7, "/socket.io/", {}, {}, bytes(body)};
}

/// Passes messages from `sender` (near_node) to `receiver` until the last one. Returns the body,
/// and how many parts were on their way at most.
struct passed {
  std::optional<std::string> body;
  std::size_t together = 0;
};
passed pass(chunked_bodies& sender, chunked_bodies& receiver, std::vector<message> now) {
  passed result;
  while (!now.empty()) {
    result.together = std::max(result.together, now.size());
    std::vector<message> next;
    for (const message& m : now) {
      if (const auto* data = std::get_if<forward_data>(&m)) {
        const auto more = sender.on_credit(far_node, receiver.on_part(near_node, *data));
        next.insert(next.end(), more.begin(), more.end());
      } else if (const auto* asked = std::get_if<forward_request>(&m)) {
        result.body = receiver.complete(near_node, *asked);
      } else {
        result.body = receiver.complete(near_node, std::get<forward_answer>(m));
      }
    }
    now = std::move(next);
  }
  return result;
}

TEST(ChunkedBodies, ArriveWholeAndNeverHoldTheLinkForLong) {
  for (const std::size_t size : {std::size_t{1}, part, part + 1, 4 * part, 20 * part + 5}) {
    chunked_bodies sender;
    chunked_bodies receiver;
    const std::string body = text_of(size);
    const auto asked = pass(sender, receiver, sender.send(far_node, post_with(body)));
    EXPECT_EQ(asked.body, body) << size;
    EXPECT_LE(asked.together, transport::stream_window_bytes / part + 1) << size;
    const auto answered =
        pass(sender, receiver,
             sender.send(far_node, forward_answer{7, "/socket.io/", 200, true, {}, bytes(body)}));
    EXPECT_EQ(answered.body, body) << size;
  }
}

TEST(ChunkedBodies, OfSeveralStreamsAndNodesStayApart) {
  chunked_bodies receiver;
  (void)receiver.on_part(near_node, {1, "/", true, bytes("x")});
  (void)receiver.on_part(near_node, {2, "/", true, bytes("y")});
  (void)receiver.on_part(near_node, {1, "/", false, bytes("z")});
  (void)receiver.on_part(far_node, {1, "/", true, bytes("w")});
  EXPECT_EQ(receiver.complete(near_node, forward_request{1, "/", {}, {}, bytes("!")}), "x!");
  EXPECT_EQ(receiver.complete(near_node, forward_answer{1, "/", 200, true, {}, bytes("!")}), "z!");
  EXPECT_EQ(receiver.complete(far_node, forward_request{1, "/", {}, {}, bytes("!")}), "w!");
  (void)receiver.forget_served(near_node, 2);
  EXPECT_EQ(receiver.complete(near_node, forward_request{2, "/", {}, {}, bytes("!")}), "!");
}

TEST(ChunkedBodies, WaitForCreditThatIsTrue) {
  chunked_bodies sender;
  const auto first = sender.send(far_node, post_with(text_of(20 * part)));
  ASSERT_EQ(first.size(), transport::stream_window_bytes / part);
  EXPECT_TRUE(
      sender.on_credit(near_node, {7, "/socket.io/", false, 1U << 30U}).empty());  // not its peer
  // Nobody can have read what was not sent.
  EXPECT_EQ(sender.on_credit(far_node, {7, "/socket.io/", false, ~std::uint64_t{0}}).size(),
            transport::stream_window_bytes / part);
  sender.lose(far_node);
  EXPECT_TRUE(sender.on_credit(far_node, {7, "/socket.io/", false, 8 * part}).empty());
}

/// A client may send several POSTs without waiting for their answers.
TEST(ChunkedBodies, ArriveBeforeLaterRequestsOfTheirSession) {
  const auto session = *session_id::parse("aaaaaaaaaaaaaaaaaaaa");
  const auto other = *session_id::parse("bbbbbbbbbbbbbbbbbbbb");
  const auto request = [](std::uint64_t stream, const session_id& of, std::size_t size) {
    return forward_request{stream, "/socket.io/", of, {}, bytes(text_of(size))};
  };
  const auto streams = [](const std::vector<message>& sent) {
    std::vector<std::uint64_t> ended;
    for (const auto& m : sent) {
      if (const auto* last = std::get_if<forward_request>(&m)) ended.push_back(last->stream);
    }
    return ended;
  };
  chunked_bodies sender;
  const auto credit = [&](std::uint64_t stream) {
    std::vector<message> all;
    for (std::uint64_t total = part; total <= 10 * part; total += part) {
      for (auto& m : sender.on_credit(far_node, {stream, "/socket.io/", false, total})) {
        all.push_back(std::move(m));
      }
    }
    return streams(all);
  };
  EXPECT_TRUE(streams(sender.send(far_node, request(1, session, 10 * part))).empty());
  auto next = request(2, session, 1);
  auto large = request(3, session, 10 * part);
  auto last = request(4, session, 1);
  auto elsewhere = request(5, other, 1);
  EXPECT_TRUE(sender.queue_behind_body(far_node, next) &&
              sender.queue_behind_body(far_node, large) &&
              sender.queue_behind_body(far_node, last));
  EXPECT_FALSE(sender.queue_behind_body(far_node, elsewhere) ||
               sender.queue_behind_body(near_node, elsewhere));
  EXPECT_EQ(credit(1), (std::vector<std::uint64_t>{1, 2}));
  EXPECT_EQ(streams(sender.forget_sent(far_node, 3)), (std::vector<std::uint64_t>{4}));
}

/// Each node numbers its own requests, so two requests between the same nodes may have one number.
TEST(ChunkedBodies, EndWithTheirOwnRequestOnly) {
  chunked_bodies both;
  (void)both.on_part(far_node, {7, "/", true, bytes("of their request")});
  EXPECT_FALSE(both.send(far_node, post_with(text_of(20 * part))).empty());
  EXPECT_TRUE(both.forget_sent(far_node, 7).empty());
  EXPECT_EQ(both.complete(far_node, forward_request{7, "/", {}, {}, bytes("!")}),
            "of their request!");
  EXPECT_FALSE(both.send(far_node, post_with(text_of(20 * part))).empty());
  EXPECT_TRUE(both.forget_served(far_node, 7).empty());
  EXPECT_FALSE(both.on_credit(far_node, {7, "/socket.io/", false, part}).empty());
}

TEST(ChunkedBodies, TakeTurnsSoThatTheReceiverHoldsThemAll) {
  chunked_bodies sender;
  chunked_bodies receiver;
  const bytes body(text_of(16 * part));
  std::deque<message> link;
  const auto send = [&](const std::vector<message>& more) {
    link.insert(link.end(), more.begin(), more.end());
  };
  for (std::uint64_t stream = 1; stream <= 100; ++stream) {
    send(sender.send(far_node, cluster::forward_answer{stream, "/", 200, false, {}, body}));
  }
  send(sender.forget_served(far_node, 1));   // one that has begun
  send(sender.forget_served(far_node, 50));  // one that waits
  int whole = 0;
  for (; !link.empty(); link.pop_front()) {
    if (const auto* data = std::get_if<cluster::forward_data>(&link.front())) {
      send(sender.on_credit(far_node, receiver.on_part(near_node, *data)));
    } else if (receiver.complete(near_node, std::get<cluster::forward_answer>(link.front())) ==
               body.view()) {
      ++whole;
    }
  }
  EXPECT_EQ(whole, 98);
}

TEST(ChunkedBodies, ThatFloodTheReceiverAreDropped) {
  chunked_bodies receiver;
  const bytes much(text_of(chunked_bodies::held_max / 4));
  for (int i = 0; i < 6; ++i) (void)receiver.on_part(near_node, {1, "/", true, much});
  (void)receiver.on_part(near_node, {2, "/", true, bytes("x")});
  EXPECT_FALSE(receiver.complete(near_node, forward_request{1, "/", {}, {}, {}}));
  EXPECT_EQ(receiver.complete(near_node, forward_request{2, "/", {}, {}, {}}), "x");
  (void)receiver.on_part(near_node, {3, "/", true, much});
  EXPECT_TRUE(receiver.complete(near_node, forward_request{3, "/", {}, {}, {}}));
}

}  // namespace
}  // namespace gossamer::detail
