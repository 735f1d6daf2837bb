#include "tests/unit/cluster/fixture.hpp"

namespace gossamer::cluster {
namespace {

class Link : public ::testing::Test {
 protected:
  error_code push(std::uint32_t number, priority how = priority::data) {
    return out_.push(small(number), 0, how, t0);
  }
  Link() {
    out_.open(version_max, tight().window_bytes);
    resume(t0);
  }
  /// The first heartbeat on a connection, and its answer.
  void resume(time_point now) {
    out_.ask_for_credit();
    EXPECT_TRUE(pass(now).empty());
    EXPECT_EQ(out_.granted(in_.due(now).value(), now), 0U);
    if (out_.queued_count() != 0) return;
    EXPECT_TRUE(pass(now).empty());
    EXPECT_TRUE(in_.due(now));
  }
  /// Credit for that many small messages, of which so many have arrived.
  static credit freed(std::uint64_t count, std::uint64_t arrived) {
    return {1, arrived, 0, 0, count * small_bytes};
  }
  /// Sends what the window allows, and passes it to the receiver.
  std::vector<numbered_message> pass(time_point now = t0) {
    std::vector<numbered_message> all;
    for (const batch_parts& parts : out_.flush(now)) {
      auto b = decode(joined(parts)).value();
      for (const message& m : b.of_the_link) {
        const auto* const beat = std::get_if<heartbeat>(&m);
        if (beat != nullptr && in_.heard(*beat).lost != 0) gaps_.push_back(beat->cause);
      }
      auto arrived = in_.accept(std::move(b), now);
      EXPECT_TRUE(arrived.has_value());
      for (auto& m : *arrived) all.push_back(std::move(m));
    }
    in_.handed_over();
    return all;
  }
  outgoing_link out_{tight(), version_max, 1};
  incoming_link in_{tight()};
  std::vector<gap_cause> gaps_;
};

TEST_F(Link, SendsInOrderAndStopsAtTheWindow) {
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  EXPECT_EQ(pass().size(), 4U);
  EXPECT_EQ(out_.flying_bytes(), 4 * small_bytes);
  EXPECT_TRUE(out_.flush(t0).empty());
  EXPECT_EQ(out_.queued_count(), 4U);
}

TEST_F(Link, ContinuesWhenTheReceiverHasConsumed) {
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  const auto first = pass();
  EXPECT_FALSE(in_.due(t0 + 50ms));
  in_.consumed({1, 0}, t0);
  in_.consumed({1, 1}, t0);
  const auto c = in_.due(t0);
  ASSERT_TRUE(c);
  EXPECT_EQ(*c, freed(2, 4));
  EXPECT_EQ(out_.granted(*c, t0), 0U);
  const auto next = pass();
  ASSERT_EQ(next.size(), 2U);
  EXPECT_EQ(number_of(next[0].content), 4U);
}

TEST_F(Link, GivesCreditForConsumedMessagesInAnyOrder) {
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(pass().size(), 4U);
  for (const std::uint64_t n : {1, 2, 3}) in_.consumed({1, n}, t0);  // 0 is held
  const auto c = in_.due(t0);
  ASSERT_TRUE(c);
  EXPECT_EQ(*c, freed(3, 4));
  EXPECT_EQ(out_.granted(*c, t0), 0U);
  EXPECT_EQ(out_.flying_bytes(), small_bytes);
  EXPECT_EQ(pass().size(), 3U);
  in_.consumed({1, 0}, t0);
  EXPECT_EQ(in_.outstanding_bytes(), 3 * small_bytes);
}

TEST_F(Link, SendsNothingBeforeItKnowsTheWindow) {
  outgoing_link out(tight(), version_max, 1);
  ASSERT_FALSE(out.push(small(0), 0, priority::data, t0));
  EXPECT_TRUE(out.flush(t0 + 1h).empty());
  EXPECT_EQ(out.wake(), time_point::max());
  out.open(version_min, 1000);
  const auto batches = out.flush(t0 + 1h);
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_EQ(decode(joined(batches[0]))->head.version, version_min);
}

TEST_F(Link, DropsDataForALaneThatStandsStill) {
  const auto held = lane_index{3};
  const auto other = lane_index{4};
  const auto later = t0 + tight().lane_timeout;
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(pass().size(), 4U);
  const lane_set both = set_of(held) | set_of(other);
  EXPECT_EQ(in_.assign({1, 0}, both, priority::data, t0), both);
  EXPECT_EQ(in_.assign({1, 1}, both, priority::data, t0), both);
  // Now half of the window is with lanes.
  EXPECT_EQ(in_.assign({1, 2}, set_of(held), priority::data, later), lane_set{0});
  EXPECT_EQ(in_.assign({1, 3}, set_of(held), priority::control, later), set_of(held));
  EXPECT_EQ(in_.held_bytes(held), 3 * small_bytes);
  in_.consumed({1, 0}, t0, set_of(other));
  in_.consumed({1, 1}, t0, set_of(other));
  EXPECT_EQ(in_.held_bytes(other), 0U);
  EXPECT_EQ(in_.outstanding_bytes(), 3 * small_bytes);
  EXPECT_EQ(in_.counters().dropped, 1U);
  // The sender learns of it, and others can use the rest of the window.
  const auto c = in_.due(t0 + 100ms);
  ASSERT_TRUE(c);
  EXPECT_EQ(*c, (credit{1, 4, 0, 1, small_bytes}));
  EXPECT_EQ(out_.granted(*c, t0), 1U);
  EXPECT_EQ(out_.granted(*c, t0), 0U);
  for (const std::uint64_t n : {0, 1, 3}) in_.consumed({1, n}, t0, set_of(held));
  EXPECT_EQ(in_.held_bytes(held), 0U);
  EXPECT_EQ(in_.outstanding_bytes(), 0U);
}

/// A lane that turns can have all of the window. If it then stands still, the others get half of
/// it.
TEST_F(Link, WaitsForABusyLaneAndNotForOneThatStandsStill) {
  const auto busy = set_of(lane_index{0});
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  for (const auto& m : pass()) {
    EXPECT_EQ(in_.assign({1, m.sequence}, busy, priority::data, t0), busy);
  }
  EXPECT_TRUE(pass().empty());
  EXPECT_EQ(in_.due(t0 + 100ms)->free_bytes, 0U);
  const auto still_at = t0 + tight().lane_timeout;
  EXPECT_LE(in_.wake(), still_at);
  const auto c = in_.due(still_at);
  ASSERT_TRUE(c);
  EXPECT_EQ(c->free_bytes, 2 * small_bytes);
  EXPECT_EQ(out_.granted(*c, still_at), 0U);
  const auto more = pass(still_at);
  ASSERT_EQ(more.size(), 2U);
  EXPECT_EQ(in_.assign({1, 4}, busy, priority::data, still_at), lane_set{0});
  EXPECT_EQ(in_.assign({1, 5}, 2, priority::data, still_at), lane_set{2});
  // Each message gives its bytes back once.
  for (std::uint64_t n = 0; n < 6; ++n) in_.consumed({1, n}, still_at);
  EXPECT_EQ(in_.outstanding_bytes(), 0U);
  EXPECT_EQ(in_.due(still_at + 1s)->free_bytes, 6 * small_bytes);
}

TEST_F(Link, LetsALargeMessagePassALaneThatStandsStill) {
  ASSERT_FALSE(push(0));
  ASSERT_EQ(pass().size(), 1U);
  EXPECT_EQ(in_.assign({1, 0}, 1, priority::data, t0), 1U);
  const bytes large = record_of(layer_message{layer::actors, bytes(std::string(1000, 'x'))});
  ASSERT_FALSE(out_.push(large, 0, priority::data, t0));
  EXPECT_TRUE(pass().empty());
  EXPECT_TRUE(pass(t0 + 1s).empty());  // a heartbeat
  EXPECT_EQ(out_.granted(*in_.due(t0 + 1s), t0 + 1s), 0U);
  EXPECT_EQ(pass(t0 + 1s).size(), 1U);
}

TEST_F(Link, ConfirmsMessagesOnlyWhenTheirLanesAreKnown) {
  ASSERT_FALSE(push(0));
  (void)in_.accept(decode(joined(out_.flush(t0).at(0))).value(), t0);
  EXPECT_EQ(in_.due(t0 + 1s)->position, 0U);
  in_.handed_over();
  EXPECT_EQ(in_.assign({1, 0}, 1, priority::data, t0), 1U);
  EXPECT_EQ(in_.due(t0 + 2s)->position, 1U);
}

TEST_F(Link, CarriesTheDirectoryHeadOfEachMessage) {
  for (const std::uint64_t head : {7, 7, 7, 8}) {
    ASSERT_FALSE(out_.push(small(0), head, priority::data, t0));
  }
  std::vector<std::uint64_t> heads;
  for (const numbered_message& m : pass()) heads.push_back(m.head);
  EXPECT_EQ(heads, (std::vector<std::uint64_t>{7, 7, 7, 8}));
}

TEST_F(Link, SplitsBatchesAtTheirSize) {
  for (std::uint32_t i = 0; i < 3; ++i) ASSERT_FALSE(push(i));
  std::vector<std::uint64_t> counts;
  for (const auto& parts : out_.flush(t0)) counts.push_back(decode(joined(parts))->count);
  EXPECT_EQ(counts, (std::vector<std::uint64_t>{2, 1}));
}

TEST_F(Link, SlowsTheSourceOnlyWhileThePeerMakesProgress) {
  for (std::uint32_t i = 0; i < 16; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(pass().size(), 4U);
  EXPECT_GT(out_.pressure(t0), tight().queue_bytes_max);
  const auto stalled_at = t0 + tight().stalled_after;
  EXPECT_EQ(out_.progress_deadline(t0), stalled_at);
  EXPECT_EQ(out_.pressure(stalled_at), 0U);
  EXPECT_FALSE(out_.overflows(stalled_at));
  EXPECT_TRUE(out_.overflows(t0 + tight().reconnect_within));
  in_.consumed({1, 0}, stalled_at);
  (void)out_.granted(in_.due(stalled_at).value(), stalled_at);
  EXPECT_GT(out_.pressure(stalled_at), tight().queue_bytes_max);
  EXPECT_FALSE(out_.overflows(t0 + tight().reconnect_within));
}

TEST_F(Link, OverflowsAtItsHardLimitWhateverThePeerDoes) {
  for (std::uint32_t i = 0; i < 24; ++i) ASSERT_FALSE(push(i));
  EXPECT_FALSE(out_.overflows(t0));
  ASSERT_FALSE(push(24));
  EXPECT_TRUE(out_.overflows(t0));
}

TEST_F(Link, DropsOptionalMessagesAsSoonAsOthersWait) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i, priority::optional));
  ASSERT_EQ(pass().size(), 4U);
  ASSERT_FALSE(push(4));
  EXPECT_EQ(push(5, priority::optional), errc::dropped);
  EXPECT_EQ(out_.counters().dropped, 1U);
  EXPECT_FALSE(push(6));
}

TEST_F(Link, SendsAMessageLargerThanTheWindowAlone) {
  const bytes large = record_of(layer_message{layer::actors, bytes(std::string(1000, 'x'))});
  ASSERT_FALSE(out_.push(large, 0, priority::data, t0));
  ASSERT_FALSE(push(1));
  EXPECT_EQ(pass().size(), 1U);
  EXPECT_TRUE(pass().empty());  // until that one is consumed
}

TEST_F(Link, AsksAgainForLostCredit) {
  for (std::uint32_t i = 0; i < 6; ++i) ASSERT_FALSE(push(i));
  for (const auto& m : pass()) in_.consumed({1, m.sequence}, t0);
  ASSERT_TRUE(in_.due(t0));  // and never arrives
  EXPECT_EQ(out_.wake(), t0 + 1s);
  EXPECT_TRUE(pass(t0 + 1s).empty());  // a heartbeat
  EXPECT_EQ(*in_.due(t0 + 1s), freed(4, 4));
  EXPECT_EQ(out_.granted(freed(4, 4), t0 + 1s), 0U);
  EXPECT_EQ(pass(t0 + 1s).size(), 2U);
}

TEST_F(Link, ResendsWhatABrokenConnectionHasLost) {
  for (std::uint32_t i = 0; i < 2; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(pass().size(), 2U);  // their credit is lost
  for (std::uint32_t i = 2; i < 4; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(out_.flush(t0).size(), 1U);  // and this batch
  out_.connection_lost();
  EXPECT_FALSE(out_.is_working());
  resume(t0);
  const auto again = pass();
  ASSERT_EQ(again.size(), 2U);
  EXPECT_EQ(number_of(again[0].content), 2U);
  EXPECT_EQ(out_.counters().resent, 2U);
  EXPECT_TRUE(gaps_.empty());
}

TEST_F(Link, DeliversNothingTwice) {
  for (std::uint32_t i = 0; i < 2; ++i) ASSERT_FALSE(push(i));
  const auto b = decode(joined(out_.flush(t0).at(0))).value();
  EXPECT_EQ(in_.accept(b, t0)->size(), 2U);
  EXPECT_TRUE(in_.accept(b, t0)->empty());
  EXPECT_EQ(in_.counters().duplicates, 2U);
}

TEST_F(Link, RefusesABatchAfterAMissingOne) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  const auto batches = out_.flush(t0);
  EXPECT_EQ(in_.accept(decode(joined(batches.at(1))).value(), t0).error(), errc::out_of_order);
}

TEST_F(Link, TellsThePeerOnceWhyItHasDiscardedMessages) {
  for (std::uint32_t i = 0; i < 6; ++i) ASSERT_FALSE(push(i));
  EXPECT_EQ(out_.discard(gap_cause::overflow), 6U);
  ASSERT_FALSE(push(6));
  EXPECT_TRUE(pass().empty());  // the discarded ones use the window until the peer answers
  (void)out_.granted(in_.due(t0).value(), t0);
  EXPECT_EQ(number_of(pass(t0 + 1s).at(0).content), 6U);
  EXPECT_EQ(gaps_, std::vector{gap_cause::overflow});
}

TEST_F(Link, ShowsAGapEvenIfNothingWaited) {
  EXPECT_EQ(out_.discard(gap_cause::partition), 0U);
  EXPECT_TRUE(pass().empty());
  EXPECT_EQ(gaps_, std::vector{gap_cause::partition});
}

TEST_F(Link, IgnoresCreditForMessagesThatWereNotSent) {
  ASSERT_FALSE(push(0));
  EXPECT_EQ(pass().size(), 1U);
  for (const credit& c :
       {credit{1, 9, 0, 0, 0}, credit{1, 1, 0, 9, 0}, credit{1, 1, 0, 0, small_bytes + 1}}) {
    EXPECT_EQ(out_.granted(c, t0), 0U);
  }
  EXPECT_EQ(out_.counters().odd_credits, 3U);
  EXPECT_EQ(out_.flying_bytes(), small_bytes);
}

TEST_F(Link, RefusesAPeerThatIgnoresItsCredit) {
  std::vector<bytes> many(3, small(0));
  ASSERT_TRUE(in_.accept(decode(make_batch({version_max, 1, 0}, many).view()).value(), t0));
  EXPECT_EQ(in_.accept(decode(make_batch({version_max, 1, 3}, many).view()).value(), t0).error(),
            errc::over_window);
}

TEST_F(Link, UnknownMessagesUseANumberButNoCredit) {
  const std::vector records{bytes(std::string_view("\xc8\x00\x00\x00\x00", 5)), small(1)};
  const auto in = in_.accept(decode(make_batch({version_max, 1, 0}, records).view()).value(), t0);
  EXPECT_TRUE(in.has_value());
  EXPECT_EQ(in_.counters().skipped, 1U);
  in_.handed_over();
  EXPECT_EQ(in_.due(t0 + 1s), (credit{1, 2, 0, 0, 5}));
}

TEST_F(Link, ADeferredMessageWaitsForItsDeadline) {
  ASSERT_FALSE(push(1, priority::deferred));
  out_.send_by(t0 + 200ms);
  EXPECT_EQ(out_.wake(), t0 + 200ms);
  EXPECT_TRUE(pass(t0 + 199ms).empty());
  EXPECT_EQ(pass(t0 + 200ms).size(), 1U);
  EXPECT_EQ(out_.wake(), t0 + 1s);
}

TEST_F(Link, ADeferredMessageGoesAheadOfTheNextOtherOne) {
  ASSERT_FALSE(push(1, priority::deferred));
  ASSERT_FALSE(push(2));
  const auto all = pass();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(number_of(all[0].content), 1U);
}

TEST_F(Link, ADeferredMessageGoesWithTheHeartbeatOrWhenABatchIsFull) {
  ASSERT_FALSE(push(1, priority::deferred));
  EXPECT_TRUE(pass(t0 + 999ms).empty());
  EXPECT_EQ(pass(t0 + 1s).size(), 1U);
  ASSERT_FALSE(push(2, priority::deferred));
  ASSERT_FALSE(push(3, priority::deferred));
  EXPECT_EQ(pass(t0 + 1s).size(), 2U);
}

TEST_F(Link, BookkeepingGetsItsCreditOnlyAfterTheNextHeartbeat) {
  ASSERT_FALSE(out_.push(record_of(barrier{"/", 1}), 0, priority::paced, t0));
  ASSERT_EQ(pass().size(), 1U);
  EXPECT_EQ(in_.wake(), time_point::max());
  EXPECT_TRUE(pass(t0 + 1s).empty());
  EXPECT_EQ(out_.granted(in_.due(t0 + 1s).value(), t0 + 1s), 0U);
  EXPECT_EQ(out_.unconfirmed(), 0U);
  EXPECT_EQ(out_.flying_bytes(), 0U);
}

TEST_F(Link, TheWaitForSuchCreditDoesNotCountTowardsAStall) {
  ASSERT_FALSE(out_.push(record_of(barrier{"/", 1}), 0, priority::paced, t0));
  ASSERT_FALSE(out_.push(small(1), 0, priority::data, t0 + 900ms));
  EXPECT_FALSE(out_.is_stalled(t0 + 2399ms));
  EXPECT_TRUE(out_.is_stalled(t0 + 2400ms));
}

TEST_F(Link, AMessageThatNeedsTheWholeWindowAsksForSuchCredit) {
  out_.open(version_max, 1000);
  ASSERT_FALSE(out_.push(record_of(barrier{"/", 1}), 0, priority::paced, t0));
  ASSERT_EQ(pass().size(), 1U);
  ASSERT_TRUE(in_.due(t0));
  ASSERT_FALSE(out_.push(record_of(barrier{"/", 2}), 0, priority::paced, t0));
  const broadcast large{image_of(std::string(2000, ' ')), {}, {}};
  ASSERT_FALSE(out_.push(record_of(large), 0, priority::data, t0));
  EXPECT_EQ(pass().size(), 1U);
  EXPECT_EQ(out_.granted(in_.due(t0).value(), t0), 0U);
  EXPECT_EQ(pass().size(), 1U);
}

TEST_F(Link, MessagesThatAreAssignedTogetherEndTogether) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  const message_place first{1, pass().front().sequence};
  EXPECT_EQ(in_.assign(first, 0b11, priority::data, t0, 3), 0b11U);
  EXPECT_EQ(in_.held_bytes(lane_index{1}), 3 * small_bytes);
  in_.consumed_through(first, lane_index{0}, t0);
  EXPECT_EQ(in_.outstanding_bytes(), 4 * small_bytes);
  in_.consumed_through(first, lane_index{1}, t0);
  EXPECT_EQ(in_.outstanding_bytes(), small_bytes);
}

}  // namespace
}  // namespace gossamer::cluster
