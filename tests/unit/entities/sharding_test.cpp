#include "runtime/entities/sharding.hpp"

#include "runtime/base/field_codec.hpp"
#include "runtime/entities/moved_entities.hpp"
#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace gossamer::service_tests {
namespace {

/// One of two nodes, whose host writes down what it is told.
class sharding_node : public ::testing::Test, public sharding::driver {
 public:
  using statuses = std::map<std::uint64_t, call_status>;
  static constexpr call_limits limits{.calls_max = 3, .bytes_max = 100, .timeout = seconds(5)};

  sharding_node() { core.set_roster(roster_with({{there, service_state::present}}), t0); }

  void send(const node_id&, const entity_message& m) override { sent.push_back(m); }
  void execute(const call_ticket& ticket, shard_index, entity_call) override {
    running.push_back(ticket);
  }
  void stop_shard(shard_index) override {}
  void import(shard_index, bytes) override { ++imports; }
  void reload(shard_index) override { ++reloads; }
  void on_finished(std::uint64_t number, call_status status, bytes) override {
    EXPECT_TRUE(ended.emplace(number, status).second);
  }
  std::uint64_t wall_microseconds() override { return 1000; }

  /// A key of four bytes.
  std::string key_of(const node_id& owner) const {
    for (int i = 1000;; ++i) {
      if (core.owners().owner_of(shard_of(std::to_string(i))) == owner) return std::to_string(i);
    }
  }
  shard_claim claim() const { return all_of_kind<shard_claim>(sent).at(0); }
  void serve_here() { core.receive(there, claim_answer{claim().round}, t0); }
  void serve_there(std::uint64_t term) {
    core.receive(there, shards_served{{{shard_of(key_of(there)), term}}}, t0);
  }
  void call(std::uint64_t number, std::size_t size_bytes = 4) {
    core.call(number, key_of(there), bytes(std::string(size_bytes - 4, 'x')), t0);
  }
  void be_called(std::uint64_t number, std::size_t size_bytes = 4) {
    const std::string key = key_of(here);
    const bytes request(std::string(size_bytes - 4, 'x'));
    core.receive(there, entity_call{number, core.owners().term_of(shard_of(key)), key, request},
                 t0);
  }
  std::vector<std::uint64_t> numbers_sent() const {
    std::vector<std::uint64_t> numbers;
    for (const auto& one : all_of_kind<entity_call>(sent)) numbers.push_back(one.number);
    return numbers;
  }

  sharding core{*this, limits};
  std::vector<entity_message> sent;
  std::vector<call_ticket> running;
  statuses ended;
  std::size_t imports = 0;
  std::size_t reloads = 0;
};
using Sharding = sharding_node;

TEST_F(Sharding, TellsAMemberThatReturnsWhatItHasTakenOver) {
  core.set_roster(roster_with({}), t0);
  auto merged = roster_with({{there, service_state::present}});
  merged.merges = 1;

  core.set_roster(merged, t0);

  const auto told = all_of_kind<shards_served>(sent).at(0).shards;
  EXPECT_EQ(told.size(), shard_count - claim().shards.size());
  for (const auto& one : told) EXPECT_EQ(core.owners().owner_of(one.shard), there);
}

TEST_F(Sharding, ServesAfterAnAnswerThatTakesSeconds) {
  for (int second = 1; second <= 3; ++second) core.tick(t0 + seconds(second));
  EXPECT_EQ(all_of_kind<shard_claim>(sent).size(), 4U);

  core.receive(there, claim_answer{claim().round}, t0 + seconds(3));

  EXPECT_NE(core.owners().term_of(shard_of(key_of(here))), 0U);
}

// A store would accept the saves of both sides.
TEST_F(Sharding, ServesInAnotherTermThanANodeThatIsCutOffAtTheSameTime) {
  sharding other_side{*this, limits};

  core.set_roster(roster_with({}), t0);
  other_side.set_roster({there, true}, t0);

  EXPECT_GE(core.owners().term_of(0), wall_microseconds());
  EXPECT_GE(other_side.owners().term_of(0), wall_microseconds());
  EXPECT_NE(core.owners().term_of(0), other_side.owners().term_of(0));
}

TEST_F(Sharding, ServesInAnotherTermThanAnAbsentMemberWhoseIdHasTheSameLastBits) {
  const node_id similar{2, here.low + 1024};
  sharding other_side{*this, limits};

  core.set_roster({here, true, {}, 0, {similar}}, t0);
  other_side.set_roster({similar, true, {}, 0, {here}}, t0);

  EXPECT_GE(core.owners().term_of(0), wall_microseconds());
  EXPECT_GE(other_side.owners().term_of(0), wall_microseconds());
  EXPECT_NE(core.owners().term_of(0), other_side.owners().term_of(0));
}

TEST_F(Sharding, AnnouncesAShardThatItHasServedAloneOnlyAfterTheMerge) {
  core.set_roster(roster_with({}), t0);
  sent.clear();
  core.set_roster(roster_with({{there, service_state::present}}), t0);
  const shard_claim own = claim();

  core.receive(there, shard_claim{1, own.digest, {}}, t0);
  core.receive(there, claim_answer{own.round, 1, own.shards}, t0);
  be_called(1);
  EXPECT_TRUE(running.empty());
  EXPECT_TRUE(all_of_kind<shards_served>(sent).empty());

  core.receive(there, pull_end{own.shards[0], true}, t0);
  EXPECT_EQ(all_of_kind<shards_served>(sent).at(0).shards.size(), 1U);
}

TEST_F(Sharding, KnowsWhichCallsAndAnswersStayHere) {
  const entity_call own{1, 0, key_of(here)};
  EXPECT_FALSE(core.stays_here(own));
  serve_here();
  serve_there(7);
  sent.clear();
  EXPECT_FALSE(core.stays_here(entity_call{1, 0, key_of(there)}));
  EXPECT_FALSE(core.stays_here(entity_call{1, 0, own.key, {}, {"another entity"}}));

  ASSERT_TRUE(core.stays_here(own));
  core.call(own.number, own.key, {}, t0);
  be_called(2);
  EXPECT_FALSE(core.stays_here(running.at(1), call_status::done));
  EXPECT_FALSE(core.stays_here(running.at(0), call_status::wrong_term));
  ASSERT_TRUE(core.stays_here(running.at(0), call_status::done));
  core.on_executed(running.at(0), call_status::done, {}, t0);

  EXPECT_EQ(ended, (statuses{{1, call_status::done}}));
  EXPECT_TRUE(sent.empty());
}

TEST_F(Sharding, KnowsThatAnAnswerMayReleaseCallsForAnotherNode) {
  serve_here();
  const std::string key = key_of(here);
  core.call(1, key, {}, t0);
  core.leave(t0);
  core.call(2, key, {}, t0);

  EXPECT_FALSE(core.stays_here(running.at(0), call_status::done));
}

TEST_F(Sharding, ClaimsAgainWhatAnotherNodeServesToo) {
  serve_here();
  sent.clear();
  const shard_index shard = shard_of(key_of(here));

  core.receive(there, shards_served{{{shard, 5000}}}, t0);
  core.tick(t0 + seconds(1));

  EXPECT_EQ(claim().shards, std::vector{shard});
}

// The node that served meanwhile may have crashed, so no other node reports the shard.
TEST_F(Sharding, LoadsAgainAfterAMergeAtOnceAndInTheNextTerm) {
  serve_here();
  const std::size_t held = claim().shards.size();
  EXPECT_EQ(reloads, 0U);
  sent.clear();
  auto merged = roster_with({{there, service_state::present}});
  merged.merges = 1;

  core.set_roster(merged, t0);
  EXPECT_EQ(reloads, held);
  serve_here();
  EXPECT_EQ(reloads, 2 * held);
}

TEST(MovedEntities, KeepTheirBytesAndAreReadOnlyWhole) {
  const bytes part = write_entities({{"key", {9, 4, 300}, "{}", {}}});

  EXPECT_EQ(part.view(), std::string_view("\001\003key\011\001\002{}\000\004\254\002\000\000", 16));
  EXPECT_EQ(read_entities(part.view()).value().at(0).copy.created_in, 4U);
  EXPECT_EQ(read_entities(part.view()).value().at(0).copy.unsaved_calls, 300U);
  for (std::size_t size = 0; size < part.size(); ++size)
    EXPECT_FALSE(read_entities(part.view().substr(0, size))) << size;
}

TEST_F(Sharding, RefusesCallsBeyondTheirNumberUntilOneEnds) {
  serve_there(7);
  for (std::uint64_t number = 1; number <= 4; ++number) call(number);
  core.receive(there, entity_reply{1}, t0);
  call(5);

  EXPECT_EQ(ended, (statuses{{1, call_status::done}, {4, call_status::overloaded}}));
  EXPECT_EQ(numbers_sent(), (std::vector<std::uint64_t>{1, 2, 3, 5}));
}

TEST_F(Sharding, FinishesItsPullsAfterTheCloseAndBeginsNoOther) {
  const auto held = claim().shards;
  core.receive(there, claim_answer{claim().round, 0, held}, t0);
  const auto pulls = all_of_kind<shard_pull>(sent);
  ASSERT_EQ(pulls.size(), shard_ownership::pulls_max);
  core.close(t0);
  for (const shard_pull& one : pulls) {
    EXPECT_TRUE(core.owners().is_moving());
    core.receive(there, shard_part{one.shard, bytes("entities")}, t0);
    core.receive(there, pull_end{one.shard, true}, t0);
  }
  core.tick(t0 + seconds(5));

  EXPECT_EQ(imports, pulls.size());
  EXPECT_FALSE(core.owners().is_moving());
  EXPECT_EQ(all_of_kind<shard_pull>(sent), pulls);
  EXPECT_EQ(all_of_kind<shard_claim>(sent).size(), 1U);
}

TEST_F(Sharding, RefusesCallsBeyondTheirBytesUntilOneEnds) {
  serve_there(7);
  call(1, 60);
  call(2, 41);
  call(3, 40);
  core.receive(there, entity_reply{1}, t0);
  call(4, 60);

  EXPECT_EQ(ended, (statuses{{1, call_status::done}, {2, call_status::overloaded}}));
}

TEST_F(Sharding, RunsTwiceAsManyCallsAsItMakes) {
  serve_here();
  for (std::uint64_t number = 1; number <= 7; ++number) be_called(number);
  ASSERT_EQ(running.size(), 6U);
  core.on_executed(running[0], call_status::done, {}, t0);
  be_called(8);

  EXPECT_EQ(running.size(), 7U);
  EXPECT_EQ(all_of_kind<entity_reply>(sent),
            (std::vector<entity_reply>{{7, call_status::overloaded}, {1, call_status::done}}));
}

TEST_F(Sharding, RunsTwiceAsManyBytesAsItSends) {
  serve_here();
  be_called(1, 100);
  be_called(2, 100);
  be_called(3);

  EXPECT_EQ(all_of_kind<entity_reply>(sent),
            (std::vector<entity_reply>{{3, call_status::overloaded}}));
}

TEST_F(Sharding, SaysThatALateCallIsNotAppliedOnlyIfItWasNotSent) {
  serve_there(7);
  call(1);
  core.call(2, key_of(here), {}, t0);

  core.tick(t0 + limits.timeout - milliseconds(1));
  EXPECT_TRUE(ended.empty());
  core.tick(t0 + limits.timeout);

  EXPECT_EQ(ended, (statuses{{1, call_status::unknown}, {2, call_status::unavailable}}));
  EXPECT_EQ(numbers_sent(), std::vector<std::uint64_t>{1});
}

TEST_F(Sharding, DoesNotRepeatACallWhoseAnswerIsLost) {
  serve_there(7);
  call(1);

  core.lost(there, t0);
  serve_there(8);

  EXPECT_EQ(ended, (statuses{{1, call_status::unknown}}));
  EXPECT_EQ(numbers_sent(), std::vector<std::uint64_t>{1});
}

TEST_F(Sharding, RepeatsTheCallsOfAnEndedTermBeforeNewOnes) {
  serve_there(7);
  call(1);
  serve_there(8);
  call(2);

  core.receive(there, entity_reply{1, call_status::wrong_term}, t0);

  EXPECT_EQ(numbers_sent(), (std::vector<std::uint64_t>{1, 1, 2}));
  EXPECT_TRUE(ended.empty());
}

TEST_F(Sharding, CountsAStatusOfALaterReleaseAsUnknown) {
  serve_there(7);
  call(1);

  core.receive(there, entity_reply{1, static_cast<call_status>(200)}, t0);

  EXPECT_EQ(ended, (statuses{{1, call_status::unknown}}));
}

TEST_F(Sharding, EndsAndRefusesCallsWhenItIsClosed) {
  serve_here();
  call(1);

  core.close(t0);
  call(2);
  be_called(3);

  EXPECT_EQ(ended, (statuses{{1, call_status::unavailable}, {2, call_status::unavailable}}));
  EXPECT_EQ(all_of_kind<entity_reply>(sent),
            (std::vector<entity_reply>{{3, call_status::wrong_term}}));
}

TEST_F(Sharding, PullsOnlySomeShardsAtOnce) {
  core.receive(there, claim_answer{claim().round, 0, claim().shards}, t0);
  const auto pulls = all_of_kind<shard_pull>(sent);
  ASSERT_EQ(pulls.size(), shard_ownership::pulls_max);

  core.receive(there, pull_end{pulls[0].shard, true}, t0);

  EXPECT_EQ(all_of_kind<shard_pull>(sent).size(), shard_ownership::pulls_max + 1);
  EXPECT_NE(core.owners().term_of(pulls[0].shard), 0U);
  EXPECT_EQ(core.owners().term_of(pulls[1].shard), 0U);
}

TEST_F(Sharding, AnswersBusyForShardsThatItClaimsAndToANodeWithAnotherView) {
  const shard_index claimed = shard_of(key_of(here));
  const shard_index other = shard_of(key_of(there));

  core.receive(there, shard_claim{1, claim().digest, {claimed, other}}, t0);
  core.receive(there, shard_claim{2, claim().digest + 1, {other}}, t0);

  const auto answers = all_of_kind<claim_answer>(sent);
  EXPECT_EQ(answers.at(0).busy, std::vector<shard_index>{claimed});
  EXPECT_EQ(answers.at(1).busy, std::vector<shard_index>{other});
}

TEST_F(Sharding, HasLeftOnlyWhenItsFarewellIsAnswered) {
  core.leave(t0);
  EXPECT_FALSE(core.has_left());

  core.receive(there, leave_notice{true}, t0);

  EXPECT_TRUE(core.has_left());
}

TEST_F(Sharding, SendsNestedCallsToAnEarlierOwnerUntilItsFarewell) {
  const std::string key = key_of(here);
  core.receive(there, shards_served{{{shard_of(key), 7}}}, t0);
  core.call(1, key, bytes("r"), t0, {"caller"});

  core.receive(there, leave_notice{false}, t0);
  core.call(2, key, bytes("r"), t0, {"caller"});

  EXPECT_EQ(all_of_kind<entity_call>(sent).size(), 1U);
}

TEST_F(Sharding, ConfirmsNoCallThatEndsAfterTheLease) {
  serve_here();
  be_called(1);
  auto lapsed = roster_with({{there, service_state::present}});
  lapsed.votes = {/*has_votes=*/true, quorum::standing::searching};

  core.set_roster(lapsed, t0);
  core.on_executed(running.at(0), call_status::done, bytes("answer"), t0);

  EXPECT_EQ(all_of_kind<entity_reply>(sent).at(0).status, call_status::unknown);
}

// The other side of the tie may have been a majority meanwhile.
TEST_F(Sharding, NeedsAMajorityToServeAgainAfterTheLeaseHasEnded) {
  serve_here();
  const shard_index shard = shard_of(key_of(here));
  const auto serves_as = [&](quorum::standing side) {
    auto members = roster_with({});
    members.votes = {/*has_votes=*/true, side};
    core.set_roster(members, t0);
    return core.owners().term_of(shard) != 0;
  };

  EXPECT_TRUE(serves_as(quorum::standing::tied));
  EXPECT_FALSE(serves_as(quorum::standing::searching));
  EXPECT_FALSE(serves_as(quorum::standing::tied));
  EXPECT_TRUE(serves_as(quorum::standing::majority));
}

TEST_F(Sharding, ServesAboveATermThatAStoreHasRefused) {
  serve_here();
  const shard_index shard = shard_of(key_of(here));

  core.renew(shard, 5000, t0);
  core.tick(core.wake());
  core.receive(there, claim_answer{all_of_kind<shard_claim>(sent).back().round}, t0);

  EXPECT_GT(core.owners().term_of(shard), 5000U);
}

}  // namespace
}  // namespace gossamer::service_tests
