// The pure parts of stored history around a real SQLite file, with seeded faults between them.
#include "gossamer/store.hpp"
#include "runtime/base/random.hpp"
#include "runtime/history/database/stored_feeds.hpp"
#include "runtime/history/database/stored_readers.hpp"
#include "runtime/store/store_choice.hpp"

#include <gtest/gtest.h>

#include <filesystem>

namespace gossamer::room_history {
namespace {

using storage::fault;

struct noting_reader : reader_set::reader {
  std::vector<position> got;
};

/// Steps that happen in any order, and a clock.
struct world {
  seeded_random random;
  storage::session& database;
  time_point now{std::chrono::hours(1)};
  bool has_faults = true;
  std::vector<std::function<void()>> pending{};
  std::function<void(const node_id& from, const node_id& to, const bytes&)> carry{};

  bool happens(std::uint64_t one_in) { return has_faults && random.below(one_in) == 0; }
  void step() {
    now += milliseconds(has_faults ? 3 : 50);
    for (int i = 0; i < 3 && !pending.empty(); ++i) {
      std::swap(pending.back(), pending[random.below(pending.size())]);
      const auto next = std::move(pending.back());
      pending.pop_back();
      next();
    }
  }
};

struct test_node final : stored_feeds::driver, reader_set::driver {
  test_node(world& its_world, std::uint64_t number)
      : in(its_world),
        self{1, number},
        other{1, 3 - number},
        calls({unlimited, unlimited}, 1 << 16, in.random.next()) {
    feeds.set_roster({self, true, {{other, cluster::service_state::present}}});
  }

  void send(const node_id& to, bytes encoded) override {
    if (!in.happens(5))
      in.pending.emplace_back([this, to, encoded] { in.carry(self, to, encoded); });
  }
  std::vector<node_id> nodes_with(const std::string&) override { return {other}; }
  void deliver(std::uint64_t, const stored_push& news) override {
    if (!in.happens(10)) readers.on_push(news, in.now);
  }
  void on_compared(std::uint64_t, const std::string& room, const position& newest) override {
    readers.on_compared(room, newest, in.now);
  }

  void fetch(request what) override {
    feeds.watch(what.room, 0, in.now);
    calls.call(
        what,
        [this, what](const reply& answer) {
          feeds.watch(what.room, 0, in.now);
          readers.on_fetched(what.number, answer);
        },
        in.now);
  }
  void unwatch(const std::string& room) override { feeds.end_watch({room}); }
  void send(const std::string&, reader_set::cached_entry& what,
            std::span<reader_set::reader* const> to) override {
    for (auto* const one : to)
      static_cast<noting_reader*>(one)->got.push_back(one->state.cursor.emplace(what.place));
  }
  bool is_writable(const reader_set::reader&) override { return !in.happens(20); }
  void on_reset(const std::string&, reader_set::reader&, reply_status) override {
    ADD_FAILURE() << "a reader has got a reset";
  }
  void on_settled(const std::string&, reader_set::reader&, reply_status) override {}

  // A commit may be lost on its way to the database, or its answer on the way back.
  void turn() {
    calls.tick(in.now);
    if (const auto all = calls.begin_write(in.now); !all.empty()) {
      in.pending.emplace_back([this, got = in.happens(8) ? std::vector<storage::log_receipt>()
                                                         : in.database.write("/", all)] {
        if (got.empty() || in.happens(8)) return calls.fail_write(fault::interrupted, in.now);
        for (const auto& one : calls.end_write(got, in.now)) feeds.publish(one);
      });
    }
    if (const auto all = calls.begin_read(in.now); !all.empty()) {
      ++query_count;
      in.pending.emplace_back([this, got = in.database.read("/", all)] {
        in.happens(10) ? calls.fail_read(in.happens(4) ? fault::denied : fault::locked, in.now)
                       : calls.end_read(got);
      });
    }
    if (const auto all = feeds.begin_compare(in.now); !all.empty())
      in.pending.emplace_back([this, got = in.database.read("/", all)] { feeds.end_compare(got); });
    (void)readers.run(in.now, 0);
  }

  void audit() const {
    calls.audit();
    feeds.audit();
    readers.audit();
  }

  world& in;
  const node_id self;
  const node_id other;
  stored_calls calls;
  stored_feeds feeds{*this};
  stored_readers readers{*this};
  int query_count = 0;
};

request publish_request(const std::string& room, std::size_t size = 1) {
  return {operation::append,
          room,
          {.content = encode(stored_event{bytes(std::string(size, 'x')), {}, {}})}};
}

class with_sqlite : public testing::Test {
 protected:
  ~with_sqlite() override {
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
  }
  std::string folder = testing::TempDir() + "storeXXXXXX";
  const std::unique_ptr<storage::session> database =
      open_store("sqlite:" + std::string(::mkdtemp(folder.data())) + "/db")->connect();
};
using StoredHistory = with_sqlite;

TEST_F(StoredHistory, ReadersGetEachEntryOnceAndInOrderDespiteFaults) {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    const std::string room = "seed " + std::to_string(seed);
    SCOPED_TRACE(room);
    world all{seeded_random(seed), *database};
    std::array<test_node, 2> nodes{{{all, 1}, {all, 2}}};
    all.carry = [&](const node_id& from, const node_id& to, const bytes& what) {
      nodes.at(to.low - 1).feeds.receive(from, what.view());
    };
    std::array<noting_reader, 6> readers;
    std::array<test_node*, 6> homes{};
    std::map<std::uint64_t, position> answered;
    std::array<std::uint64_t, 2> last_offsets{};
    std::size_t call_count = 0;
    for (int step = 0; step < 700; ++step) {
      all.has_faults = step < 400;
      const std::size_t at = all.random.below(2);
      if (all.happens(4)) {
        ++call_count;
        nodes.at(at).calls.call(
            publish_request(room, all.happens(10) ? 40'000 : 1),
            [&, at](const reply& got) {
              ASSERT_EQ(got.status, reply_status::ok);
              const position where = position_of(got.page->rows.at(0).id);
              EXPECT_LT(std::exchange(last_offsets.at(at), where.offset), where.offset);
              answered[where.offset] = where;
            },
            all.now);
      }
      // A reader joins from the beginning, or its session moves.
      if (const std::size_t i = all.random.below(6);
          all.happens(15) || (!all.has_faults && homes.at(i) == nullptr)) {
        homes.at(i) == nullptr ? void(readers.at(i).state.since = position())
                               : homes.at(i)->readers.remove(readers.at(i));
        (homes.at(i) = &nodes.at(at))->readers.add(readers.at(i), room, 0);
      }
      for (auto& node : nodes) {
        node.turn();
        node.audit();
      }
      all.step();
      for (const auto& node : nodes) node.audit();
    }
    std::vector<position> expected;
    for (std::uint64_t i = 1; i <= call_count; ++i) expected.push_back(answered[i]);
    for (const auto& one : readers) ASSERT_EQ(one.got, expected);
  }
}

TEST_F(StoredHistory, AStormOfReadersSharesFewQueries) {
  world all{.random = seeded_random(1),
            .database = *database,
            .has_faults = false,
            .carry = [](auto&&...) {}};
  test_node node(all, 1);
  for (int i = 0; i < 100; ++i)
    node.calls.call(publish_request(std::to_string(i)), [](const reply&) {}, all.now);
  std::vector<noting_reader> readers(5000);
  for (std::size_t i = 0; i < readers.size() + 200; ++i) {
    if (i < readers.size()) {
      readers[i].state.last = 5;
      node.readers.add(readers[i], std::to_string(i % 100), 0);
    }
    node.turn();
    for (const auto& one : std::exchange(all.pending, {})) one();
    all.now += milliseconds(1);
  }
  for (const auto& one : readers) ASSERT_EQ(one.got.size(), 1U);
  EXPECT_LE(node.query_count, 100);
  node.audit();
}

TEST_F(StoredHistory, APageBeginsAtTheOldestKeptEntryAndIsWhole) {
  std::vector<storage::log_write> writes;
  for (std::uint64_t key = 1; key <= 40; ++key)
    writes.push_back(
        {.room = "r", .key = key, .content = publish_request("r", 900).new_entry.content});
  (void)database->write("/", writes);
  const request since{.op = operation::read_since, .room = "r", .count = 3};
  for (std::uint64_t size = 3; size <= 40; ++size) {
    auto range = range_for(since, {size, unlimited}, 10);
    ASSERT_FALSE(reply_to(since, range, database->read("/", {&range, 1}).at(0)));
    const reply got = reply_to(since, range, database->read("/", {&range, 1}).at(0)).value();
    EXPECT_EQ(got.status, size == 40 ? reply_status::ok : reply_status::entries_removed);
    EXPECT_EQ(got.page->rows.at(2).id.offset, 43 - size);
  }
}

TEST(StoredPage, APageThatEndsAtTheLimitOfEntriesSaysThatThereIsMore) {
  const request last{.op = operation::read_last, .count = 2 * page_entries_max};
  for (const std::uint64_t count : {page_entries_max, page_entries_max + 1}) {
    auto range = range_for(last, {unlimited, unlimited}, 1);
    storage::log_part found{{{count, count}, count}};
    for (std::uint64_t i = 1; i <= std::min(count, range.count); ++i)
      found.rows.push_back({.id = {i, i}, .content = bytes(std::string_view("x"))});
    const auto page = reply_to(last, range, found).value().page;
    EXPECT_EQ(page->rows.size(), page_entries_max);
    EXPECT_EQ(page->rows.back().id.offset, count);
    EXPECT_EQ(page->has_more, count > page_entries_max);
  }
}

TEST(StoredPage, AClockThatWasSetBackGivesANewMemberNoOldEntries) {
  constexpr wall_time now = 100 * wall_second;
  const request join{.op = operation::fetch, .from_time = now};
  auto range = range_for(join, {}, 1);
  storage::log_part found{{{2 * now, 6}, 6, 0, now}, 0, storage::log_row{{now + 5, 1}}, {}, now};
  EXPECT_EQ(reply_to(join, range, found).value().page->start.offset, 6U);
  found.anchor_time = now / 2;
  EXPECT_EQ(reply_to(join, range, found).value().status, reply_status::unknown_position);
}

class open_calls : public testing::Test {
 protected:
  void TearDown() override { calls.audit(); }
  void call(request what) {
    calls.call(std::move(what), [this](const reply& got) { answers.push_back(got.status); }, now);
  }
  const time_point now{std::chrono::hours(1)};
  stored_calls calls{{}, 100, 1};
  std::vector<reply_status> answers;
};
using StoredCalls = open_calls;

TEST_F(StoredCalls, OnlyAWriteThatWasSentHasAnUnknownOutcome) {
  call(publish_request("a"));
  ASSERT_EQ(calls.begin_write(now).size(), 1U);
  call(publish_request("a"));
  calls.tick(now + stored_calls::timeout);
  EXPECT_EQ(answers, (std::vector{reply_status::outcome_unknown, reply_status::unavailable}));
  calls.fail_write(fault::interrupted, now + stored_calls::timeout);
  EXPECT_FALSE(calls.has_writes());
}

TEST_F(StoredCalls, AClearFailureDoesNotUndoAnEarlierDoubt) {
  call(publish_request("a"));
  EXPECT_FALSE(calls.begin_write(now).at(0).may_repeat);
  calls.fail_write(fault::interrupted, now);
  EXPECT_TRUE(calls.begin_write(now + seconds(1)).at(0).may_repeat);
  calls.fail_write(fault::full, now + seconds(1));
  EXPECT_EQ(answers, std::vector{reply_status::outcome_unknown});
}

TEST_F(StoredCalls, AReadStaysBetweenThePublishAndTheForgetAroundIt) {
  call(publish_request("a"));
  call({.op = operation::read_last, .room = "a", .count = 1});
  call({operation::append, "a"});
  EXPECT_TRUE(calls.begin_read(now).empty());
  ASSERT_EQ(calls.begin_write(now).size(), 1U);
  (void)calls.end_write({{}}, now);
  EXPECT_TRUE(calls.begin_write(now).empty());
  ASSERT_EQ(calls.begin_read(now).size(), 1U);
  calls.end_read({{}});
  EXPECT_EQ(calls.begin_write(now).size(), 1U);
}

TEST_F(StoredCalls, ALockedRoomHoldsUpNoOtherAndKeepsItsOrder) {
  using enum storage::write_status;
  for (const char* const room : {"a", "b", "a"}) call(publish_request(room));
  for (const char* const room : {"a", "b"})
    call({.op = operation::read_last, .room = room, .count = 1});
  const auto first = calls.begin_write(now);
  EXPECT_EQ(calls.end_write({{locked}, {added, {}, 0, first.at(1).call}, {locked}}, now).size(),
            1U);
  EXPECT_EQ(answers, std::vector{reply_status::ok});
  const auto ranges = calls.begin_read(now);
  ASSERT_EQ(ranges.size(), 1U);
  EXPECT_EQ(ranges[0].room, "b");
  EXPECT_TRUE(calls.begin_write(now).empty());

  const time_point later = now + stored_calls::retry_pause;
  for (const std::size_t index : {0U, 2U}) {
    const auto batch = calls.begin_write(later);
    ASSERT_EQ(batch.size(), 1U);
    EXPECT_EQ(batch[0].call, first.at(index).call);
    EXPECT_EQ(batch[0].was_locked, index == 0);
    (void)calls.end_write({{added, {}, 0, batch[0].call}}, later);
  }
  EXPECT_EQ(answers, std::vector(3, reply_status::ok));
}

TEST_F(StoredCalls, ALockedRoomCannotFillTheQueueAndFailsWithoutDoubt) {
  call(publish_request("a"));
  (void)calls.begin_write(now);
  (void)calls.end_write({{storage::write_status::locked}}, now);
  for (int i = 0; i < 70; ++i) call(publish_request("a", 1 << 20));
  EXPECT_EQ(std::exchange(answers, {}), std::vector(62, reply_status::overloaded));
  const time_point later = now + stored_calls::retry_time_max;
  ASSERT_EQ(calls.begin_write(later).size(), 1U);
  call(publish_request("b"));
  (void)calls.end_write({{storage::write_status::locked}}, later);
  EXPECT_EQ(answers, std::vector(9, reply_status::unavailable));
  EXPECT_EQ(calls.begin_write(later).at(0).room, "b");
}

TEST_F(StoredCalls, TheQueueIsBounded) {
  for (int i = 0; i < 65; ++i) call(publish_request("a", 1 << 20));
  EXPECT_EQ(answers, std::vector{reply_status::overloaded});
}

TEST(StoreChoice, StartingNodesNeverDisplaceARunningOne) {
  using claims = std::vector<storage::store_claim>;
  EXPECT_EQ(storage::chosen_store(claims{{7, 1}, {7, 2}, {8, 9, true}, {}}), 8U);
  EXPECT_EQ(storage::chosen_store(claims{{7, 1, true}, {8, 5, true}, {8, 9, true}}), 8U);
  EXPECT_EQ(storage::chosen_store(claims{{}, {8, 2}, {9, 1}}), 9U);
}

}  // namespace
}  // namespace gossamer::room_history
