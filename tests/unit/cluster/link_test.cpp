#include "tests/unit/cluster/fixture.hpp"

namespace gossamer::cluster {
namespace {

TEST(BatchQueue, MakesOneBatchPerTurn) {
  batch_queue q(10 * small_bytes, {});
  EXPECT_EQ(q.due(), time_point::max());
  for (std::uint32_t i = 0; i < 3; ++i) q.push(small(i), 0, t0);
  EXPECT_EQ(q.due(), t0);
  EXPECT_EQ(q.take().size(), 3U);
  EXPECT_TRUE(q.empty());
  EXPECT_EQ(q.size_bytes(), 0U);
}

TEST(BatchQueue, SplitsBatchesAtTheirSizeAndKeepsTheOrder) {
  batch_queue q(2 * small_bytes, {});
  for (std::uint32_t i = 0; i < 5; ++i) q.push(small(i), 0, t0);
  std::vector<batch_queue::waiting> all;
  for (const std::size_t expected : {2, 2, 1}) {
    EXPECT_EQ(q.next_bytes(), expected * small_bytes);
    const auto batch = q.take();
    EXPECT_EQ(batch.size(), expected);
    all.insert(all.end(), batch.begin(), batch.end());
  }
  for (std::uint32_t i = 0; i < 5; ++i) EXPECT_EQ(all[i].record, small(i));
}

TEST(BatchQueue, WaitsForTheDelayUnlessTheBatchIsFull) {
  batch_queue q(3 * small_bytes, 5ms);
  q.push(small(0), 0, t0);
  q.push(small(1), 0, t0 + 4ms);
  EXPECT_EQ(q.due(), t0 + 5ms);
  q.push(small(2), 0, t0 + 4ms);
  EXPECT_LE(q.due(), t0 + 4ms);
}

TEST(BatchQueue, SendsAMessageLargerThanABatchAlone) {
  batch_queue q(small_bytes, {});
  q.push(record_of(carried{layer::actors, bytes(std::string(1000, 'x'))}), 0, t0);
  q.push(small(1), 0, t0);
  EXPECT_EQ(q.take().size(), 1U);
  EXPECT_EQ(q.take().size(), 1U);
}

class Link : public ::testing::Test {
 protected:
  error_code push(std::uint32_t number, priority how = priority::data) {
    return out_.push(small(number), 0, how, t0);
  }
  Link() { out_.open(version_max, tight().window_bytes); }
  /// Credit for that many small messages, of which so many have arrived.
  static credit freed(std::uint64_t count, std::uint64_t arrived) {
    return {1, arrived, 0, 0, count * small_bytes};
  }
  /// Sends what the window allows, and passes it to the receiver.
  std::vector<numbered> pass(time_point now = t0) {
    std::vector<numbered> all;
    for (const bytes& content : out_.flush(now)) {
      auto arrived = in_.accept(decode(content.view()).value(), now);
      EXPECT_TRUE(arrived.has_value());
      missed_ += arrived->lost;
      for (auto& m : arrived->messages) all.push_back(std::move(m));
    }
    in_.handed_over();
    return all;
  }
  outgoing_link out_{tight(), version_max, 1};
  incoming_link in_{tight()};
  std::uint64_t missed_ = 0;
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
  EXPECT_EQ(out_.granted(*c, t0), outgoing_link::damage{});
  const auto next = pass();
  ASSERT_EQ(next.size(), 2U);
  EXPECT_EQ(number_of(next[0].what), 4U);
}

TEST_F(Link, GivesCreditForConsumedMessagesInAnyOrder) {
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  ASSERT_EQ(pass().size(), 4U);
  for (const std::uint64_t n : {1, 2, 3}) in_.consumed({1, n}, t0);  // 0 is held
  const auto c = in_.due(t0);
  ASSERT_TRUE(c);
  EXPECT_EQ(*c, freed(3, 4));
  EXPECT_EQ(out_.granted(*c, t0), outgoing_link::damage{});
  EXPECT_EQ(out_.flying_bytes(), small_bytes);
  EXPECT_EQ(pass().size(), 2U);  // the next batch has one more, for which there is no space
  in_.consumed({1, 0}, t0);
  EXPECT_EQ(in_.outstanding_bytes(), 2 * small_bytes);
}

TEST_F(Link, SendsNothingBeforeItKnowsTheWindow) {
  outgoing_link out(tight(), version_max, 1);
  ASSERT_FALSE(out.push(small(0), 0, priority::data, t0));
  EXPECT_TRUE(out.flush(t0 + 1h).empty());
  EXPECT_EQ(out.wake(), time_point::max());
  out.open(version_min, 1000);
  const auto batches = out.flush(t0 + 1h);
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_EQ(decode(batches[0].view())->head.version, version_min);
}

TEST_F(Link, DropsDataForALaneThatStandsStill) {
  const auto held = lane_index{3};
  const auto other = lane_index{4};
  const auto later = t0 + tight().lane_patience;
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
  EXPECT_EQ(out_.granted(*c, t0), (outgoing_link::damage{0, 1}));
  EXPECT_EQ(out_.granted(*c, t0), outgoing_link::damage{});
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
  const auto still_at = t0 + tight().lane_patience;
  EXPECT_LE(in_.wake(), still_at);
  const auto c = in_.due(still_at);
  ASSERT_TRUE(c);
  EXPECT_EQ(c->free_bytes, 2 * small_bytes);
  EXPECT_EQ(out_.granted(*c, still_at), outgoing_link::damage{});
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
  const bytes large = record_of(carried{layer::actors, bytes(std::string(1000, 'x'))});
  ASSERT_FALSE(out_.push(large, 0, priority::data, t0));
  EXPECT_TRUE(pass().empty());
  const auto asking = decode(out_.flush(t0 + 1s).at(0).view());
  EXPECT_EQ(in_.queried(std::get<credit_query>(asking->of_the_link.at(0))), 0U);
  EXPECT_EQ(out_.granted(*in_.due(t0 + 1s), t0 + 1s), outgoing_link::damage{});
  EXPECT_EQ(pass(t0 + 1s).size(), 1U);
}

TEST_F(Link, ConfirmsMessagesOnlyWhenTheirLanesAreKnown) {
  ASSERT_FALSE(push(0));
  (void)in_.accept(decode(out_.flush(t0).at(0).view()).value(), t0);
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
  for (const numbered& m : pass()) heads.push_back(m.head);
  EXPECT_EQ(heads, (std::vector<std::uint64_t>{7, 7, 7, 8}));
}

TEST_F(Link, RefusesMessagesWhenFullAndReportsWhenThereIsSpace) {
  for (std::uint32_t i = 0; i < 8; ++i) ASSERT_FALSE(push(i));
  EXPECT_EQ(push(8), errc::link_full);
  EXPECT_TRUE(out_.degraded());
  EXPECT_FALSE(push(9, priority::control));
  EXPECT_FALSE(push(10, priority::control));
  EXPECT_EQ(push(11, priority::control), errc::link_full);
  EXPECT_EQ(out_.counters().refused, 2U);
  ASSERT_EQ(pass().size(), 4U);
  EXPECT_TRUE(out_.degraded());  // six wait, more than half of eight
  for (const std::uint64_t n : {0, 1, 2, 3}) in_.consumed({1, n}, t0);
  EXPECT_EQ(out_.granted(freed(4, 4), t0), outgoing_link::damage{});
  ASSERT_EQ(pass().size(), 4U);
  EXPECT_FALSE(out_.degraded());
}

TEST_F(Link, DropsOptionalMessagesAsSoonAsOthersWait) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i, priority::optional));
  ASSERT_EQ(pass().size(), 4U);
  ASSERT_FALSE(push(4));
  EXPECT_EQ(push(5, priority::optional), errc::dropped);
  EXPECT_EQ(out_.counters().dropped, 1U);
  EXPECT_FALSE(push(6));
}

TEST_F(Link, AcceptsOneMessageOfAnySizeWhenEmpty) {
  const bytes large = record_of(carried{layer::actors, bytes(std::string(1000, 'x'))});
  ASSERT_FALSE(out_.push(large, 0, priority::data, t0));
  EXPECT_EQ(push(1), errc::link_full);
  EXPECT_EQ(pass().size(), 1U);
  ASSERT_FALSE(push(1));
  EXPECT_TRUE(pass().empty());  // until that one is consumed
}

TEST_F(Link, AsksAgainForLostCredit) {
  for (std::uint32_t i = 0; i < 6; ++i) ASSERT_FALSE(push(i));
  for (const auto& m : pass()) in_.consumed({1, m.sequence}, t0);
  ASSERT_TRUE(in_.due(t0));  // and never arrives
  EXPECT_EQ(out_.wake(), t0 + 1s);
  const auto asking = out_.flush(t0 + 1s);
  ASSERT_EQ(asking.size(), 1U);
  const auto b = decode(asking[0].view());
  EXPECT_EQ(b->count, 0U);
  ASSERT_EQ(b->of_the_link, std::vector<message>{(credit_query{1, 4, 4 * small_bytes})});
  EXPECT_EQ(in_.queried(std::get<credit_query>(b->of_the_link[0])), 0U);
  EXPECT_EQ(*in_.due(t0 + 1s), freed(4, 4));
  EXPECT_EQ(out_.granted(freed(4, 4), t0 + 1s), outgoing_link::damage{});
  EXPECT_EQ(pass(t0 + 1s).size(), 2U);
}

TEST_F(Link, ReportsTheNumberOfLostMessagesAtBothEnds) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  EXPECT_EQ(out_.flush(t0).size(), 2U);  // both batches are lost
  const auto asking = decode(out_.flush(t0 + 1s).at(0).view());
  EXPECT_EQ(in_.queried(std::get<credit_query>(asking->of_the_link.at(0))), 4U);
  EXPECT_EQ(out_.granted(*in_.due(t0 + 1s), t0 + 1s), (outgoing_link::damage{4, 0}));
  EXPECT_EQ(out_.counters().lost, 4U);
  EXPECT_EQ(out_.flying_bytes(), 0U);
  ASSERT_FALSE(push(4));
  EXPECT_EQ(pass().size(), 1U);
  EXPECT_EQ(missed_, 0U);
}

TEST_F(Link, DeliversNothingTwice) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  const auto batches = out_.flush(t0);
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(in_.accept(decode(batches[1].view()).value(), t0)->lost, 2U);
  EXPECT_TRUE(in_.accept(decode(batches[1].view()).value(), t0)->messages.empty());
  EXPECT_TRUE(in_.accept(decode(batches[0].view()).value(), t0)->messages.empty());
  EXPECT_EQ(in_.counters().duplicates, 4U);
}

TEST_F(Link, StartsANewSessionAfterALostConnection) {
  for (std::uint32_t i = 0; i < 4; ++i) ASSERT_FALSE(push(i));
  const auto old = out_.flush(t0);
  ASSERT_FALSE(push(4));
  EXPECT_EQ(out_.connection_lost(2), 4U);
  EXPECT_EQ(pass().size(), 1U);
  EXPECT_TRUE(in_.accept(decode(old[0].view()).value(), t0)->messages.empty());
  EXPECT_EQ(out_.granted(freed(4, 4), t0), outgoing_link::damage{});
  EXPECT_EQ(out_.counters().odd_credits, 1U);
  in_.consumed({1, 0}, t0);  // belongs to the old session, so it does not count for the new one
  EXPECT_EQ(in_.due(t0 + 1s)->free_bytes, 0U);
}

TEST_F(Link, IgnoresCreditForMessagesThatWereNotSent) {
  ASSERT_FALSE(push(0));
  EXPECT_EQ(pass().size(), 1U);
  for (const credit& c : {credit{1, 9, 0, 0, 0}, credit{1, 1, 9, 0, 0}, credit{1, 1, 0, 9, 0},
                          credit{1, 1, 0, 0, small_bytes + 1}}) {
    EXPECT_EQ(out_.granted(c, t0), outgoing_link::damage{});
  }
  EXPECT_EQ(out_.counters().odd_credits, 4U);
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
  EXPECT_EQ(in->lost, 0U);
  EXPECT_EQ(in_.counters().skipped, 1U);
  in_.handed_over();
  EXPECT_EQ(in_.due(t0 + 1s), (credit{1, 2, 0, 0, 5}));
}

}  // namespace
}  // namespace gossamer::cluster
