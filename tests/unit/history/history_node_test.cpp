#include "runtime/history/memory/history_node.hpp"

#include <gtest/gtest.h>

namespace gossamer::room_history {
namespace {

struct paired_node final : history_node::driver {
  paired_node(std::uint64_t number, const log_limits& limits)
      : id{1, number}, core(*this, limits, number) {
    core.set_time({}, wall_second);
  }
  void send(const node_id&, bytes encoded) override { sent.push_back(std::move(encoded)); }
  void deliver(push) override {}
  void on_interrupted(shard_index) override {}
  void on_progress_report(const progress&) override {}
  void on_other_limits(const shared_limits& other) override { other_size = other.size; }
  void meet(const paired_node& other, bool has_joined = true) {
    core.set_roster({id, has_joined, {{other.id, cluster::service_state::present}}});
  }

  const node_id id;
  history_node core;
  std::vector<bytes> sent;
  std::uint64_t other_size = 0;
};

void exchange_messages(paired_node& a, paired_node& b) {
  for (int round = 0; round < 100; ++round) {
    for (const auto& [from, to] : {std::pair(&a, &b), std::pair(&b, &a)}) {
      (void)from->core.tick();
      for (const bytes& one : std::exchange(from->sent, {})) to->core.receive(from->id, one.view());
    }
  }
}

class two_nodes : public testing::Test {
 protected:
  two_nodes() {
    a.meet(b);
    b.meet(a, false);
    run();
  }
  void run() { exchange_messages(a, b); }
  void publish_to_twenty_rooms() {
    for (int i = 0; i < 20; ++i) {
      b.core.call(
          {operation::append, std::to_string(i), {.content = bytes(std::string(600, 'x'))}},
          [this](const reply& answer) { answered += answer.status == reply_status::ok ? 1 : 0; });
    }
  }

  paired_node a{1, {.size = 50, .copies = 1, .fetch_bytes = 1000}};
  paired_node b{2, {.size = 60, .copies = 1, .fetch_bytes = 1000}};
  int answered = 0;
};
using HistoryNodes = two_nodes;

TEST_F(HistoryNodes, ServeAllShardsOnceOneOfThemHasJoined) {
  EXPECT_EQ(a.core.copies().served_count() + b.core.copies().served_count(), shard_count);
}

TEST_F(HistoryNodes, ReportThatTheirLimitsDiffer) {
  EXPECT_EQ(a.other_size, 60U);
  EXPECT_EQ(b.other_size, 50U);
}

TEST_F(HistoryNodes, CountTheShardsThatHaveLostAllCopies) {
  EXPECT_EQ(a.core.copies().emptied_count(), 0U);
  a.core.set_roster({a.id, true});
  (void)a.core.tick();
  EXPECT_EQ(a.core.copies().emptied_count(), b.core.copies().served_count());
}

TEST_F(HistoryNodes, CountTheShardsWhoseHoldersAreReplacedAtOnce) {
  EXPECT_EQ(a.core.copies().unreachable_count(), 0U);
  a.meet(paired_node(3, {}));
  EXPECT_EQ(a.core.copies().unreachable_count(), b.core.copies().served_count());
}

TEST_F(HistoryNodes, CountNoShardAsUnreachableWhoseHolderHasLeft) {
  a.core.set_roster({a.id, true, {{b.id, cluster::service_state::leaving}}});
  a.core.set_roster({a.id, true});
  EXPECT_EQ(a.core.copies().unreachable_count(), 0U);
}

TEST_F(HistoryNodes, ApplyNoRequestFromBeforeAPauseWithoutASurvey) {
  publish_to_twenty_rooms();
  run();
  const std::uint64_t before = a.core.counts().published;
  publish_to_twenty_rooms();
  a.core.on_pause();
  for (const bytes& one : std::exchange(b.sent, {})) a.core.receive(b.id, one.view());
  EXPECT_EQ(a.core.counts().published, before);
  run();
  EXPECT_EQ(answered, 40);
}

TEST(PausedHistoryNode, AnswersNoReadBeforeItHasWhatTheOthersHaveWritten) {
  paired_node a{1, {.copies = 2}};
  paired_node b{2, {.copies = 2}};
  a.meet(b);
  b.meet(a);
  exchange_messages(a, b);
  EXPECT_EQ(a.core.tick(), time_point() + seconds(1));

  constexpr std::size_t room_count = 20;
  b.core.set_roster({b.id, true, {}, 0, {a.id}});
  for (std::size_t i = 0; i < room_count; ++i)
    b.core.call({operation::append, std::to_string(i)}, [](const reply&) {});
  (void)b.core.tick();

  std::vector<std::uint64_t> ends;
  a.core.on_pause();
  for (std::size_t i = 0; i < room_count; ++i) {
    a.core.call({operation::read_last, std::to_string(i)},
                [&](const reply& answer) { ends.push_back(answer.slice.head.end); });
  }
  exchange_messages(a, b);
  EXPECT_TRUE(ends.empty());
  b.meet(a);
  exchange_messages(a, b);
  EXPECT_EQ(ends, std::vector<std::uint64_t>(room_count, 1));
}

TEST_F(HistoryNodes, WaitForTheOthersWhenOneNodeReturnsFromAPartition) {
  const node_id third{1, 3};
  for (const auto& [own, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
    own->core.set_roster({own->id, true, {}, 0, {other->id, third}});
    (void)own->core.tick();
    own->core.set_roster(
        {own->id, true, {{other->id, cluster::service_state::present}}, 1, {third}});
  }
  run();
  publish_to_twenty_rooms();
  run();
  EXPECT_EQ(answered, 0);
  for (paired_node* const one : {&a, &b})
    one->core.set_time(time_point() + shards::shard_replication::reunion_time, wall_second);
  run();
  EXPECT_EQ(answered, 20);
}

TEST_F(HistoryNodes, TellAtTheTimeoutWhetherAWriteWasSent) {
  std::vector<reply_status> results;
  for (std::size_t i = 0; i <= call_router::window; ++i)
    b.core.call({operation::append, "r"},
                [&](const reply& answer) { results.push_back(answer.status); });
  b.core.set_time(time_point() + call_router::timeout, wall_second);
  (void)b.core.tick();
  EXPECT_EQ(results.at(0), reply_status::outcome_unknown);
  EXPECT_EQ(results.at(call_router::window), reply_status::unavailable);
}

TEST_F(HistoryNodes, AnswerAFetchWithOnePage) {
  for (int i = 0; i < 10; ++i) publish_to_twenty_rooms();
  reply fetched;
  b.core.call({operation::fetch, "0"}, [&](reply answer) { fetched = std::move(answer); });
  run();
  EXPECT_EQ(fetched.slice.head.end, 10U);
  EXPECT_EQ(fetched.last, 3U);
}

TEST_F(HistoryNodes, ReadAsIncompleteWhereEntriesAreLostUntilThoseWouldHaveExpired) {
  publish_to_twenty_rooms();
  run();
  a.core.set_roster({a.id, true});
  const auto count_incomplete = [this] {
    std::size_t count = 0;
    for (int i = 0; i < 20; ++i) {
      a.core.call({.op = operation::read_last, .room = std::to_string(i), .count = 5},
                  [&](const reply& answer) {
                    count += answer.status == reply_status::entries_removed ? 1 : 0;
                  });
    }
    (void)a.core.tick();
    return count;
  };
  EXPECT_NE(b.core.counts().rooms, 0U);
  EXPECT_EQ(count_incomplete(), b.core.counts().rooms);
  a.core.set_time(time_point() + std::chrono::hours(1), wall_second);
  EXPECT_EQ(count_incomplete(), 0U);
}

TEST_F(HistoryNodes, TellANewOwnerThatItsShardsHadBeenServed) {
  paired_node c{3, {.copies = 1}};
  c.core.set_roster({c.id, true});  // The shards that it begins alone must not hide the loss.
  (void)c.core.tick();
  a.meet(c);
  c.meet(a);
  exchange_messages(a, c);
  EXPECT_EQ(a.core.copies().emptied_count() + c.core.copies().emptied_count(),
            b.core.copies().served_count());
}

TEST_F(HistoryNodes, KnowWhichRoomsOnlyALeavingNodeHas) {
  publish_to_twenty_rooms();
  run();
  b.core.leave();
  EXPECT_EQ(b.core.copies().last_item_count(), b.core.counts().rooms);
  a.core.set_roster({a.id, true, {{b.id, cluster::service_state::leaving}}});
  run();
  EXPECT_EQ(b.core.copies().last_item_count(), 0U);
  EXPECT_EQ(a.core.counts().rooms, 20U);
}

TEST_F(HistoryNodes, CountWhatANodeHasAnsweredAloneUntilItIsMerged) {
  paired_node c{3, {.copies = 1}};
  c.core.set_roster({c.id, true});
  for (int i = 0; i < 20; ++i)
    c.core.call({operation::append, std::to_string(i), {.content = bytes("x")}},
                [](const reply&) {});
  (void)c.core.tick();
  ASSERT_EQ(c.core.counts().rooms, 20U);
  a.meet(c);
  c.meet(a);
  for (int round = 0; round < 100; ++round) {
    for (const auto& [from, to] : {std::pair(&a, &c), std::pair(&c, &a)}) {
      (void)from->core.tick();
      for (const bytes& one : std::exchange(from->sent, {})) to->core.receive(from->id, one.view());
      ASSERT_GE(c.core.copies().last_item_count() + a.core.counts().rooms, 20U);
    }
  }
}

TEST(StartingHistoryNode, WaitsForItsCopiesWhileTheyMakeProgress) {
  paired_node a{1, {}};
  paired_node b{2, {}};
  a.meet(b);
  const auto is_over_at = [&a](seconds time) {
    a.core.set_time(time_point(time), wall_second);
    (void)a.core.tick();
    return a.core.copies().start().is_over();
  };
  EXPECT_FALSE(is_over_at(seconds(0)));
  a.core.on_progress();
  EXPECT_FALSE(is_over_at(seconds(14)));
  EXPECT_FALSE(is_over_at(seconds(28)));
  EXPECT_TRUE(is_over_at(seconds(29)));
  b.meet(a);
  exchange_messages(a, b);
  EXPECT_TRUE(b.core.copies().start().is_over());
}

}  // namespace
}  // namespace gossamer::room_history
