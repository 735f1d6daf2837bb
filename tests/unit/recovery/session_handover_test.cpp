#include "runtime/recovery/session_handover.hpp"

#include "runtime/base/random.hpp"
#include "runtime/base/timeouts.hpp"
#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::service_tests {
namespace {

/// One node, whose host has one session or none, and writes down what it is told.
class session_node : public ::testing::Test, public session_handover::driver {
 public:
  using results = std::vector<fetch_result>;
  using words = std::vector<std::string>;

  session_node() { core.set_roster(roster_with({{there, service_state::present}}), t0); }

  std::variant<offered_session, fetch_result> reserve(const session_claim&) override {
    if (!has_session) return fetch_result::absent;
    return offered_session{};
  }
  session_batch reserve_batch(std::size_t) override {
    return std::exchange(is_unclaimed, false) ? batch : session_batch{};
  }
  void release(const session_batch&, bool for_good) override {
    told.emplace_back(for_good ? "end" : "release");
  }
  std::optional<session_states> take(const session_batch&, const barrier_stamps&,
                                     const node_id&) override {
    told.emplace_back("take");
    return states;
  }
  fetch_result prepare(const session_batch&, bool) override {
    told.emplace_back("prepare");
    return fetch_result::arrived;
  }
  void install(const session_batch&, session_states, const barrier_stamps&,
               const transfer_cuts& cuts) override {
    told.emplace_back("install");
    installed = cuts;
  }
  void discard(const session_batch&) override { told.emplace_back("discard"); }
  [[nodiscard]] bool is_awaited(const session_id&) const override { return has_client; }
  void fetched(std::uint64_t, fetch_result how) override { ended.push_back(how); }
  void send(const node_id&, const session_message& m) override { sent.push_back(m); }
  void request_barrier(const node_id&, const cluster::barrier_request&) override {}
  void send_barrier(const node_id&, const std::string&, std::uint64_t, std::uint64_t) override {}

  template <class Kind>
  Kind last() const {
    return std::get<Kind>(sent.at(sent.size() - 1));
  }
  /// Fetches, and accepts an offer of `there`. Returns this node's number.
  std::uint64_t begin_to_take() {
    core.fetch({}, 1, t0);
    core.receive(there, session_offer{last<find_session>().target_number, 77, true, batch}, t0);
    return last<offer_accepted>().target_number;
  }
  /// Offers to `there`, which accepts with these origins. Returns this node's number.
  std::uint64_t begin_to_give(std::vector<node_id> origins) {
    core.receive(there, find_session{76, {}}, t0);
    const auto number = last<session_offer>().source_number;
    core.receive(there, offer_accepted{number, 77, std::move(origins)}, t0);
    return number;
  }

  session_handover core{*this, lane_index{0}, 1000};
  session_batch batch{"/", {offered_session{}}};
  std::optional<session_states> states = session_states{{}, {{}}};
  bool has_session = true;
  bool has_client = true;
  bool is_unclaimed = true;
  std::vector<session_message> sent;
  results ended;
  words told;
  transfer_cuts installed;
};
using SessionHandover = session_node;

TEST_F(SessionHandover, EndsItsSessionsWhenItLeavesIfNoPeerCanTakeThem) {
  core.set_roster(roster_with({{there, service_state::absent}}), t0);

  core.leave(t0);

  EXPECT_EQ(told, words{"end"});
  EXPECT_TRUE(sent.empty());
  EXPECT_TRUE(core.has_left());
}

TEST_F(SessionHandover, CallsASessionAbsentOnlyIfAllPeersAreKnown) {
  for (const auto state : {service_state::unknown, service_state::absent}) {
    core.set_roster(roster_with({{there, service_state::present}, {third, state}}), t0);
    core.fetch({}, 1, t0);
    core.receive(there, no_session{last<find_session>().target_number, false}, t0);
  }

  EXPECT_EQ(ended, (results{fetch_result::unanswered, fetch_result::absent}));
}

TEST_F(SessionHandover, AsksTheOthersOnlyIfTheFirstNodeDeniesOrIsSilent) {
  seeded_random random(1);
  session_claim claim;
  claim.pid = session_id(random, node_tag{7}, lane_index{0});
  auto roster = roster_with({{there, service_state::present}, {third, service_state::present}});
  roster.peers.back().tag = node_tag{7};
  core.set_roster(roster, t0);

  core.fetch(claim, 1, t0);
  ASSERT_EQ(sent.size(), 1U);
  const no_session denial{last<find_session>().target_number, false};
  core.receive(third, denial, t0);
  EXPECT_EQ(sent.size(), 2U);
  EXPECT_TRUE(ended.empty());
  core.receive(there, denial, t0);
  EXPECT_EQ(ended, results{fetch_result::absent});

  core.fetch(claim, 2, t0);
  EXPECT_EQ(sent.size(), 3U);
  ASSERT_EQ(core.wake(), t0 + timeouts::first_node());
  core.tick(core.wake());
  EXPECT_EQ(sent.size(), 4U);
}

TEST_F(SessionHandover, EndsAnUnansweredFetchAndTakesTheLateOffer) {
  core.fetch({}, 1, t0);
  const auto number = last<find_session>().target_number;
  const time_point due = t0 + timeouts::node_answer();
  ASSERT_EQ(core.wake(), due);

  core.tick(due - milliseconds(1));
  EXPECT_TRUE(ended.empty());
  core.tick(due);
  core.receive(there, session_offer{number, 77, true, batch}, due);

  EXPECT_EQ(ended, results{fetch_result::unanswered});
  EXPECT_EQ(last<offer_accepted>().number, 77U);
  EXPECT_EQ(told, words{"prepare"});
}

TEST_F(SessionHandover, DeclinesALateOfferWhoseClientHasGivenUp) {
  core.fetch({}, 1, t0);
  const auto number = last<find_session>().target_number;
  const time_point due = t0 + timeouts::node_answer();
  core.tick(due);
  has_client = false;

  core.receive(there, session_offer{number, 77, true, batch}, due);

  EXPECT_EQ(last<transfer_cancelled>(), (transfer_cancelled{77, true}));
  EXPECT_TRUE(told.empty());
}

TEST_F(SessionHandover, CallsOnlyADatedSearchStale) {
  core.fetch({}, 1, t0);
  EXPECT_FALSE(session_handover::is_stale(last<find_session>(), t0 + seconds(2)));
  EXPECT_TRUE(session_handover::is_stale(last<find_session>(), t0 + seconds(4)));
  EXPECT_FALSE(session_handover::is_stale(find_session{}, t0 + seconds(4)));
}

TEST_F(SessionHandover, RepeatsASearchThatTheOfferForAnEarlierOneHasBlocked) {
  const auto search = [this] {
    core.fetch({}, 1, t0);
    return last<find_session>().target_number;
  };
  const auto first = search();
  core.lost(there, t0);
  const auto second = search();

  core.receive(there, session_offer{first, 77, true, batch}, t0);
  core.receive(there, no_session{second, false}, t0);
  core.receive(there, no_session{search(), false}, t0);

  EXPECT_EQ(ended,
            (results{fetch_result::try_later, fetch_result::try_later, fetch_result::absent}));
}

TEST_F(SessionHandover, DelaysFetchesBeyondItsLimit) {
  for (std::size_t i = 0; i < session_handover::fetches_max; ++i) core.fetch({}, i, t0);
  EXPECT_TRUE(ended.empty());

  core.fetch({}, 0, t0);

  EXPECT_EQ(ended, results{fetch_result::try_later});
  EXPECT_EQ(sent.size(), session_handover::fetches_max);
}

TEST_F(SessionHandover, DiscardsATransferWhoseGiverDiesBeforeTheCommit) {
  begin_to_take();

  core.set_roster(roster_with({}), t0);

  EXPECT_EQ(told, (words{"prepare", "discard"}));
  EXPECT_EQ(ended, results{fetch_result::try_later});
  EXPECT_TRUE(core.is_idle());
}

TEST_F(SessionHandover, InstallsATransferWhoseGiverDiesAfterTheCommit) {
  const auto number = begin_to_take();
  core.barrier(here, number, 1, t0);
  core.receive(there, transfer_committed{number, *states}, t0);
  EXPECT_EQ(told, words{"prepare"});

  core.set_roster(roster_with({}), t0);

  EXPECT_EQ(told, (words{"prepare", "install"}));
  EXPECT_EQ(ended, results{fetch_result::arrived});
}

TEST_F(SessionHandover, DiscardsATransferThatIsNeverCommitted) {
  begin_to_take();

  core.tick(t0 + timeouts::transfer());

  EXPECT_EQ(told, (words{"prepare", "discard"}));
  EXPECT_EQ(last<transfer_cancelled>(), (transfer_cancelled{77, true}));
}

TEST_F(SessionHandover, DiscardsACommitWithTooFewSessions) {
  core.receive(there, transfer_committed{begin_to_take(), {}}, t0);

  EXPECT_EQ(told, (words{"prepare", "discard"}));
}

TEST_F(SessionHandover, KeepsASessionAtFirstIfTheTargetKnowsOtherOrigins) {
  begin_to_give({here, there, third});

  EXPECT_EQ(told, words{"release"});
  EXPECT_EQ(last<transfer_cancelled>(), (transfer_cancelled{77, true}));
}

TEST_F(SessionHandover, KeepsASessionIfABarrierIsLate) {
  core.barrier(here, begin_to_give({here, there}), 1, t0);

  core.tick(t0 + timeouts::transfer_step() + timeouts::living_answer());

  EXPECT_EQ(told, words{"release"});
  EXPECT_TRUE(core.is_idle());
}

TEST_F(SessionHandover, CutsASilentOriginByItsSerialAndWaitsLessNextTime) {
  core.set_roster(roster_with({{there, service_state::present}, {third}}), t0);
  for (const duration wait : {timeouts::node_answer(), timeouts::short_answer()}) {
    const auto number = begin_to_give({here, there, third});
    core.barrier(there, number, 1, t0, {{there, 4}});
    core.barrier(here, number, 2, t0, {{there, 5}, {third, 9}});
    core.tick(t0 + wait - session_handover::retry_pause);
    ASSERT_FALSE(std::holds_alternative<transfer_committed>(sent.back()));

    core.tick(t0 + wait);

    EXPECT_EQ(last<transfer_committed>().cuts,
              (std::vector<origin_cut>{{here, 0, true}, {there, 4, true}, {third, 9, false}}));
  }
}

TEST_F(SessionHandover, NeedsTheBarrierOfAnOriginWithoutSerials) {
  core.require_barriers_of(third);
  core.set_roster(roster_with({{there, service_state::present}, {third}}), t0);
  const auto number = begin_to_give({here, there, third});
  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0);

  core.tick(t0 + timeouts::transfer());

  EXPECT_EQ(told, words{"release"});
}

TEST_F(SessionHandover, OpensNoCursorForAnOriginWithoutSerials) {
  core.require_barriers_of(third);
  core.set_roster(roster_with({{there, service_state::present}, {third}}), t0);
  const auto number = begin_to_take();
  for (const node_id& origin : {here, there, third}) core.barrier(origin, number, 1, t0);
  const std::vector<origin_cut> cuts{{there, 4, true}, {third, 0, false}};

  core.receive(there, transfer_committed{number, *states, cuts}, t0);

  EXPECT_EQ(installed.source_cuts, (std::vector<origin_cut>{{there, 4, true}}));
}

TEST_F(SessionHandover, OpensACursorForAnOriginThatItMeetsDuringTheTransferIfThatHasBroadcast) {
  const auto number = begin_to_take();
  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0);
  const auto state = service_state::present;
  const node_id fresh{4, 4};
  core.set_roster(roster_with({{there, state}, {third, state, 9}, {fresh, state, 0}}), t0);
  const std::vector<origin_cut> cuts{{there, 4, true}};

  core.receive(there, transfer_committed{number, *states, cuts}, t0);

  EXPECT_EQ(installed.source_cuts, (std::vector<origin_cut>{{there, 4, true}, {third, 0, false}}));
}

TEST_F(SessionHandover, WaitsLongerForAnOriginThatTheTargetHears) {
  core.set_roster(roster_with({{there, service_state::present}, {third}}), t0);
  const auto number = begin_to_give({here, there, third});
  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0);
  core.receive(there, barriers_seen{number, {third}}, t0);

  core.tick(t0 + timeouts::node_answer());
  EXPECT_TRUE(told.empty());
  core.tick(t0 + timeouts::living_answer());
  EXPECT_EQ(told, words{"take"});
}

TEST_F(SessionHandover, InstallsWithACursorIfOnlyTheSourceHasABarrier) {
  core.set_roster(roster_with({{there, service_state::present}, {third}}), t0);
  const auto number = begin_to_take();
  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0, {{third, 7}});
  core.receive(there,
               transfer_committed{number, *states, std::vector<origin_cut>{{third, 9, true}}}, t0);
  EXPECT_EQ(told, words{"prepare"});

  core.tick(t0 + timeouts::node_answer());

  EXPECT_EQ(installed.source_cuts, (std::vector<origin_cut>{{third, 9, false}}));
  EXPECT_EQ(installed.target_serials.at(third), 7U);
}

TEST_F(SessionHandover, KeepsASessionWhileEventsMayBeMissing) {
  states.reset();
  const auto number = begin_to_give({here, there});

  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0);

  EXPECT_EQ(told, (words{"take", "release"}));
}

TEST_F(SessionHandover, DoesNotTakeBackACommittedSession) {
  const auto number = begin_to_give({here, there});
  for (const node_id& origin : {here, there}) core.barrier(origin, number, 1, t0);
  ASSERT_EQ(last<transfer_committed>().number, 77U);

  core.lost(there, t0);

  EXPECT_EQ(told, words{"take"});
  EXPECT_TRUE(core.is_idle());
}

TEST_F(SessionHandover, SaysTryLaterWhileItLeaves) {
  has_session = false;
  core.receive(there, find_session{5, {}}, t0);
  core.leave(t0);
  core.receive(there, find_session{6, {}}, t0);

  EXPECT_EQ(all_of_kind<no_session>(sent), (std::vector<no_session>{{5, false}, {6, true}}));
}

TEST_F(SessionHandover, TakesNothingUnaskedWhenItStops) {
  core.stop_taking();

  core.receive(there, session_offer{0, 77, false, batch}, t0);

  EXPECT_EQ(last<transfer_cancelled>(), (transfer_cancelled{77, false}));
  EXPECT_TRUE(told.empty());
}

}  // namespace
}  // namespace gossamer::service_tests
