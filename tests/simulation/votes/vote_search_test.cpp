// Searches through faults for a run in which the votes of hosts break a promise. Each search
// numbers its cases, so that a tier can take a sample, and a failure can be repeated:
//
//     GOSSAMER_VOTES_CASE=1234 vote_search_test --gtest_filter='Few/*/pairs'
#include "tests/simulation/planted/planted.hpp"
#include "tests/simulation/votes/vote_world.hpp"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <ranges>

namespace gossamer::simulation {
namespace {

/// Takes a case's choices from its number, digit by digit.
class choices {
 public:
  explicit choices(std::uint64_t number) : number_(number), rest_(number) {}
  std::size_t below(std::size_t count) { return std::exchange(rest_, rest_ / count) % count; }
  bool flag() { return below(2) == 1; }
  auto of(const auto& values) { return values[below(values.size())]; }
  vote_plan plan(std::size_t host_count) {
    return {host_count, flag(), flag(), flag(), flag(), number_ + 1};
  }
  vote_plan plan() { return plan(1 + below(7)); }
  /// Chooses the first or the last hosts: one, half of them, or more than half.
  host_set victims(std::size_t host_count) {
    const std::size_t count =
        of(std::array{1UZ, std::max(1UZ, host_count / 2), host_count / 2 + 1});
    return hosts(flag() ? host_count - count : 0, count);
  }

 private:
  std::uint64_t number_;
  std::uint64_t rest_;
};
constexpr std::uint64_t plan_count = 7UZ * 16;
constexpr std::uint64_t victims_count = 6;

/// Returns a cluster whose hosts have all been voters for a while, at some moment of a beat.
vote_world formed(const vote_plan& plan) {
  vote_world world(plan);
  world.start(hosts(0, plan.host_count));
  world.run(seconds(plan.is_rough ? 45 : 33) + milliseconds(plan.seed * 397 % 3000));
  world.expect_voters(world.used());
  return world;
}

/// Lets the world run past the hold time, repairs everything, and expects one majority.
vote_world outcome(vote_world world, duration takeover_time = seconds(15)) {
  const bool is_rough = world.plan().is_rough;
  world.run(takeover_time);
  if (!is_rough) world.expect_possible_majorities();
  world.run(seconds(65));
  world.heal();
  world.calm();
  world.run(seconds(1));
  world.start(world.used());
  world.run(seconds(15));
  world.expect_majority(world.used());
  return world;
}

void restart(vote_world& world, host_set victims, bool is_whole) {
  const host_set running = world.running();
  world.crash(victims, is_whole);
  world.start(victims & running);
}

void cut_anew(vote_world& world, host_set victims) {
  world.heal();
  world.cut(victims, /*is_refused=*/true);
}

void reload(vote_world& world, host_set victims) {
  world.add_node(victims);
  world.run(seconds(1));
  world.stop(victims, /*is_whole=*/false);
}

using fault = void (*)(vote_world&, host_set);
void mute(vote_world& world, host_set victims) {
  world.block(victims, ~victims);
}
void deafen(vote_world& world, host_set victims) {
  world.block(~victims, victims);
}
constexpr std::array<fault, 15> faults{
    [](vote_world& world, host_set victims) { world.cut(victims); },
    cut_anew,
    mute,
    deafen,
    [](vote_world& world, host_set victims) { world.block(victims, victims << 1 | victims >> 1); },
    [](vote_world& world, host_set victims) { world.freeze(victims); },
    [](vote_world& world, host_set victims) { world.freeze(victims, /*is_whole=*/false); },
    [](vote_world& world, host_set victims) { world.crash(victims); },
    [](vote_world& world, host_set victims) { world.crash(victims, /*is_whole=*/false); },
    [](vote_world& world, host_set victims) { restart(world, victims, /*is_whole=*/true); },
    [](vote_world& world, host_set victims) { restart(world, victims, /*is_whole=*/false); },
    [](vote_world& world, host_set victims) { world.stop(victims); },
    reload,
    [](vote_world& world, host_set victims) { world.add(victims.count()); },
    [](vote_world& world, host_set) { world.heal(); }};

/// These lie around the ends of an exchange, a pause, a suspicion, a lease, a grant and the hold.
constexpr std::array delays_ms{0, 4, 600, 3500, 7000, 9500, 11500, 13000, 30200, 66000, 76000};

vote_world single_fault(choices choice) {
  vote_world world = formed(choice.plan());
  const host_set victims = choice.victims(world.plan().host_count);
  const host_set others = world.used() & ~victims;
  const fault harm = choice.of(faults);
  harm(world, victims);
  vote_world lasting = world;
  lasting.run(seconds(80));
  if (others.count() >= victims.count() && !world.plan().is_rough) lasting.expect_no_lapse(others);
  // A deaf node's statuses renew its grants until it is down. Real links stall at once.
  return lasting.failure().empty()
             ? outcome(world, seconds(harm == deafen || harm == mute ? 22 : 15))
             : lasting;
}

vote_world two_faults(choices choice) {
  vote_world world = formed(choice.plan());
  choice.of(faults)(world, choice.victims(world.plan().host_count));
  world.run(milliseconds(choice.of(delays_ms)));
  choice.of(faults)(world, choice.victims(world.plan().host_count));
  return outcome(world, seconds(22));
}

vote_world many_faults(choices choice) {
  const vote_plan plan = choice.plan(3 + choice.below(3));
  vote_world world = formed(plan);
  std::mt19937_64 random(plan.seed);
  for (int i = 0; i < 5; ++i) {
    choices next(random());
    const host_set victims = host_set(random()) & world.used();
    next.of(faults)(world, victims & hosts(0, plan.host_count + 1));
    world.run(milliseconds(next.of(delays_ms)));
  }
  return outcome(world, seconds(22));
}

/// A tie of four hosts gives way to two other partitions.
vote_world shifting_cuts(choices choice) {
  vote_world world = formed(choice.plan(4));
  world.cut(hosts(0, 2));
  world.run(seconds(15));
  cut_anew(world, choice.below(8));
  world.run(milliseconds(choice.of(delays_ms)));
  world.heal();
  world.cut(choice.below(8));
  return outcome(world);
}

/// Two hosts of five leave, or two join three. Any partition comes after any step of that change.
vote_world cut_in_change(choices choice) {
  const bool is_growing = choice.flag();
  vote_world world = formed(choice.plan(is_growing ? 3 : 5));
  if (is_growing) world.add(2);
  if (!is_growing) world.stop(hosts(choice.flag() ? 0 : 3, 2));
  if (!world.run_steps(1 + choice.below(32))) return world;
  const host_set side(choice.below(16));
  world.cut(side);
  if (choice.flag()) restart(world, side, /*is_whole=*/true);
  world.run(seconds(14));
  cut_anew(world, choice.below(2) == 0 ? side : side ^ hosts(2, 1));
  return outcome(world);
}

/// Replaces each host in turn: by itself, by a new one that starts first, or by one that follows.
vote_world roll(choices choice) {
  vote_plan plan = choice.plan();
  plan.is_rough = false;
  const std::size_t kind = choice.below(3);
  plan.has_platform |= kind != 0;
  if (choice.flag() && !plan.has_platform) plan.seeds = hosts(0, 1);
  vote_world world = formed(plan);
  const duration pace = seconds(choice.of(std::array{2, 10, 40}));
  const std::size_t cut_at = choice.below(4);
  for (std::size_t host = 0; host < plan.host_count; ++host) {
    if (kind == 1) world.add(1);
    world.run(pace);
    world.stop(hosts(host, 1));
    if (cut_at == host + 1) world.cut(hosts(plan.host_count - 1, 2));
    world.run(seconds(1));
    if (kind != 0) world.remove(hosts(host, 1) & ~world.running());
    if (kind == 0) world.start(hosts(host, 1));
    if (kind == 2) world.add(1);
  }
  if (cut_at != 0) return outcome(world);
  // Only the platform's word tells a new host that the last voter will not return.
  world.run(seconds(3));
  world.expect_majority(world.used());
  world.expect_no_lapse(world.used());
  world.run(seconds(35));
  world.expect_voters(world.running());
  return world;
}

/// Doubles the cluster, shrinks it to its first size, to one host and to none, and starts it again.
vote_world scale(choices choice) {
  vote_plan plan = choice.plan();
  plan.has_platform = true;
  vote_world world = formed(plan);
  const host_set added = world.add(plan.host_count);
  const bool is_stable = choice.flag();
  world.run(seconds(is_stable ? 45 : 5));
  const bool do_new_ones_crash = !is_stable && choice.flag();
  const auto shrink = [&world](host_set targets) {
    world.stop(targets);
    world.run(seconds(25));
    world.remove(targets);
    world.expect_majority(world.used());
  };
  if (do_new_ones_crash) world.crash(added);
  shrink(do_new_ones_crash || choice.flag() ? added : world.used() & ~added);
  const host_set last = hosts(world.running()._Find_first(), 1);
  shrink(world.running() & ~last);
  world.expect_voters(last);
  if (!plan.is_rough) world.expect_no_lapse(world.used());
  shrink(last);
  if (choice.flag()) world.start(last);
  world.add(2);
  world.run(seconds(15));
  world.expect_majority(world.used());
  return world;
}

/// All hosts stop or crash together, and return together or one by one.
vote_world full_restart(choices choice) {
  vote_world world = formed(choice.plan());
  if (choice.flag()) world.stop(world.used());
  world.run(milliseconds(choice.of(std::array{0, 5, 25000})));
  world.crash(world.used());
  const duration pace = seconds(choice.of(std::array{0, 2, 20}));
  for (std::size_t host = 0; host < world.plan().host_count; ++host) {
    world.start(hosts(host, 1));
    world.run(pace);
  }
  world.run(seconds(world.plan().is_rough ? 30 : 3));
  world.expect_majority(world.used());
  return world;
}

/// The cluster first starts in a partition, and later loses less than half of its hosts for good.
vote_world first_start(choices choice) {
  vote_world world(choice.plan(3 + choice.below(5)));
  const std::size_t count = world.plan().host_count;
  const host_set lost = hosts(0, (count - 1) / 2);
  world.cut(choice.flag() ? lost : hosts(0, count / 2));
  world.start(hosts(0, count));
  world.run(seconds(20));
  world.expect_no_majority(lost);
  vote_world healed = outcome(world);
  healed.crash(lost);
  healed.run(seconds(80));
  healed.expect_voters(count == 3 ? healed.used() : healed.running());
  return healed;
}

/// Half of the hosts or more are lost, and new ones start.
vote_world lost_majority(choices choice) {
  vote_world world = formed(choice.plan(2 + choice.below(6)));
  const std::size_t count = world.plan().host_count;
  const host_set lost = hosts(count / 2, count - count / 2);
  world.crash(lost);
  world.remove(lost);
  const bool is_replaced = choice.flag();
  if (is_replaced) world.add(lost.count());
  world.run(seconds(55));
  world.expect_no_majority(world.used());
  world.run(seconds(45));
  if (!is_replaced || !world.plan().has_platform) {
    world.expect_no_majority(world.used());
    world.declare_ended(0);
    world.run(seconds(world.plan().is_rough ? 20 : 1));
  }
  world.expect_majority(world.used());
  if (choice.flag()) return outcome(world);
  world.expect_voters(world.running());
  return world;
}

/// The two seeds of a larger cluster are cut off, and one of them restarts.
vote_world cut_seeds(choices choice) {
  vote_plan plan = choice.plan(4 + choice.below(4));
  plan.has_platform = false;
  plan.seeds = hosts(0, 2);
  vote_world world = formed(plan);
  world.cut(plan.seeds);
  world.run(milliseconds(choice.of(delays_ms)));
  restart(world, hosts(0, 1), /*is_whole=*/true);
  return outcome(world);
}

/// Two clusters meet, or a member without a vote comes and goes. A partition then has one owner.
vote_world merge(choices choice) {
  vote_plan plan = choice.plan();
  plan.has_platform = false;
  const bool is_voteless = choice.flag();
  if (!is_voteless) plan.seeds.reset();
  vote_world world = formed(plan);
  const host_set added = hosts(plan.host_count, 1 + choice.below(3));
  world.allow_second_cluster();
  if (!is_voteless) world.cut(added);
  world.start(added, /*has_vote=*/!is_voteless);
  world.run(seconds(choice.of(std::array{3, 40})));
  if (is_voteless) world.stop(added);
  world.heal();
  world.run(seconds(60));
  world.expect_majority(world.used());
  world.expect_voters(world.running());
  if (!plan.is_rough) world.expect_no_lapse(world.used());
  world.cut(hosts(0, 1));
  return outcome(world);
}

struct search {
  const char* name;
  vote_world (*run)(choices);
  std::uint64_t case_count;
};
// NOLINTNEXTLINE(readability-identifier-naming): GoogleTest chooses the name
void PrintTo(const search& subject, std::ostream* output) {
  *output << subject.name;
}

constexpr std::uint64_t single_count = victims_count * faults.size();
constexpr std::array searches{
    search{"singles", single_fault, plan_count * single_count},
    search{"pairs", two_faults, plan_count * single_count * delays_ms.size() * single_count},
    search{"many", many_faults, 100'000},
    search{"shifts", shifting_cuts, 16UZ * 8 * delays_ms.size() * 8},
    search{"changes", cut_in_change, 2UZ * 16 * 2 * 32 * 16 * 2 * 2},
    search{"rolls", roll, plan_count * 3 * 2 * 3 * 4},
    search{"scales", scale, plan_count * 16},
    search{"restarts", full_restart, plan_count * 18},
    search{"starts", first_start, 5UZ * 16 * 2},
    search{"losses", lost_majority, 6UZ * 16 * 4},
    search{"seeds", cut_seeds, 4UZ * 16 * delays_ms.size()},
    search{"merges", merge, plan_count * 12}};

/// A prime stride visits each case once, and spreads the first ones.
std::uint64_t case_at(const search& subject, std::uint64_t place) {
  return place * 6'172'163 % subject.case_count;
}

// NOLINTNEXTLINE(readability-identifier-naming): it names the suite
class VoteSearch : public ::testing::TestWithParam<std::tuple<std::uint64_t, search>> {};

TEST_P(VoteSearch, FindsNoFailure) {
  const auto& [count, subject] = GetParam();
  const char* const chosen = std::getenv("GOSSAMER_VOTES_CASE");
  for (std::uint64_t i = 0; i < std::min(count, subject.case_count); ++i) {
    const std::uint64_t number = chosen != nullptr ? std::stoull(chosen) : case_at(subject, i);
    const std::string failure = subject.run(choices(number)).failure();
    ASSERT_TRUE(failure.empty()) << "case " << number << " " << failure;
    if (chosen != nullptr) break;
  }
}

auto cases_up_to(std::uint64_t count) {
  return ::testing::Combine(::testing::Values(count), ::testing::ValuesIn(searches));
}
constexpr auto search_name = [](const auto& info) { return std::get<1>(info.param).name; };
INSTANTIATE_TEST_SUITE_P(Few, VoteSearch, cases_up_to(12), search_name);
INSTANTIATE_TEST_SUITE_P(Many, VoteSearch, cases_up_to(150), search_name);
INSTANTIATE_TEST_SUITE_P(Most, VoteSearch, cases_up_to(50'000), search_name);

/// Each defect of plant_quorum.cmake comes with the attempt that has found it, where its search
/// begins.
constexpr auto plantings = std::to_array<std::pair<int, std::uint64_t>>(
    {{601, 76},  {602, 9},   {603, 10},  {604, 168}, {605, 14}, {606, 400}, {607, 87},
     {608, 268}, {609, 124}, {610, 400}, {611, 168}, {612, 6},  {613, 42},  {614, 8},
     {615, 10},  {616, 57},  {617, 124}, {618, 14},  {619, 11}, {620, 112}, {621, 168},
     {622, 8},   {623, 54},  {624, 6},   {625, 435}});

TEST(NewNode, IsCutOffUntilItsFirstLease) {
  const time_point now = time_point() + seconds(1);
  quorum::host_votes votes({"a"}, now);
  const auto is_cut_off = [&] {
    (void)votes.update(now, 1);
    return votes.report(now).is_cut_off;
  };
  EXPECT_TRUE(is_cut_off());
  votes.set_needed();
  EXPECT_TRUE(is_cut_off());
  votes.set_view({{{1, 1}, "a"}, /*is_member=*/true}, now);
  EXPECT_FALSE(is_cut_off());
}

TEST(PlantedVoteDefects, AreFound) {
  for (const auto& [defect, first] : plantings) {
    const auto finds = [defect](std::uint64_t attempt) {
      const search& subject = searches.at(attempt % searches.size());
      const choices choice(case_at(subject, attempt / searches.size()));
      planted_defect = defect;
      const bool has_failed = !subject.run(choice).failure().empty();
      planted_defect = 0;
      return has_failed && subject.run(choice).failure().empty();
    };
    const auto attempts = std::views::iota(first, first + 3000);
    const auto found = std::ranges::find_if(attempts, finds);
    EXPECT_TRUE(found != attempts.end()) << "defect " << defect;
    if (*found != first)
      std::printf("attempt %d finds defect %d\n", static_cast<int>(*found), defect);
  }
}

}  // namespace
}  // namespace gossamer::simulation
