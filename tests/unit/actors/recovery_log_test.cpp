// The events that one lane stores for clients that return; see also recovery_log_model_test.cpp.
#include "actors/recovery/recovery_log.hpp"

#include "actors/recovery/away_sessions.hpp"
#include "actors/recovery/tail_transfer.hpp"
#include "runtime/base/random.hpp"
#include "tests/unit/actors/stored_event.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <set>

namespace gossamer::detail {
namespace {

class RecoveryLog : public testing::Test {
 protected:
  seeded_random random{1};
  stored_totals totals;
  const recovery_limits limits;
  test_log log{limits, totals, lane_index{0}};
  test_log other_log{limits, totals, lane_index{1}};
  recovery_tail tail{log};
};

TEST_F(RecoveryLog, ReadsBackTheTextOfAnOffset) {
  for (int i = 0; i < 1000; ++i) {
    const auto offset = random.next() >> random.below(64);
    EXPECT_EQ(offset_of(to_text(offset)), offset);
  }
  for (const auto* bad : {"", " 1", "-1", "+1", "01", "1 ", "A", "1.5", "zzzzzzzzzzzzzzzz"}) {
    EXPECT_EQ(offset_of(bad), std::nullopt) << bad;
  }
}

TEST_F(RecoveryLog, ReadsATicketFromAnyAuth) {
  const std::string pid(20, 'p');
  const auto deep =
      std::string(100, '[') + '"' + std::string(100'000, 'x') + '"' + std::string(100, ']');
  const auto read =
      ticket_of(R"({"a":)" + deep + R"(,"pid":")" + pid + R"(","offset":"z","b":{"pid":1}})");
  EXPECT_EQ(read.pid, session_id::parse(pid));
  EXPECT_EQ(read.offset, 35U);
  for (const auto* none : {"", "{}", "[]", R"({"offset":null})"})
    EXPECT_EQ(ticket_of(none).offset, no_offset);
  std::set<recovery_offset> seen{no_offset};
  for (const std::string other : {R"("0")", R"("1-0")", R"("A b")", "5"}) {
    EXPECT_TRUE(seen.insert(ticket_of(R"({"offset":)" + other + "}").offset).second) << other;
  }
}

TEST_F(RecoveryLog, ReturnsTheEventsOfOneTailAfterAnOffset) {
  recovery_tail other(log, 777);
  const auto one = log.emit({&tail});
  const auto two = log.emit({&other});
  const auto three = log.emit({&tail, &other});

  EXPECT_EQ(log.since(tail, one), offset_list{three});
  EXPECT_EQ(log.since(tail, three), offset_list{});
  EXPECT_EQ(log.since(other, no_offset), (offset_list{two, three}));
  EXPECT_EQ(log.since(other, 777), (offset_list{two, three}));
  EXPECT_FALSE(log.since(other, one));
  EXPECT_FALSE(log.since(tail, 777));
}

TEST_F(RecoveryLog, FindsTheEventThatAClientMayHaveReceivedAfterItsOffset) {
  const auto first = log.emit({&tail});
  const auto second = log.emit({&tail});
  recovery_log::disconnected(tail);
  (void)log.emit({&tail});

  ASSERT_TRUE(log.confirm(tail, first));
  ASSERT_NE(log.first_sent_unconfirmed(tail), nullptr);
  EXPECT_EQ(log.first_sent_unconfirmed(tail)->offset, second);
  ASSERT_TRUE(log.confirm(tail, second));
  EXPECT_EQ(log.first_sent_unconfirmed(tail), nullptr);
}

TEST_F(RecoveryLog, ForgetsOldEventsButNotTheLastOffset) {
  const auto first = log.emit({&tail});
  const auto last = log.emit({&tail});
  log.sweep(log.now + limits.age_max);
  EXPECT_EQ(log.since(tail, first), offset_list{last});

  log.sweep(log.wake());

  EXPECT_FALSE(log.since(tail, no_offset));
  EXPECT_FALSE(log.since(tail, first));
  EXPECT_EQ(log.since(tail, last), offset_list{});
  EXPECT_EQ(totals.bytes, 0U);
  EXPECT_EQ(log.wake(), time_point::max());
}

TEST_F(RecoveryLog, DropsConfirmedEventsFirstAndThenThoseOfTheLargestTail) {
  recovery_tail confirmed(log);
  recovery_tail large(log);
  recovery_log::disconnected(tail);
  const auto oldest = log.emit({&tail}, 1000);
  offset_list sent;
  for (int i = 0; i < 20; ++i) sent.push_back(log.emit({&large}, 1000));
  log.emit({&confirmed}, 500);
  log.pinged(confirmed);
  log.emit({&confirmed}, 500);
  log.ponged(confirmed);

  log.shrink_to(log.bytes() - 1);
  log.sweep(log.now);
  EXPECT_EQ(confirmed.size(), 1U);
  EXPECT_EQ(totals.dropped, 0U);
  log.shrink_to(5000);
  log.sweep(log.now, 3);
  EXPECT_TRUE(log.is_shrinking());
  log.sweep(log.now);

  EXPECT_LE(totals.bytes, 5000U);
  EXPECT_EQ(totals.dropped, 18U);
  EXPECT_EQ(log.since(tail, no_offset), offset_list{oldest});
  EXPECT_FALSE(log.since(large, sent[0]));
  EXPECT_EQ(log.since(large, sent[18]), offset_list{sent[19]});
}

TEST_F(RecoveryLog, StoresNothingForATailThatHasLostAnUnsentEvent) {
  recovery_log::disconnected(tail);
  for (std::size_t i = 0; i < limits.tail_max + 2; ++i) log.emit({&tail});
  EXPECT_FALSE(log.is_usable(tail));
  EXPECT_EQ(totals.events, 0U);
}

TEST_F(RecoveryLog, PassesAGapOnlyWithALaterOffsetOrTheAnswerToALaterPing) {
  for (const bool end_all : {false, true}) {
    recovery_tail away(log), early_ping(log), late_ping(log), reading(log);
    const auto before = log.emit({&away, &early_ping, &late_ping, &reading});
    recovery_log::disconnected(away);
    log.pinged(early_ping);
    log.set_gaps(end_all ? 2 : 1, end_all);
    log.pinged(late_ping);
    const auto after = log.emit({&away, &reading});
    for (auto* one : {&early_ping, &late_ping}) log.ponged(*one);
    for (auto* one : {&early_ping, &late_ping, &reading}) recovery_log::disconnected(*one);

    EXPECT_FALSE(log.confirm(away, after));
    EXPECT_FALSE(log.confirm(early_ping, before));
    EXPECT_EQ(log.confirm(late_ping, before), !end_all);
    EXPECT_FALSE(log.confirm(reading, before));
    EXPECT_EQ(log.confirm(reading, after), !end_all);
  }
}

// Events emitted before the stamp come from the old lane, and later ones from the new lane, in
// whatever order each lane saw them.
TEST_F(RecoveryLog, MovesATailToAnotherLaneWithoutGapOrDuplicate) {
  constexpr std::uint64_t moved = 5;
  for (int round = 0; round < 200; ++round) {
    recovery_tail from(log), to(other_log);
    offset_list expected, later;
    for (int i = 0; i < 10; ++i) {
      const auto stamp = random.below(10);
      const auto there = log.emit({&from}, 5, stamp);
      const auto here = other_log.emit({&to}, 5, stamp);
      stamp < moved ? expected.push_back(there) : later.push_back(here);
    }
    other_log.prepend(
        to, log.carry(from, [](const auto& of) { return of.number < moved; }),
        [](const auto& of) { return of.number >= moved; }, log.now);
    expected.insert(expected.end(), later.begin(), later.end());
    ASSERT_EQ(other_log.since(to, no_offset), expected);
  }
}

TEST_F(RecoveryLog, StoresAnEventOnceForAllTailsThatMove) {
  log.emit({&tail}, 1000);
  std::deque<recovery_tail> moved;
  for (int i = 0; i < 100; ++i)
    other_log.prepend(moved.emplace_back(other_log), log.carry(tail, any_event), any_event,
                      log.now);
  EXPECT_EQ(other_log.bytes(), log.bytes());
  EXPECT_EQ(totals.bytes, log.bytes());
}

TEST_F(RecoveryLog, SendsAnEventOnceToANodeAndHidesNoMissingOne) {
  const offset_list all{log.emit({&tail}, 1000), log.emit({&tail}, 1000)};
  session_recovery::session_states states{{{all[0], true, {}}, {all[1], true, {}}}, {{}}};
  tail_writer writer;
  writer.write(*log.carry(tail, any_event), states.sessions[0]);
  sent_events sent;
  const auto ahead = sent.send({1, 1}, writer.events(), log.now);
  EXPECT_TRUE(sent.send({1, 1}, writer.events(), log.now).empty());
  EXPECT_EQ(sent.send({2, 2}, writer.events(), log.now), ahead);

  for (const std::size_t bytes_max : {4000U, 2000U}) {
    received_events received(bytes_max);
    for (const auto& one : ahead.at(0).events) received.read(one, log.now);
    std::vector<event_ptr> events;
    for (const auto& one : states.events) events.push_back(received.read(one, log.now));
    recovery_tail moved(other_log);
    other_log.prepend(moved, read_tail(states.sessions[0], states, events), any_event, log.now);

    EXPECT_EQ(other_log.since(moved, no_offset).has_value(), bytes_max == 4000);
    EXPECT_EQ(other_log.since(moved, all[0]), offset_list{all[1]});
    EXPECT_EQ(received.expire(log.now + received_events::keep_for()), time_point::max());
  }
}

TEST_F(RecoveryLog, SelectsEachAwaySessionOnce) {
  const char keys[5] = {};
  const void* in[] = {&keys[1], &keys[2]};
  const void* not_in[] = {&keys[3]};
  away_sessions away;
  const auto put = [&] {
    const session_id pid(random, node_tag{}, lane_index{0});
    away.put(
        std::make_unique<recovery_session>(log, pid, socket_id(random, node_tag{}, lane_index{0})),
        keys, in);
    return pid;
  };
  const auto gone = put();
  const auto id = away.find(put())->id;
  const auto other = away.take(gone)->id;
  EXPECT_EQ(away.take(gone), nullptr);
  const auto count = [&](recovery_selection to) {
    if (to.nsp == nullptr) to.nsp = keys;
    int found = 0;
    away.select(to, [&](const recovery_session&) { ++found; });
    return found;
  };
  EXPECT_EQ(count({.rooms = in, .ids = {&id, 1}}), 1);
  EXPECT_EQ(count({.ids = {&id, 1}}), 1);
  EXPECT_EQ(count({.nsp = &keys[4], .whole_nsp = true, .ids = {&id, 1}}), 0);
  EXPECT_EQ(count({.rooms = not_in, .ids = {&other, 1}}), 0);
  EXPECT_EQ(count({.whole_nsp = true, .except = in}), 0);
  EXPECT_EQ(count({.whole_nsp = true, .except_ids = {&id, 1}}), 0);
  EXPECT_EQ(count({.whole_nsp = true, .except = not_in, .except_ids = {&other, 1}}), 1);
}

TEST_F(RecoveryLog, ShrinksTheAccountThatHoldsMostAndCountsASharedEventOnce) {
  std::deque<recovery_tail> others;
  std::vector<recovery_tail*> crowd;
  for (int i = 0; i < 100; ++i) {
    crowd.push_back(&others.emplace_back(log));
    others.back().account = account_id{1};
    others.emplace_back(log).account = account_id{2};
    log.emit({&others.back()}, 1000);
  }
  log.emit(crowd, 5000);
  log.emit({&tail}, 10'000);
  log.shrink_to(50'000);
  log.sweep(log.now);
  EXPECT_LE(log.bytes(), 50'000U);
  EXPECT_EQ(tail.size(), 1U);
  for (const recovery_tail* one : crowd) EXPECT_EQ(one->size(), 1U);
}

}  // namespace
}  // namespace gossamer::detail
