#include "runtime/links/link_table.hpp"

#include "runtime/base/random.hpp"
#include "runtime/links/end_evidence.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>

namespace gossamer::links {
namespace {

using kind = link_table::judgement::kind;
using membership::address;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr time_point t0{};

address host(unsigned n) {
  return address::v4(0x0a000000U + n, 7946);
}

peer_info card(unsigned n, std::string transport = {}, std::uint64_t epoch = 1) {
  peer_info c;
  c.endpoint = host(n);
  c.epoch = epoch;
  c.transport = transport.empty() ? "process-" + std::to_string(n) : std::move(transport);
  return c;
}

peer_info card_after_dial(unsigned n, const address& dialled) {
  peer_info info = card(n);
  info.dialled = dialled;
  return info;
}

link_table table(unsigned n) {
  return {host(n), card(n).transport};
}

TEST(LinkTable, DialsMembersWithALargerAddress) {
  link_table t = table(2);
  t.set_member(host(1), true, t0);
  t.set_member(host(3), true, t0);
  EXPECT_THAT(t.take(t0).dial, ElementsAre(host(3)));
  EXPECT_EQ(t.wake(), t0 + link_table::timeout);
  EXPECT_THAT(t.take(t0 + link_table::timeout).dial, ElementsAre(host(1)));
}

TEST(LinkTable, DialsAStrangerOnceWhenSomethingWaitsForIt) {
  link_table t = table(2);
  t.want(host(1), t0);
  EXPECT_THAT(t.take(t0).dial, ElementsAre(host(1)));
  t.want(host(1), t0);
  EXPECT_THAT(t.take(t0).dial, IsEmpty());
  t.failed(host(1), t0);
  EXPECT_THAT(t.take(t0 + seconds(100)).dial, IsEmpty());
}

TEST(LinkTable, DialsAMemberAtLeastEveryTwoSeconds) {
  link_table t = table(1);
  t.set_member(host(2), true, t0);
  std::vector<duration> pauses;
  time_point now = t0;
  for (int i = 0; i < 4; ++i) {
    EXPECT_THAT(t.take(now).dial, ElementsAre(host(2)));
    t.failed(host(2), now);
    static_cast<void>(t.take(now));
    pauses.push_back(t.wake() - now);
    now = t.wake();
  }
  EXPECT_THAT(pauses, ElementsAre(seconds(1), seconds(2), seconds(2), seconds(2)));
}

TEST(LinkTable, DialsAtOnceUnlessTheLinkBrokeAtOnce) {
  link_table t = table(1);
  t.set_member(host(2), true, t0);
  time_point now = t0;
  for (const duration lasts : {milliseconds(900), milliseconds(900), milliseconds(10)}) {
    ASSERT_THAT(t.take(now).dial, ElementsAre(host(2)));
    const auto opened = t.judge(card(2), host(2), now);
    t.closed(opened.number, now += lasts);
  }
  EXPECT_THAT(t.take(now).dial, IsEmpty());
}

TEST(LinkTable, RefusesItself) {
  link_table t = table(1);
  const auto found = t.judge(card(7, card(1).transport), host(7), t0);
  EXPECT_EQ(found.action, kind::refuse);
  EXPECT_EQ(found.reason, link_refusal::same_node);
}

TEST(LinkTable, TheConnectionOfTheSmallerAddressWinsIfBothDial) {
  link_table small = table(1);
  link_table large = table(2);
  small.want(host(2), t0);
  large.want(host(1), t0);
  static_cast<void>(small.take(t0));
  static_cast<void>(large.take(t0));
  const auto refused = small.judge(card(2), {}, t0);
  EXPECT_EQ(refused.action, kind::refuse);
  EXPECT_EQ(refused.reason, link_refusal::duplicate);
  EXPECT_EQ(large.judge(card(1), {}, t0).action, kind::open);
  EXPECT_THAT(large.take(t0).give_up, ElementsAre(host(1)));
}

TEST(LinkTable, AcceptsALargerAddressAfterThreeFailuresOfItsOwn) {
  link_table t = table(1);
  t.set_member(host(2), true, t0);
  time_point now = t0;
  for (int i = 0; i < 3; ++i) {
    static_cast<void>(t.take(now));
    t.failed(host(2), now);
    now += link_table::retry_max;
  }
  static_cast<void>(t.take(now));
  EXPECT_EQ(t.judge(card(2), {}, now).action, kind::open);
}

TEST(LinkTable, ClosesTheOldLinkBeforeItOpensANewOne) {
  link_table t = table(1);
  const auto first = t.judge(card(2), {}, t0);
  ASSERT_EQ(first.action, kind::open);
  EXPECT_EQ(t.find(host(2)), first.number);
  const time_point later = t0 + link_table::timeout;
  EXPECT_EQ(t.judge(card(2), {}, later).action, kind::wait);
  EXPECT_THAT(t.take(later).close, ElementsAre(first.number));
  EXPECT_EQ(t.find(host(2)), std::nullopt);
  t.closed(first.number, later);
  const auto second = t.judge(card(2), {}, later);
  EXPECT_EQ(second.action, kind::open);
  EXPECT_NE(second.number, first.number);
}

/// The peer has dialled before it accepted this node, and has already given up its own connection.
TEST(LinkTable, KeepsANewLinkIfThePeerHasDialledToo) {
  link_table t = table(1);
  t.want(host(2), t0);
  static_cast<void>(t.take(t0));
  const auto opened = t.judge(card(2), host(2), t0);
  ASSERT_EQ(opened.action, kind::open);
  const auto late = t.judge(card(2), {}, t0 + seconds(1));
  EXPECT_EQ(late.action, kind::refuse);
  EXPECT_EQ(late.reason, link_refusal::duplicate);
  EXPECT_EQ(t.find(host(2)), opened.number);
}

TEST(LinkTable, OnlyALaterBootReplacesAnEarlierOneAtItsAddress) {
  link_table t = table(1);
  ASSERT_EQ(t.judge(card(2, "second", 20), {}, t0).action, kind::open);
  const auto older = t.judge(card(2, "first", 10), {}, t0);
  EXPECT_EQ(older.action, kind::refuse);
  EXPECT_EQ(older.reason, link_refusal::replaced);
  EXPECT_EQ(t.judge(card(2, "third", 30), {}, t0).action, kind::wait);
}

TEST(LinkTable, DialsABalancedSeedWheneverSomethingWaitsForIt) {
  link_table t = table(1);
  t.want(host(99), t0);
  static_cast<void>(t.take(t0));
  const auto opened = t.judge(card(2), host(99), t0);
  ASSERT_EQ(opened.action, kind::open);
  for (const unsigned peer : {1U, 2U, 1U}) {
    EXPECT_THAT(t.take(t0).dial, IsEmpty());
    t.want(host(99), t0);
    EXPECT_THAT(t.take(t0).dial, ElementsAre(host(99)));
    t.identified(host(99), card(peer), t0);
  }
  EXPECT_EQ(t.find(host(99)), std::nullopt);
  EXPECT_EQ(t.find(host(2)), opened.number);
}

TEST(LinkTable, OnlyADirectDialReplacesALink) {
  link_table t = table(1);
  ASSERT_EQ(t.judge(card_after_dial(2, host(99)), {}, t0).action, kind::open);
  const time_point later = t0 + link_table::timeout;
  EXPECT_EQ(t.judge(card_after_dial(2, host(99)), {}, later).reason, link_refusal::duplicate);
  EXPECT_THAT(t.take(later).close, IsEmpty());
  EXPECT_EQ(t.judge(card_after_dial(2, host(1)), {}, later).action, kind::wait);
}

TEST(LinkTable, BacksOffIfAnotherNodeAnswersForAMember) {
  link_table t = table(1);
  t.set_member(host(2), true, t0);
  ASSERT_EQ(t.judge(card(3), {}, t0).action, kind::open);
  ASSERT_THAT(t.take(t0).dial, ElementsAre(host(2)));
  t.identified(host(2), card(3), t0);
  EXPECT_THAT(t.take(t0).dial, IsEmpty());
  EXPECT_THAT(t.take(t0 + link_table::retry_min).dial, ElementsAre(host(2)));
}

TEST(EndEvidence, FollowsFromADropOnlyIfTheLastLinkHasNotTimedOut) {
  membership::member_record member;
  peer_info peer = card(2);
  member.id = peer.id = {2, 2};
  end_evidence evidence;
  evidence.met(peer);
  EXPECT_FALSE(evidence.follows_from_drop(member));
  evidence.closed_promptly(peer.id);
  EXPECT_TRUE(evidence.follows_from_drop(member));
  evidence.met(peer);
  EXPECT_FALSE(evidence.follows_from_drop(member));
}

TEST(EndEvidence, FollowsFromTheAnswerOfAnotherNodeOrALaterBoot) {
  membership::member_record member;
  member.id = {2, 2};
  member.endpoint = host(2);
  member.epoch = 20;
  EXPECT_TRUE(end_evidence::follows_from_answer(member, card(3)));
  EXPECT_TRUE(end_evidence::follows_from_answer(member, card(2, "later", 30)));
  EXPECT_FALSE(end_evidence::follows_from_answer(member, card(2, "earlier", 10)));
  peer_info moved = card(3);
  moved.id = member.id;
  EXPECT_FALSE(end_evidence::follows_from_answer(member, moved));
}

TEST(LinkTable, ClosesTheLinkOfANodeThatIsNoMember) {
  link_table t = table(1);
  const auto lost = t.judge(card(2), {}, t0);
  t.set_member(host(2), true, t0);
  EXPECT_THAT(t.take(t0 + link_table::stranger_time).close, IsEmpty());
  t.set_member(host(2), false, t0);
  EXPECT_THAT(t.take(t0).close, ElementsAre(lost.number));

  const auto stranger = t.judge(card(3), {}, t0);
  EXPECT_THAT(t.take(t0 + link_table::stranger_time).close, ElementsAre(stranger.number));
}

// Two nodes with a network that delays, loses and breaks connections.
class pair {
 public:
  explicit pair(std::uint64_t seed) : random_(seed) {
    nodes_[0].set_member(host(2), true, now_);
    nodes_[1].set_member(host(1), true, now_);
  }

  void run(time_point until, bool with_faults) {
    for (; now_ < until; now_ += milliseconds(20)) {
      for (unsigned i = 0; i < 2; ++i) obey(i);
      std::erase_if(connections_, [&](connection& c) { return step(c, with_faults); });
    }
  }
  /// The connection that both use, if each has exactly one and it is the same.
  [[nodiscard]] bool has_one_link() const {
    int open = 0;
    for (const connection& c : connections_) open += c.open[0] && c.open[1] ? 1 : 0;
    return open == 1 && nodes_[0].find(host(2)) && nodes_[1].find(host(1));
  }

 private:
  struct connection {
    unsigned dialler;
    time_point greets_at;
    std::array<std::optional<link_number>, 2> number{};
    std::array<bool, 2> open{};
    time_point ends_at = time_point::max();
  };

  void obey(unsigned i) {
    const auto orders = nodes_[i].take(now_);
    if (!orders.dial.empty()) {
      connections_.push_back({i, now_ + milliseconds(20 * random_.below(40))});
    }
    for (connection& c : connections_) {
      const bool closes =
          c.number[i] && std::count(orders.close.begin(), orders.close.end(), *c.number[i]) != 0;
      const bool given_up = !orders.give_up.empty() && c.dialler == i && !c.number[i];
      if (closes || given_up) c.ends_at = now_;
    }
  }

  /// True if the connection has ended.
  bool step(connection& c, bool with_faults) {
    const unsigned acceptor = 1 - c.dialler;
    if (with_faults && random_.below(300) == 0) c.ends_at = std::min(c.ends_at, now_);
    if (now_ >= c.ends_at) return end(c);
    if (now_ < c.greets_at) return false;
    for (const unsigned i : {acceptor, c.dialler}) {  // the acceptor decides first
      if (c.open[i]) continue;
      const auto found = nodes_[i].judge(
          card(2 - i), i == c.dialler ? std::optional(host(2 - i)) : std::nullopt, now_);
      if (found.action == kind::refuse) return end(c);
      if (found.action == kind::wait) {
        if (now_ > c.greets_at + seconds(3)) return end(c);
        return false;
      }
      c.number[i] = found.number;
      c.open[i] = true;
    }
    return false;
  }

  bool end(connection& c) {
    for (unsigned i = 0; i < 2; ++i) {
      if (c.number[i]) {
        nodes_[i].closed(*c.number[i], now_);
      } else if (i == c.dialler) {
        nodes_[i].failed(host(2 - i), now_);
      }
    }
    return true;
  }

  seeded_random random_;
  time_point now_ = t0;
  std::array<link_table, 2> nodes_{table(1), table(2)};
  std::vector<connection> connections_;
};

TEST(LinkTable, TwoNodesAlwaysEndWithOneLink) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    pair p(seed);
    p.run(t0 + seconds(30), true);
    p.run(t0 + seconds(60), false);
    ASSERT_TRUE(p.has_one_link()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace gossamer::links
