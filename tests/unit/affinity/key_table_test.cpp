// The rules of the key table, each with a chosen order of messages.
#include "tests/unit/affinity/table_network.hpp"

namespace gossamer::affinity {
namespace {

using namespace std::chrono_literals;

const lookup_answer unavailable_answer{lookup_result::unavailable, {}};
const lookup_answer over_limit_answer{lookup_result::over_limit, {}};

// -- votes ----------------------------------------------------------------------------------------

TEST(KeyTable, ASingleNodeTakesAKeyAtOnce) {
  table_network nodes(1);
  EXPECT_EQ(nodes.answer(nodes.locate(0, "game", lookup_mode::spread)), nodes.held_by(0));
  EXPECT_EQ(nodes[0].table.held_count(), 1U);
  EXPECT_EQ(nodes[0].table.flush(nodes.now), time_point::max());
}

TEST(KeyTable, FindsAKnownKeyWithoutAMessage) {
  table_network nodes(3);
  EXPECT_EQ(nodes.ask(0, "game"), nodes.held_by(0));
  EXPECT_EQ(nodes.answer(nodes.locate(2, "game")), nodes.held_by(0));
  EXPECT_FALSE(nodes.deliver(2, 0));
}

TEST(KeyTable, TheOldestOfRacingClaimsWins) {
  table_network nodes(3);
  --nodes[1].clock_us;
  const auto numbers = {nodes.locate(0, "game"), nodes.locate(1, "game"), nodes.locate(2, "game")};
  nodes.run();
  for (const auto number : numbers) EXPECT_EQ(nodes.answer(number), nodes.held_by(1));
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
}

TEST(KeyTable, WithdrawnClaimsOfARivalCauseFewNewClaims) {
  table_network nodes(2);
  const auto number = nodes.locate(0, "game");
  for (std::uint64_t since_us = 1; since_us <= 100; ++since_us) {
    for (const auto kind : {change_kind::claim, change_kind::release}) {
      const key_update update{node_phase::serving, false, false, {{kind, "game", {since_us}}}};
      nodes[0].table.receive(nodes.id(1), update, nodes.now);
      nodes.advance(1ms);
    }
  }
  std::ptrdiff_t claim_count = 0;
  for (const key_update& update : nodes[0].outboxes[nodes.id(1)])
    claim_count += std::ranges::count(update.changes, change_kind::claim, &key_change::kind);
  EXPECT_LE(claim_count, 5);
  nodes.run(200ms);
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

TEST(KeyTable, OfTwoNodesThatMakeAKeyOnlyOneHoldsIt) {
  table_network nodes(3);
  --nodes[1].clock_us;
  const auto numbers = {nodes.locate(0, "game", lookup_mode::make),
                        nodes.locate(1, "game", lookup_mode::make)};
  EXPECT_EQ(nodes.holders("game"), node_numbers{});
  nodes.run();
  for (const auto number : numbers) EXPECT_EQ(nodes.answer(number), nodes.held_by(1));
  EXPECT_TRUE(nodes[1].keys.at("game").is_used);
  EXPECT_EQ(nodes[0].losses, key_losses{});
}

TEST(KeyTable, AMadeKeyTakesAnUnusedKeyOnlyWithTheConsentOfItsHolder) {
  table_network nodes(3);
  for (const char* key : {"yielded", "used", "frozen"}) nodes.ask(0, key);
  EXPECT_EQ(nodes.ask(1, "yielded", lookup_mode::make), nodes.held_by(1));
  nodes.use(0, "used", nodes[0].keys.at("used"));
  EXPECT_EQ(nodes.ask(1, "used", lookup_mode::make), nodes.held_by(0));
  EXPECT_EQ(nodes[0].losses, (key_losses{{"yielded", false}}));
  nodes[0].is_frozen = true;
  const auto number = nodes.locate(1, "frozen", lookup_mode::make);
  nodes.run(key_table::make_timeout);
  EXPECT_EQ(nodes.answer(number), unavailable_answer);
  EXPECT_EQ(nodes.holders("frozen"), node_numbers{0});
}

TEST(KeyTable, AKeyThatIsMadeDuringItsOwnClaimIsUsed) {
  table_network nodes(2);
  const auto numbers = {nodes.locate(0, "game"), nodes.locate(0, "game", lookup_mode::make)};
  nodes.run();
  for (const auto number : numbers) EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
  EXPECT_TRUE(nodes[0].keys.at("game").is_used);
}

// Release 0.8 holds a made key at once, and then sends a claim and the hold together.
TEST(KeyTable, AnswersTheConfirmationsOfTheLastRelease) {
  table_network nodes(2);
  nodes.ask(0, "used", lookup_mode::make);
  nodes.ask(0, "unused");
  const auto vote_on = [&](const std::string& key) {
    const tenure terms{.since_us = 2 * nodes[0].clock_us, .is_used = true};
    const key_update update{
        .phase = node_phase::serving,
        .changes = {{change_kind::claim, key, terms}, {change_kind::hold, key, terms}}};
    nodes[0].table.receive(nodes.id(1), update, nodes.now);
    nodes.flush(0);
    return nodes[0].outboxes[nodes.id(1)].back().changes.front().kind;
  };
  EXPECT_EQ(vote_on("free"), change_kind::grant);
  EXPECT_EQ(vote_on("used"), change_kind::defer);
  EXPECT_EQ(vote_on("unused"), change_kind::defer);
  EXPECT_EQ(vote_on("unused"), change_kind::grant);
  EXPECT_EQ(nodes[0].table.holder_of("free"), nodes.id(1));
  EXPECT_EQ(nodes[0].table.holder_of("used"), nodes.id(0));
}

TEST(KeyTable, ANewNodeMakesOnlyKeysThatNoEarlierNodeHas) {
  for (const bool has_roster : {false, true}) {
    table_network nodes(1);
    nodes.ask(0, "game", lookup_mode::make);
    nodes.add().roster.has_joined = has_roster;
    nodes.set_view(1, has_roster ? node_numbers{0} : node_numbers{});
    const auto taken = nodes.locate(1, "game", lookup_mode::make);
    const auto free = nodes.locate(1, "free", lookup_mode::make);
    nodes.run(key_table::make_timeout / 2);
    EXPECT_EQ(nodes.answer(taken), std::nullopt);
    nodes[1].roster.has_joined = true;
    nodes.join_all();
    nodes.run();
    EXPECT_EQ(nodes.answer(taken), nodes.held_by(0));
    EXPECT_EQ(nodes.answer(free), nodes.held_by(1));
    EXPECT_EQ(nodes.holders("game"), node_numbers{0});
  }
}

TEST(KeyTable, ANewNodeDoesNotDelayTheMadeKeysOfOthers) {
  table_network nodes(1);
  nodes.add().is_frozen = true;
  nodes.join_all();
  EXPECT_EQ(nodes.answer(nodes.locate(0, "game", lookup_mode::make)), nodes.held_by(0));
}

TEST(KeyTable, ANewNodeCompletesNoMajorityBeforeItHasVoted) {
  table_network nodes(2);
  nodes.stalls = {{0, 1}, {1, 0}, {0, 2}, {2, 0}};
  nodes.locate(0, "game", lookup_mode::make);
  nodes.locate(1, "game");
  nodes.run(key_table::vote_timeout + 20ms);
  nodes.add();
  nodes.join_all();
  nodes.run(key_table::vote_timeout);
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
}

TEST(KeyTable, ANewNodeVotesOnlyWhenItHasHadTimeToLearnTheKeys) {
  for (const bool is_holder_heard : {true, false}) {
    table_network nodes(2);
    nodes.stalls = {{0, 1}, {1, 0}, {0, 2}};
    nodes.use(0, "game", {});
    nodes.locate(1, "game");
    nodes.locate(1, "free");
    nodes.run(1s);
    nodes.add();
    nodes.join_all();
    nodes.run();
    if (is_holder_heard) nodes.stalls.erase({0, 2});
    nodes.run(key_table::vote_timeout / 2);
    EXPECT_EQ(nodes.holders("free"), node_numbers{1});
    if (!is_holder_heard) continue;
    EXPECT_EQ(nodes.holders("game"), node_numbers{0});
  }
}

TEST(KeyTable, AFrozenNodeDelaysOnlyTheFirstMadeKey) {
  table_network nodes(3);
  nodes[2].is_frozen = true;
  const auto number = nodes.locate(0, "first", lookup_mode::make);
  nodes.run(key_table::make_timeout);
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
  EXPECT_EQ(nodes.ask(0, "second", lookup_mode::make), nodes.held_by(0));
}

TEST(KeyTable, RefusesMadeKeysInTimeAndThenAtOnceWhileTooFewPeersAnswer) {
  table_network nodes(2);
  nodes[1].is_frozen = true;
  const auto number = nodes.locate(0, "first", lookup_mode::make);
  nodes.run(key_table::make_timeout);
  EXPECT_EQ(nodes.answer(number), unavailable_answer);
  EXPECT_EQ(nodes.answer(nodes.locate(0, "second", lookup_mode::make)), unavailable_answer);
  nodes[1].is_frozen = false;
  nodes.run();
  EXPECT_EQ(nodes.ask(0, "first", lookup_mode::make), nodes.held_by(0));
}

TEST(KeyTable, OfTwoMakersThatCannotHearEachOtherOnlyOneHoldsTheKey) {
  table_network nodes(3);
  nodes.stalls = {{0, 1}, {1, 0}};
  const auto first = nodes.locate(0, "game", lookup_mode::make);
  nodes.run();
  const auto second = nodes.locate(1, "game", lookup_mode::make);
  nodes.run(1s);
  EXPECT_EQ(nodes.answer(first), nodes.held_by(0));
  EXPECT_EQ(nodes.answer(second), unavailable_answer);
}

TEST(KeyTable, AMakerThatWasCutOffDoesNotDisplaceALaterMaker) {
  table_network nodes(3);
  nodes.stalls = {{0, 1}, {1, 0}, {0, 2}, {2, 0}};
  for (const std::size_t node : {0U, 1U}) {
    nodes.locate(node, "game", lookup_mode::make);
    nodes.run(1s);
  }
  nodes.stalls.clear();
  nodes.run(1s);
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
}

// A firewall that rejects has left one silent peer in the roster, and that peer has ended since.
TEST(KeyTable, DecidesNothingAloneInTheMomentBeforeItsPeersReturn) {
  table_network nodes(4);
  nodes.stalls = {{0, 1}, {1, 0}, {0, 2}, {2, 0}, {0, 3}, {3, 0}};
  nodes.set_view(0, {3});
  nodes.run(2s);
  nodes.locate(2, "game");
  const auto number = nodes.locate(0, "game");
  nodes.run(1s);
  nodes.set_view(0, {});
  nodes.run();
  for (table_host& host : nodes.hosts) host.outboxes.clear();
  nodes.stalls.clear();
  nodes.join({0, 1, 2});
  for (const std::size_t peer : {1U, 2U}) nodes[0].table.lost(nodes.id(peer));
  nodes.run(1s);
  EXPECT_EQ(nodes.answer(number), nodes.held_by(2));
}

TEST(KeyTable, OnlyItsHolderReleasesAKey) {
  table_network nodes(2);
  nodes.ask(0, "game");
  nodes.release(1, "game");
  EXPECT_EQ(nodes.ask(1, "game"), nodes.held_by(0));
  nodes[0].table.release_all(nodes.now);
  nodes.run();
  EXPECT_EQ(nodes.ask(1, "game"), nodes.held_by(1));
}

TEST(KeyTable, AFrozenNodeKeepsItsKeysAndDelaysOnlyTheFirstNewKey) {
  table_network nodes(3);
  nodes.ask(2, "old");
  nodes[2].is_frozen = true;
  EXPECT_EQ(nodes.ask(0, "first"), std::nullopt);
  nodes.run(key_table::vote_timeout);
  EXPECT_EQ(nodes.holders("first"), node_numbers{0});
  EXPECT_EQ(nodes.ask(0, "second"), nodes.held_by(0));
  EXPECT_EQ(nodes.ask(0, "old"), nodes.held_by(2));
}

TEST(KeyTable, HalfOfTheNodesTakeNoKeyAndWithdrawTheirClaim) {
  table_network nodes(4);
  nodes[2].is_frozen = nodes[3].is_frozen = true;
  const auto number = nodes.locate(0, "game");
  nodes.run(key_table::lookup_timeout, 100ms);
  EXPECT_EQ(nodes.answer(number), unavailable_answer);
  nodes[2].is_frozen = nodes[3].is_frozen = false;
  EXPECT_EQ(nodes.ask(1, "game"), nodes.held_by(1));
}

TEST(KeyTable, ClaimantsThatCannotHearEachOtherDoNotBothWin) {
  table_network nodes(3);
  nodes.stalls = {{0, 1}, {1, 0}};
  nodes.locate(0, "game");
  nodes.locate(1, "game");
  nodes.run(1s);
  EXPECT_EQ(nodes.holders("game").size(), 1U);
}

TEST(KeyTable, AVoteThatIsAskedForAgainGetsItsFullTime) {
  table_network nodes(5);
  nodes.stalls = {{4, 0}, {4, 2}, {4, 3}};  // Only node 1 learns of the key.
  nodes.use(4, "game", {});
  nodes.run();
  nodes.locate(0, "game");
  nodes.run(1s);
  nodes[1].table.lost(nodes.id(0));
  nodes.stalls.emplace(0, 1);
  nodes.run(key_table::vote_timeout / 2);
  EXPECT_EQ(nodes.holders("game"), node_numbers{4});
}

TEST(KeyTable, AnOldClaimWaitsForANewPeer) {
  table_network nodes(4);
  nodes.join({0, 1, 2});
  nodes.join({3});
  nodes.ask(3, "game");
  nodes[1].is_frozen = nodes[2].is_frozen = true;
  const auto number = nodes.locate(0, "game");
  nodes.run(3s);
  nodes.join_all();
  nodes[1].is_frozen = nodes[2].is_frozen = false;
  nodes[3].is_frozen = true;
  nodes.run();
  nodes[3].is_frozen = false;
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(3));
}

TEST(KeyTable, ItsOwnPauseMakesNoPeerSilent) {
  table_network nodes(3);
  const auto number = nodes.locate(0, "game");
  nodes.use(2, "game", {});
  nodes.deliver(0, 1);
  nodes[0].is_frozen = true;
  nodes.run(1s);
  nodes[0].is_frozen = false;
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(2));
}

TEST(KeyTable, AVoteDoesNotPassToALaterClaim) {
  table_network nodes(3);
  const auto vote_on = [&](std::uint64_t since_us) {
    const key_change claim{change_kind::claim, "game", {since_us}};
    nodes[1].table.receive(nodes.id(0), {node_phase::serving, true, false, {claim}}, nodes.now);
    nodes.flush(1);
    return nodes[1].outboxes[nodes.id(0)].back().changes.back().kind;
  };
  EXPECT_EQ(vote_on(1), change_kind::grant);
  EXPECT_EQ(vote_on(1), change_kind::grant);
  nodes.use(2, "game", {});
  nodes.run();
  EXPECT_EQ(vote_on(2), change_kind::defer);
}

TEST(KeyTable, TakesNoKeyWithoutAQuorum) {
  table_network nodes(2);
  nodes.ask(0, "old");
  const auto number = nodes.locate(0, "claimed");
  nodes[0].roster.has_quorum = false;
  nodes.push_roster(0);
  for (const auto mode : {lookup_mode::spread, lookup_mode::claim, lookup_mode::make})
    EXPECT_EQ(nodes.ask(0, "new", mode), unavailable_answer);
  EXPECT_EQ(nodes.answer(number), unavailable_answer);
  EXPECT_EQ(nodes.ask(0, "old"), nodes.held_by(0));
}

// A firewall that rejects has removed two of five nodes from the roster, and a third is silent.
TEST(KeyTable, CountsNoSilentNodeTowardsTheMinimum) {
  table_network nodes(3);
  nodes[0].table.set_members_min(3);
  nodes[2].is_frozen = true;
  const auto number = nodes.locate(0, "game");
  nodes.run(2s);
  EXPECT_EQ(nodes.answer(number), std::nullopt);
  nodes[2].is_frozen = false;
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

TEST(KeyTable, AnOlderHoldWinsOverAClaimThatHasWaited) {
  table_network nodes(2);
  nodes.stalls = {{0, 1}, {1, 0}};
  nodes.locate(0, "game");
  nodes.run(1s);
  nodes.locate(1, "game");
  for (const std::size_t node : {1U, 0U}) {
    nodes.join({node});
    nodes.run(1s);
    nodes.use(node, "game", nodes[node].keys.at("game"));
  }
  for (table_host& host : nodes.hosts) host.outboxes.clear();
  nodes.stalls.clear();
  nodes.join_all();
  nodes.run();
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
}

// A node whose name is taken forgets all members.
TEST(KeyTable, WinsNoClaimWhileItHasNotJoined) {
  table_network nodes(3);
  const auto number = nodes.locate(0, "game");
  nodes[0].roster.has_joined = false;
  nodes.join({0});
  nodes.run();
  EXPECT_EQ(nodes.answer(number), std::nullopt);
  nodes[0].roster.has_joined = true;
  nodes.join_all();
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

TEST(KeyTable, WaitsForAMemberUntilItIsKnownToHaveNoRules) {
  table_network nodes(1);
  nodes[0].roster.peers.push_back({node_id{9, 0}});
  nodes.push_roster(0);
  EXPECT_EQ(nodes.ask(0, "game"), std::nullopt);
  nodes[0].roster.peers[0].state = cluster::service_state::absent;
  nodes.push_roster(0);
  nodes.run();
  EXPECT_EQ(nodes.holders("game"), node_numbers{0});
}

// -- nodes that come and go -----------------------------------------------------------------------

TEST(KeyTable, TheKeysOfACrashedNodeAreFreeAfterTheOrphanTime) {
  table_network nodes(3);
  nodes.ask(2, "game");
  nodes.join({0, 1});
  const auto number = nodes.locate(0, "game");
  nodes.run(key_table::orphan_time - 10ms);
  EXPECT_EQ(nodes.answer(number), std::nullopt);
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

// Only node 0 knows the orphan of node 1, whose application returns as node 2.
TEST(KeyTable, NobodyMakesAKeyWhileItsOrphanMayReturn) {
  table_network nodes(2);
  nodes.ask(1, "game", lookup_mode::make);
  nodes.add();
  nodes.add().table.set_phase(node_phase::serving);
  nodes.join({0, 2, 3});
  nodes.run();
  for (const std::size_t node : {0U, 3U}) {
    const auto number = nodes.locate(node, "game", lookup_mode::make);
    nodes.run(1s);
    EXPECT_EQ(nodes.answer(number), unavailable_answer);
  }
  nodes.run(key_table::orphan_time_max, 100ms);
  EXPECT_EQ(nodes.ask(3, "game", lookup_mode::make), nodes.held_by(3));
}

TEST(KeyTable, OrphansWaitForAStartingNodeButNotForever) {
  table_network nodes(2);
  nodes.ask(1, "kept");
  nodes.ask(1, "ended");
  nodes.add();
  nodes.join({0, 2});
  const auto kept_number = nodes.locate(0, "kept");
  const auto ended_number = nodes.locate(0, "ended");
  nodes.run(3s, 100ms);
  nodes.use(2, "kept", nodes[1].keys.at("kept"), 1);
  nodes.run(key_table::orphan_time_max - 3s, 100ms);
  EXPECT_EQ(nodes.answer(kept_number), nodes.held_by(2));
  EXPECT_EQ(nodes.answer(ended_number), nodes.held_by(0));
}

TEST(KeyTable, KeepsItsKeysAndLookupsUnderANewId) {
  table_network nodes(2);
  nodes.ask(0, "held");
  const auto number = nodes.locate(0, "claimed");
  nodes[0].outboxes.clear();
  ++nodes[0].roster.self.low;
  nodes.join_all();
  nodes.run();
  EXPECT_EQ(nodes[1].table.holder_of("held"), nodes.id(0));
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

TEST(KeyTable, RepairsLostMessagesIfEitherSideNotices) {
  for (const std::size_t witness : {0, 1}) {
    table_network nodes(2);
    nodes.ask(0, "old");
    nodes.release(0, "old");
    nodes.locate(0, "new");
    nodes[0].outboxes.clear();
    nodes[witness].table.lost(nodes.id(1 - witness));
    nodes.run();
    EXPECT_EQ(nodes[1].table.holder_of("old"), std::nullopt);
    EXPECT_EQ(nodes[1].table.holder_of("new"), nodes.id(0));
  }
}

TEST(KeyTable, AHandoverIsNoConflictAndNeverFreesTheKey) {
  table_network nodes(3);
  nodes.ask(0, "game", lookup_mode::make);
  nodes.stalls = {{1, 2}};
  nodes.use(1, "game", nodes[0].keys.at("game"), 1);
  nodes.run();
  EXPECT_EQ(nodes[0].losses, (key_losses{{"game", false}}));
  const auto number = nodes.locate(2, "game");
  nodes.run(1s);
  nodes.stalls.clear();
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(1));
}

// -- conflicts ------------------------------------------------------------------------------------

TEST(KeyTable, TheOlderUsedClaimSurvivesAPartitionAlthoughAClockIsBehind) {
  table_network nodes(2);
  nodes[0].clock_us -= 600'000'000;
  nodes.ask(1, "used", lookup_mode::make);
  nodes.ask(1, "unused");
  nodes.join({0});
  nodes.join({1});
  nodes.run(1s);
  nodes.ask(0, "used", lookup_mode::make);
  nodes.ask(0, "unused", lookup_mode::make);
  nodes.join_all();
  nodes.run();
  EXPECT_EQ(nodes[0].losses, (key_losses{{"used", true}}));
  EXPECT_EQ(nodes[1].losses, (key_losses{{"unused", false}}));
}

TEST(KeyTable, LateNewsOfAReleasedKeyDoesNotDisplaceItsNextHolder) {
  table_network nodes(3);
  nodes.stalls = {{0, 2}};
  nodes.use(0, "game", {});
  nodes.release(0, "game");
  nodes.locate(2, "game");
  nodes.run(1s);
  nodes.use(2, "game", nodes[2].keys.at("game"));
  nodes.stalls.clear();
  nodes.run();
  EXPECT_EQ(nodes.holders("game"), node_numbers{2});
}

TEST(KeyTable, RefusesAMadeKeyThatAnotherNodeUses) {
  table_network nodes(2);
  nodes.ask(0, "game", lookup_mode::make);
  EXPECT_EQ(nodes.ask(1, "game", lookup_mode::make), nodes.held_by(0));
  EXPECT_EQ(nodes.holders("game"), node_numbers{0});
}

TEST(KeyTable, AUseThatCrossesTheLossOfItsKeyDoesNotBringTheKeyBack) {
  table_network nodes(2);
  nodes.ask(0, "game");
  tenure terms = nodes[0].keys.at("game");
  nodes.ask(1, "game", lookup_mode::make);
  terms.is_used = true;
  nodes[0].table.hold("game", terms, nodes.now);
  nodes.run();
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
  EXPECT_EQ(nodes[0].table.holder_of("game"), nodes.id(1));
}

TEST(KeyTable, MakingAnOwnKeyKeepsItsAgeEvenAtTheLimit) {
  table_network nodes(2);
  nodes[0].table.set_limit(1);
  nodes.ask(0, "game");
  const std::uint64_t since_us = nodes[0].keys.at("game").since_us;
  EXPECT_EQ(nodes.ask(0, "game", lookup_mode::make), nodes.held_by(0));
  EXPECT_EQ(nodes[0].keys.at("game").since_us, since_us);
  EXPECT_TRUE(nodes[0].keys.at("game").is_used);
}

// -- offers and limits ----------------------------------------------------------------------------

TEST(KeyTable, AStoppingNodeOffersNewKeysWhileAnotherStays) {
  table_network nodes(2);
  nodes[0].table.set_phase(node_phase::stopping);
  EXPECT_EQ(nodes.ask(0, "game"), lookup_answer(lookup_result::offered, nodes.id(1)));
  EXPECT_EQ(nodes[1].table.phase_of(nodes.id(0)), node_phase::stopping);
  nodes[1].table.set_phase(node_phase::stopping);
  nodes.run();
  EXPECT_EQ(nodes.ask(0, "game"), unavailable_answer);
}

TEST(KeyTable, OffersNoKeyToASilentNodeUntilItAnswers) {
  table_network nodes(3);
  const auto count_offers = [&](const std::string& prefix) {
    int count = 0;
    for (int i = 0; i < 20; ++i) {
      const auto answer = nodes.ask(0, prefix + std::to_string(i), lookup_mode::spread);
      if (answer.value().second == nodes.id(2)) ++count;
    }
    return count;
  };
  nodes[2].is_frozen = true;
  nodes.locate(0, "first");
  nodes.run(1s);
  EXPECT_EQ(count_offers("frozen"), 0);
  nodes[2].is_frozen = false;
  EXPECT_GT(count_offers("awake"), 3);
}

TEST(KeyTable, OffersAKeyToOneNodeHoweverOftenItIsAskedFor) {
  table_network nodes(3);
  for (const char* key : {"a", "b", "c"}) nodes.ask(0, key);
  for (int i = 0; i < 6; ++i) {
    EXPECT_EQ(nodes.ask(0, "game", lookup_mode::spread),
              lookup_answer(lookup_result::offered, nodes.id(1)));
  }
}

TEST(KeyTable, TheLimitCountsTheKeysOfAllNodes) {
  table_network nodes(2);
  nodes[1].table.set_limit(2);
  nodes.ask(0, "a");
  nodes.ask(0, "b");
  EXPECT_EQ(nodes.ask(1, "c"), over_limit_answer);
  EXPECT_EQ(nodes.ask(1, "c", lookup_mode::make), over_limit_answer);
  EXPECT_EQ(nodes.ask(1, "a"), nodes.held_by(0));
  EXPECT_EQ(nodes.ask(1, "c", lookup_mode::claim, /*account=*/2), nodes.held_by(1));
}

TEST(KeyTable, BoundsTheWaitingLookups) {
  table_network nodes(2);
  for (std::size_t i = 0; i < key_table::lookups_max; ++i) nodes.locate(0, "game");
  EXPECT_TRUE(nodes[0].answers.empty());
  EXPECT_EQ(nodes.ask(0, "other"), unavailable_answer);
  EXPECT_EQ(nodes[0].answers.size(), nodes.lookup_count);
  EXPECT_EQ(nodes.ask(0, "other"), nodes.held_by(0));
}

}  // namespace
}  // namespace gossamer::affinity
