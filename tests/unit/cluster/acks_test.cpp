#include "tests/unit/cluster/fixture.hpp"

#include <map>
#include <set>

namespace gossamer::cluster {
namespace {

constexpr request_id request{5};

class AckGatherer : public ::testing::Test {
 protected:
  void start(std::uint64_t count) {
    std::vector<member> all;
    for (std::uint64_t i = 1; i <= count; ++i) all.push_back(node_named(i));
    ASSERT_FALSE(acks_.start(request, all, 5s, t0));
  }
  void expect(std::uint64_t node, std::uint32_t count) {
    acks_.expect({request, count}, {node, node});
  }
  void answer(std::uint64_t node, int socket, std::string_view json = "[1]") {
    acks_.answer({request, socket_named(socket), bytes(json), {}}, {node, node});
  }
  void left(std::uint64_t node, int socket) {
    acks_.left({request, socket_named(socket)}, {node, node});
  }
  bool over() {
    for (auto& one : acks_.take_finished()) outcome_ = std::move(one);
    return acks_.size() == 0;
  }
  ack_gatherer acks_;
  ack_outcome outcome_;
};

TEST_F(AckGatherer, EndsWhenEverySocketHasAnsweredOrLeft) {
  start(2);
  expect(1, 2);
  answer(1, 11);
  left(1, 12);
  EXPECT_FALSE(over());
  answer(2, 21);  // before its node has reported its number
  EXPECT_FALSE(over());
  expect(2, 1);
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
  EXPECT_EQ(outcome_.answers.size(), 2U);
  EXPECT_EQ(outcome_.left_count, 1U);
  EXPECT_EQ(acks_.kept_bytes(), 0U);
}

TEST_F(AckGatherer, DoesNotWaitForANodeWithoutSuchSockets) {
  start(1);
  expect(1, 0);
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
}

TEST_F(AckGatherer, CountsAnAnswerOnce) {
  start(1);
  expect(1, 2);
  answer(1, 11);
  answer(1, 11);
  left(1, 11);
  EXPECT_FALSE(over());
  EXPECT_EQ(acks_.counters().duplicates, 2U);
  answer(1, 12);
  EXPECT_TRUE(over());
  EXPECT_EQ(outcome_.answers.size(), 2U);
  answer(1, 13);
  EXPECT_EQ(acks_.counters().late, 1U);
}

TEST_F(AckGatherer, DoesNotWaitForSocketsOfADeadNode) {
  start(2);
  expect(1, 3);
  expect(2, 1);
  answer(1, 11);
  answer(2, 21);
  EXPECT_FALSE(over());
  acks_.member_gone({1, 1});
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
  EXPECT_EQ(outcome_.gone, std::vector{node_named(1)});
  EXPECT_EQ(outcome_.answers.size(), 2U);
}

TEST_F(AckGatherer, ReportsMissingAcksByNodeAfterTheTimeout) {
  start(3);
  expect(1, 3);
  answer(1, 11);
  expect(2, 0);
  acks_.expire(t0 + 5s);
  EXPECT_TRUE(over());
  EXPECT_FALSE(outcome_.complete);
  EXPECT_TRUE(outcome_.timed_out);
  EXPECT_EQ(outcome_.missing, (std::vector<ack_outcome::pending_node>{
                                  {node_named(1), 2U}, {node_named(3), std::nullopt}}));
}

/// Node 1 has known receivers, and node 2 has none.
class UnlikelyNode : public AckGatherer {  // NOLINT(readability-identifier-naming)
 protected:
  UnlikelyNode() {
    const std::array likely{node_named(1)};
    const std::array unlikely{node_named(2)};
    EXPECT_FALSE(acks_.start(request, likely, 5s, t0, {}, unlikely));
    expect(1, 1);
  }
};

TEST_F(UnlikelyNode, CountsWithTheAnswerOfItsFreshMember) {
  answer(1, 11);
  EXPECT_FALSE(over());
  expect(2, 1);
  acks_.expire(t0 + ack_gatherer::unlikely_wait);
  EXPECT_FALSE(over());
  answer(2, 21);
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
  EXPECT_EQ(outcome_.answers.size(), 2U);
}

TEST_F(UnlikelyNode, FailsTheRequestOnceItOwesAnAnswer) {
  answer(1, 11);
  expect(2, 1);
  acks_.expire(t0 + 5s);
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.timed_out);
}

TEST_F(UnlikelyNode, FailsNothingByItsSilence) {
  answer(1, 11);
  acks_.expire(t0 + ack_gatherer::unlikely_wait);
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
  EXPECT_TRUE(outcome_.missing.empty());
}

TEST_F(UnlikelyNode, DoesNotShortenTheWaitForOtherNodes) {
  acks_.expire(t0 + 4s);
  EXPECT_FALSE(over());
  acks_.expire(t0 + 5s);
  EXPECT_TRUE(over());
  EXPECT_EQ(outcome_.missing, (std::vector<ack_outcome::pending_node>{{node_named(1), 1U}}));
}

TEST_F(UnlikelyNode, FailsNothingByItsEnd) {
  answer(1, 11);
  acks_.member_gone({2, 2});
  EXPECT_TRUE(over());
  EXPECT_TRUE(outcome_.complete);
  EXPECT_FALSE(outcome_.has_lost_node);
  EXPECT_TRUE(outcome_.gone.empty());
}

TEST_F(AckGatherer, IgnoresNodesThatWereNotAsked) {
  start(1);
  answer(9, 91);
  expect(9, 0);
  EXPECT_EQ(acks_.counters().strangers, 2U);
  EXPECT_FALSE(over());
}

TEST_F(AckGatherer, StaysWithinItsMemoryLimit) {
  acks_ = ack_gatherer({.bytes_max = 200});
  start(1);
  expect(1, 2);
  answer(1, 11, std::string(100, 'x'));
  answer(1, 12, std::string(100, 'x'));
  EXPECT_TRUE(over());  // complete, though only one of 64 + 100 and one of 64 bytes were stored
  EXPECT_FALSE(outcome_.complete);
  EXPECT_EQ(outcome_.missing.size() + outcome_.dropped_count, 1U);
  EXPECT_EQ(outcome_.limit, errc::too_many_answers);
  EXPECT_EQ(acks_.kept_bytes(), 0U);
}

TEST_F(AckGatherer, CallsTheRequesterUnlessItsOwnerHasAbandonedIt) {
  int calls = 0;
  const auto count = [&](const ack_outcome&) { ++calls; };
  ASSERT_FALSE(acks_.start(request_id{1}, std::vector{node_named(1)}, 5s, t0, {count, this}));
  ASSERT_FALSE(acks_.start(request_id{2}, std::vector{node_named(1)}, 5s, t0, {count, &calls}));
  acks_.abandon(this);
  acks_.expire(t0 + 5s);
  for (auto& one : acks_.take_finished()) one.call_requester();
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(acks_.size(), 0U);
}

struct socket {
  std::uint64_t node;
  int number;
};

/// Sockets of three nodes answer, answer twice, leave or stay silent, in random order. Nodes die,
/// and messages may arrive twice. The model is the set of sockets that must be in the result.
TEST(AcksModel, GathererAgreesWithTheModel) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    seeded_random random(seed);
    ack_gatherer gatherer;
    std::map<std::uint64_t, std::uint32_t> counts;
    std::vector<member> asked;
    std::vector<socket> open;
    for (std::uint64_t n = 1; n <= 3; ++n) {
      asked.push_back(node_named(n));
      for (std::uint64_t i = random.below(5); i > 0; --i) {
        open.push_back({n, static_cast<int>(n * 100 + i)});
        ++counts[n];
      }
    }
    ASSERT_FALSE(gatherer.start(request, asked, 5s, t0));
    const auto tell = [&](std::uint64_t n, const message& m) {
      for (std::uint64_t times = 1 + random.below(2); times > 0; --times) {
        if (const auto* e = std::get_if<ack_expect>(&m)) gatherer.expect(*e, {n, n});
        if (const auto* a = std::get_if<ack_answer>(&m)) gatherer.answer(*a, {n, n});
        if (const auto* l = std::get_if<ack_left>(&m)) gatherer.left(*l, {n, n});
      }
    };
    std::set<int> answered;
    std::set<std::uint64_t> dead;
    std::set<std::uint64_t> closed;
    while (!open.empty() || closed.size() + dead.size() < 3) {
      const std::uint64_t n = 1 + random.below(3);
      if (random.below(30) == 0 && !closed.contains(n) && dead.insert(n).second) {
        gatherer.member_gone({n, n});
        std::erase_if(open, [&](const socket& s) { return s.node == n; });
      }
      if (!dead.contains(n) && random.below(3) == 0 && closed.insert(n).second) {
        tell(n, ack_expect{request, counts[n]});
      }
      if (open.empty()) continue;
      const auto at = random.below(open.size());
      const socket s = open[at];
      open.erase(open.begin() + static_cast<std::ptrdiff_t>(at));
      if (random.below(4) == 0) {
        tell(s.node, ack_left{request, socket_named(s.number)});
      } else {
        answered.insert(s.number);
        tell(s.node, ack_answer{request, socket_named(s.number), bytes("[]"), {}});
      }
    }
    const auto done = gatherer.take_finished();
    ASSERT_EQ(done.size(), 1U) << seed;
    EXPECT_TRUE(done[0].complete);
    EXPECT_EQ(done[0].answers.size(), answered.size()) << seed;
    for (const auto& a : done[0].answers) {
      EXPECT_TRUE(answered.contains(std::stoi(a.socket.string().substr(17))));
    }
    EXPECT_EQ(done[0].gone.size(), dead.size());
  }
}

}  // namespace
}  // namespace gossamer::cluster
