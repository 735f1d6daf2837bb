// Wrong clocks: whom a node accepts as a member, what it answers, and what it does when its own
// clock is corrected.
#include "tests/unit/membership/fixture.hpp"

namespace gossamer::membership {
namespace {

class SwimClock : public SwimRules {
 protected:
  /// Boots the node with a wrong clock. Its only seed is peer 1.
  void boot_with_clock(std::chrono::microseconds error) {
    clock_error = error;
    settings s = own_settings();
    s.seeds = {host(1)};
    s.epoch = s.wall_microseconds = wall();
    restart_with(s);
    first = start();
  }
  /// The answer of peer 1 to an offer.
  actions accept() {
    return hear(
        1,
        sync_state{
            peer(1).id, true, {{status::alive, 0s, peer(1)}, {status::alive, 0s, node->self()}}},
        channel::link);
  }
  const notice& reported(const actions& a, notice_kind kind) {
    const auto found = std::find_if(a.notices.begin(), a.notices.end(),
                                    [&](const notice& n) { return n.kind == kind; });
    EXPECT_NE(found, a.notices.end());
    return found == a.notices.end() ? nothing : *found;
  }

  actions first;
  notice nothing{notice_kind::updated, {}, {}, {}};
};

TEST_F(SwimClock, IsSentWithEveryOffer) {
  boot_with_clock(-2h);
  const auto offers = sent<sync_offer>(first);
  ASSERT_EQ(offers.size(), 1U);
  EXPECT_EQ(offers[0].second.clock, wall());
}

TEST_F(SwimClock, KeepsAStrangerOutThatIsTooFarBehindOrAhead) {
  meet_peers(1);
  for (const auto error : {-2h, 2h}) {
    now += 11s;
    sync_offer offer = offer_of(peer(3));
    offer.clock += static_cast<std::uint64_t>(std::chrono::microseconds(error).count());
    const actions out = hear(3, offer, channel::link);
    EXPECT_EQ(state_of(peer(3).id), std::nullopt);
    const notice& n = reported(out, notice_kind::refused);
    EXPECT_EQ(n.subject, peer(3));
    EXPECT_EQ(n.reason, refusal::clock);
    EXPECT_EQ(n.clock_ahead, error);
    const auto answers = sent<sync_refused>(out);
    ASSERT_EQ(answers.size(), 1U);
    EXPECT_EQ(answers[0].second, (sync_refused{node->self(), wall(), refusal::clock}));
    EXPECT_TRUE(sent<sync_state>(out).empty());
  }
  EXPECT_EQ(node->counted().wrong_clock, 2U);
  EXPECT_FALSE(hear(3, offer_of(peer(3)), channel::link).reliables.empty());
  EXPECT_EQ(state_of(peer(3).id), status::alive);
}

TEST_F(SwimClock, LimitsItsRefusals) {
  meet_peers(1);
  std::size_t answered = 0;
  std::size_t reports = 0;
  for (std::uint32_t n = 0; n < 100; ++n) {
    const actions out = hear(3, sync_offer{peer(3), 0, 0}, channel::link);
    answered += out.reliables.size();
    reports += out.notices.size();
  }
  EXPECT_EQ(answered, swim::offers_per_second_max);
  EXPECT_EQ(reports, 1U);
}

TEST_F(SwimClock, ReportsWhyAnotherNodeRefusesThisOne) {
  boot_with_clock(-2h);
  const auto right = wall() + 7'200'000'000;
  const actions out = hear(1, sync_refused{peer(1), right, refusal::clock}, channel::link);
  const notice& n = reported(out, notice_kind::refused_by);
  EXPECT_EQ(n.subject.name, "peer1");
  EXPECT_EQ(n.reason, refusal::clock);
  EXPECT_EQ(n.clock_ahead, 2h);
  EXPECT_EQ(node->size(), 1U);
  EXPECT_EQ(node->counted().refused_by_others, 1U);
}

/// A fixed bug: a node judged others by its clock at boot, and refused them for ever.
TEST_F(SwimClock, CorrectedBeforeTheJoinGivesANewEpoch) {
  for (const auto error : {-2h, 2h}) {
    boot_with_clock(error);
    const node_id before = node->self().id;
    (void)run_for(20s);
    clock_error = {};
    const actions out = run_for(3s);
    EXPECT_EQ(reported(out, notice_kind::renewed).subject, node->self());
    EXPECT_NE(node->self().id, before);
    EXPECT_LE(node->self().epoch, wall());
    EXPECT_GE(node->self().epoch + 3'000'000, wall());
    const auto offers = sent<sync_offer>(out);
    ASSERT_FALSE(offers.empty());
    EXPECT_EQ(offers.back().second.source, node->self());
    (void)accept();
    EXPECT_EQ(state_of(peer(1).id), status::alive);
  }
}

TEST_F(SwimClock, SteppingLaterDoesNotEndAMembership) {
  meet_peers(2);
  const member_record before = node->self();
  clock_error = -48h;
  EXPECT_FALSE(told(run_for(500ms), notice_kind::renewed));
  EXPECT_EQ(node->self(), before);
  EXPECT_FALSE(sent<sync_state>(hear(2, offer_of(peer(2)), channel::link)).empty());
  (void)hear(2, alive{peer(3)});
  EXPECT_EQ(state_of(peer(3).id), status::alive) << "a member has accepted it";
}

TEST_F(SwimClock, WrongAtBootLetsNobodyInByDatagrams) {
  boot_with_clock(-2h);
  (void)hear(1, alive{peer(2)});
  EXPECT_EQ(node->size(), 1U);
  // Peer 1 still believes in the boot before this one.
  const actions out = hear(1, ping{5, {9, 9}, peer(1).id});
  EXPECT_TRUE(sent<alive>(out).empty());
  EXPECT_EQ(sent<sync_offer>(out).size(), 1U);
  const actions asked = hear(1, ping_request{5, peer(2).id, host(2), peer(1).id, 320ms});
  EXPECT_TRUE(asked.datagrams.empty());
}

/// A peer that stood still answers an offer of the boot before this one, over a new link.
TEST_F(SwimClock, WrongAtBootLetsNobodyInByAViewForAnEarlierBoot) {
  boot_with_clock(-2h);
  const member_record earlier = reboot(node->self(), 9, wall0);
  const sync_state view{
      peer(1).id, true, {{status::alive, 0s, peer(1)}, {status::alive, 0s, earlier}}};
  const actions out = hear(1, view, channel::link);
  EXPECT_EQ(node->size(), 1U);
  EXPECT_FALSE(told(out, notice_kind::joined));
}

}  // namespace
}  // namespace gossamer::membership
