// Entities of whole servers. tests/cluster/documents.mjs kills nodes, and the simulator cuts links.
#include "tests/unit/server/loopback.hpp"
#include "tests/unit/server/node_options.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <atomic>
#include <cmath>
#include <future>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <map>
#include <numeric>

namespace gossamer::test {
namespace entities_test {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct tally {
  std::vector<int> items;
};
BOOST_DESCRIBE_STRUCT(tally, (), (items))
struct later_tally {
  std::vector<int> items;
  int required = 0;
};
BOOST_DESCRIBE_STRUCT(later_tally, (), (items, required))

constexpr event<std::size_t(int)> add_item{"add"};
constexpr event<std::vector<int>()> list_items{"list"};
constexpr event<> end_it{"end"};

template <class State = tally>
entity_type<State> tallies_of(server& io, entity_options<State> how = {}) {
  auto all = io.entities<State>("tally", std::move(how));
  all.on(add_item, [](State& state, int item) {
    if (item < 0) throw std::runtime_error("negative");
    state.items.push_back(item);
    return state.items.size();
  });
  all.on(list_items, [](const State& state) { return state.items; });
  all.on(end_it, [](State&, entity& self) { self.stop(); });
  return all;
}

template <class T>
std::future<T> begun(task<T> work) {
  const auto done = std::make_shared<std::promise<T>>();
  auto answer = done->get_future();
  detail::start(
      std::move(work), [done](T value) { done->set_value(std::move(value)); },
      [done](const std::exception_ptr& thrown) { done->set_exception(thrown); });
  return answer;
}
template <class T>
T awaited(task<T> work) {
  return begun(std::move(work)).get();
}

/// Returns the result of `action`, which runs on a lane. Only a lane's calls take shortcuts.
template <class Action>
auto on_a_lane(server& io, const Action& action) {
  const auto outcome = std::make_shared<std::promise<decltype(action())>>();
  auto future = outcome->get_future();
  const pending_call call = io.after(0ms, [&action, outcome] { outcome->set_value(action()); });
  return future.get();
}

/// A store with fences, whose writes can fail or wait.
struct fenced_store {
  struct row {
    tally state;
    std::uint64_t fence = 0;
  };
  guarded<std::map<std::string, row>> rows;
  std::atomic<int> loads{0}, saves{0};
  std::atomic<bool> fails{false}, holds{false};

  entity_options<tally> hooks() {
    const auto load = [this](const std::string& key, std::uint64_t fence) {
      ++loads;
      if (fails) throw std::runtime_error("the store is down");
      return rows.with([&](auto& all) {
        all[key].fence = std::max(all[key].fence, fence);
        return all[key].state;
      });
    };
    const auto save = [this](const std::string& key, const tally& state, std::uint64_t fence) {
      ++saves;
      (void)eventually([this] { return !holds; });
      if (fails) throw std::runtime_error("the store is down");
      return rows.with([&](auto& all) {
        if (all[key].fence <= fence) all[key].state = state;
        return all[key].fence <= fence;
      });
    };
    return {.load = load, .save = save};
  }
  std::vector<int> items(const std::string& key) {
    return rows.with([&](auto& all) { return all[key].state.items; });
  }
};

class entities_alone : public ::testing::Test {
 protected:
  /// The call after a failure may come before the new fence.
  std::size_t add_soon(const entity_type<tally>& to, int item) {
    result<std::size_t> size = errc::entity_unavailable;
    (void)eventually([&] {
      size = awaited(to.call("a", add_item, item));
      return size.has_value() || size.error() != errc::entity_unavailable;
    });
    return size.value();
  }
  fenced_store store;
  log_lines log;
  server io{options{.lanes = 2, .log = log.make()}};
};
using EntitiesAlone = entities_alone;

TEST_F(EntitiesAlone, HaveOneStateForEachKey) {
  const auto tallies = tallies_of(io);
  EXPECT_EQ(awaited(tallies.call("a", add_item, 5)).value(), 1U);
  EXPECT_EQ(awaited(tallies.call("a", add_item, 6)).value(), 2U);
  EXPECT_EQ(awaited(tallies.call("", add_item, 7)).value(), 1U);
  EXPECT_EQ(tallies.count(), 2U);
  EXPECT_TRUE(awaited(tallies.call("a", end_it)));
  EXPECT_TRUE(awaited(tallies.call("a", list_items)).value().empty());
}

TEST(EntityBudget, LetsTheLaneRunBetweenLongCalls) {
  constexpr int count = 200;
  constexpr event<int(int)> work{"work"};
  server io{options{.lanes = 1, .log = logger::none()}};
  std::atomic<int> handled_count{0};
  std::promise<int> handled_at_the_timer;
  std::promise<void> all_sent;
  const auto tallies = tallies_of(io);
  tallies.on(work, [&](tally&, int number) {
    if (number == 0) all_sent.get_future().wait();
    if (number == 1) (void)io.after(1ms, [&] { handled_at_the_timer.set_value(handled_count); });
    std::this_thread::sleep_for(1ms);
    return handled_count++;
  });
  std::vector<std::future<result<int>>> answers;
  answers.reserve(count);
  for (int i = 0; i < count; ++i) answers.push_back(begun(tallies.call("a", work, i)));
  all_sent.set_value();
  for (int i = 0; i < count; ++i) EXPECT_EQ(answers[static_cast<std::size_t>(i)].get().value(), i);
  EXPECT_LT(handled_at_the_timer.get_future().get(), count / 4);
}

TEST_F(EntitiesAlone, SayWhyACallFailed) {
  const auto tallies = tallies_of(io, {.entities_max = 1});
  EXPECT_EQ(awaited(tallies.call("a", event<>{"other"})).error(), errc::not_supported);
  EXPECT_EQ(awaited(tallies.call("a", event<std::string>{"add"}, "x")).error(),
            errc::bad_arguments);
  EXPECT_EQ(awaited(tallies.call("a", add_item, -1)).error(), errc::request_failed);
  EXPECT_THAT(log.all(), HasSubstr("negative"));
  EXPECT_EQ(awaited(tallies.call("b", add_item, 1)).error(), errc::lane_full);
  EXPECT_TRUE(io.stop().clean);
  EXPECT_EQ(awaited(tallies.call("a", add_item, 1)).error(), errc::server_stopped);
  EXPECT_THROW((void)io.entities<tally>("late"), std::logic_error);
}

TEST_F(EntitiesAlone, AnswerWithFailuresAndSeveralValues) {
  constexpr event<outcome<values<int, std::string>>(int)> take{"take"};
  constexpr event<outcome<void>()> check{"check"};
  const auto tallies = tallies_of(io);
  tallies.on(take, [](const tally&, int count) -> outcome<values<int, std::string>> {
    if (count > 1) return failure("too_many", "only one is left");
    return values(count, std::string("taken"));
  });
  tallies.on(check, [](const tally&) { return outcome<void>(); });
  EXPECT_EQ(std::get<1>(awaited(tallies.call("a", take, 1)).value().value()), "taken");
  EXPECT_EQ(awaited(tallies.call("a", take, 2)).value().error().code, "too_many");
  EXPECT_TRUE(awaited(tallies.call("a", check)).value());
}

static_assert(!detail::entity_function<decltype([](tally) {}), tally>);
static_assert(!detail::entity_function<decltype([](auto&) {}), tally>);
static_assert(detail::entity_function<void (*)(const tally&, entity&, int), tally, int>);

TEST_F(EntitiesAlone, RefuseBadOptions) {
  (void)io.entities<tally>("taken");
  EXPECT_THROW((void)io.entities<tally>("taken"), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>(""), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>("x", {.save = store.hooks().save}), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>("x", {.timeout = 0ms}), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>("x", {.calls_max = 0}), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>("x", {.copies = 0}), std::invalid_argument);
  EXPECT_THROW((void)io.entities<tally>("x", {.copies = 4}), std::invalid_argument);
}

TEST_F(EntitiesAlone, AnswerAfterTheSaveAndSaveNothingForReaders) {
  const auto tallies = tallies_of(io, store.hooks());
  store.holds = true;
  auto first = begun(tallies.call("a", add_item, 1));
  ASSERT_TRUE(eventually([&] { return store.saves == 1; }));
  auto second = begun(tallies.call("a", add_item, 2));
  EXPECT_TRUE(awaited(tallies.call("b", list_items)));
  EXPECT_EQ(first.wait_for(0s), std::future_status::timeout);
  store.holds = false;
  EXPECT_EQ(second.get().value(), 2U);
  EXPECT_THAT(store.items("a"), ElementsAre(1, 2));
  EXPECT_TRUE(awaited(tallies.call("a", list_items)));
  EXPECT_EQ(store.saves, 2);
}

TEST_F(EntitiesAlone, StopWhenIdleAndAreLoadedAgain) {
  auto how = store.hooks();
  how.saves_before_answer = false;
  how.idle_after = 10ms;
  const auto tallies = tallies_of(io, how);
  EXPECT_TRUE(awaited(tallies.call("a", add_item, 1)));
  ASSERT_TRUE(eventually([&] { return tallies.count() == 0; }));
  EXPECT_THAT(store.items("a"), ElementsAre(1));
  EXPECT_EQ(awaited(tallies.call("a", add_item, 2)).value(), 2U);
  EXPECT_EQ(store.loads, 2);
}

TEST_F(EntitiesAlone, KeepAnsweredCallsWhileTheStoreIsDownAndSaveThemAtTheStop) {
  auto how = store.hooks();
  how.saves_before_answer = false;
  const auto tallies = tallies_of(io, how);
  EXPECT_TRUE(awaited(tallies.call("a", add_item, 1)));
  store.fails = true;
  EXPECT_TRUE(awaited(tallies.call("a", end_it)));
  EXPECT_THAT(log.wait_for("was not saved"), HasSubstr("the store is down"));
  store.fails = false;
  EXPECT_TRUE(io.stop().clean);
  EXPECT_THAT(store.items("a"), ElementsAre(1));
}

TEST_F(EntitiesAlone, RepeatTheirLastSaveWhileTheStopHasTime) {
  auto how = store.hooks();
  how.saves_before_answer = false;
  EXPECT_TRUE(awaited(tallies_of(io, how).call("a", add_item, 1)));
  store.fails = true;
  auto report = std::async(std::launch::async, [this] { return io.stop({60s}); });
  EXPECT_THAT(log.wait_for("was not saved"), HasSubstr("the store is down"));
  store.fails = false;
  EXPECT_TRUE(report.get().clean);
  EXPECT_THAT(store.items("a"), ElementsAre(1));
}

/// A server whose stop waits only a second for its next progress.
class impatient_stop : public ::testing::Test {
 protected:
  options settings() {
    options chosen{.lanes = 2, .log = log.make()};
    chosen.blocking_threads = 1;
    chosen.cluster.handover_time = 1s;
    return chosen;
  }
  fenced_store store;
  log_lines log;
  server io{settings()};
};
using ImpatientStop = impatient_stop;

TEST_F(ImpatientStop, ReportsTheEntitiesWhoseLastSaveFails) {
  auto how = store.hooks();
  how.saves_before_answer = false;
  EXPECT_TRUE(awaited(tallies_of(io, how).call("a", add_item, 1)));
  store.fails = true;
  const auto report = io.stop({1500ms});
  EXPECT_FALSE(report.clean);
  EXPECT_THAT(report.handlers, ElementsAre("entities tally"));
  EXPECT_THAT(report.lost, ElementsAre("1 entities of tally"));
  EXPECT_THAT(log.all(), HasSubstr("1 entities of tally could not be saved"));
}

TEST_F(ImpatientStop, GoesOnWhileSavesSucceed) {
  constexpr int keys = 100;
  auto how = store.hooks();
  how.saves_before_answer = false;
  how.save = [save = how.save](const std::string& key, const tally& state, std::uint64_t fence) {
    std::this_thread::sleep_for(25ms);
    return save(key, state, fence);
  };
  const auto tallies = tallies_of(io, how);
  for (int i = 0; i < keys; ++i) ASSERT_TRUE(awaited(tallies.call(std::to_string(i), add_item, i)));
  EXPECT_THAT(io.stop({1500ms}).lost, ElementsAre());
  for (int i = 0; i < keys; ++i) ASSERT_THAT(store.items(std::to_string(i)), ElementsAre(i));
}

TEST_F(EntitiesAlone, TellAFailedLoadFromAFailedSave) {
  const auto tallies = tallies_of(io, store.hooks());
  store.fails = true;
  EXPECT_EQ(awaited(tallies.call("a", add_item, 1)).error(), errc::entity_unavailable);
  store.fails = false;
  EXPECT_EQ(awaited(tallies.call("a", add_item, 2)).value(), 1U);
  const auto fence = store.rows.with([](auto& all) { return all["a"].fence; });
  store.fails = true;
  EXPECT_EQ(awaited(tallies.call("a", add_item, 3)).error(), errc::outcome_unknown);
  store.fails = false;
  EXPECT_EQ(add_soon(tallies, 4), 2U);
  EXPECT_THAT(store.items("a"), ElementsAre(2, 4));
  EXPECT_GT(store.rows.with([](auto& all) { return all["a"].fence; }), fence);
}

// Two servers without a cluster are the two sides of a partition.
TEST_F(EntitiesAlone, CannotWriteAfterAnotherOwnerHasLoaded) {
  const auto earlier = tallies_of(io, store.hooks());
  EXPECT_TRUE(awaited(earlier.call("a", add_item, 1)));
  server other(options{.lanes = 1});
  const auto later = tallies_of(other, store.hooks());
  EXPECT_TRUE(awaited(later.call("a", list_items)));
  EXPECT_EQ(awaited(earlier.call("a", add_item, 2)).error(), errc::entity_unavailable);
  EXPECT_TRUE(awaited(later.call("a", add_item, 3)));
  EXPECT_EQ(add_soon(earlier, 4), 3U);
  EXPECT_THAT(store.items("a"), ElementsAre(1, 3, 4));
}

TEST_F(EntitiesAlone, BoundTheirOpenCalls) {
  auto how = store.hooks();
  how.calls_max = 1;
  const auto tallies = tallies_of(io, how);
  store.holds = true;
  auto open = begun(tallies.call("a", add_item, 1));
  EXPECT_EQ(awaited(tallies.call("b", add_item, 2)).error(), errc::lane_full);
  store.holds = false;
  EXPECT_TRUE(open.get());
}

TEST_F(EntitiesAlone, EndTheCallOfALaneAtItsTimeout) {
  auto settings = store.hooks();
  settings.timeout = 200ms;
  const auto tallies = tallies_of(io, settings);
  EXPECT_TRUE(eventually([&] { return awaited(tallies.call("a", list_items)).has_value(); }));
  store.holds = true;
  // The first call may still find a turn of the service lane that an earlier call has asked for.
  for (const char* const key : {"a", "b"}) {
    auto answer = on_a_lane(io, [&] { return begun(tallies.call(key, add_item, 1)); });
    EXPECT_EQ(answer.get().error(), errc::outcome_unknown);
  }
  store.holds = false;
}

TEST_F(EntitiesAlone, AreActorsThatAnExitMessageStops) {
  const auto tallies = tallies_of(io);
  caf::actor found;
  tallies.on(end_it, [&](tally&, entity& self) { found = actor_of(self); });
  ASSERT_TRUE(awaited(tallies.call("a", end_it)));
  caf::anon_send_exit(std::exchange(found, {}), caf::exit_reason::user_shutdown);
  EXPECT_TRUE(eventually([&] { return tallies.count() == 0; }));
}

void check_order_during_moves(bool is_from_lane) {
  constexpr int keys = 40;
  server a(node_options("a"));
  const auto tallies = tallies_of(a, {.timeout = 120s, .calls_max = 1'000'000});
  ASSERT_TRUE(a.cluster().join());
  std::atomic<bool> is_done{false};
  int sent = 0;
  std::jthread caller([&] {
    const auto begin_calls = [&] {
      std::vector<std::future<result<std::size_t>>> open;
      open.reserve(std::size_t{5} * keys);
      for (int i = 0; i < 5 * keys; ++i) {
        open.push_back(begun(tallies.call(std::to_string(i % keys), add_item, sent + i / keys)));
      }
      return open;
    };
    while (!is_done) {
      auto open = is_from_lane ? on_a_lane(a, begin_calls) : begin_calls();
      sent += 5;
      for (auto& one : open) EXPECT_TRUE(one.get());
    }
  });
  for (const char* const name : {"b", "c"}) {
    server other(node_options(name, a.cluster().self().address));
    const auto theirs = tallies_of(other);
    EXPECT_TRUE(other.cluster().join());
    EXPECT_TRUE(eventually([&] { return theirs.count() > 0; }));
  }
  is_done = true;
  caller.join();
  std::vector<int> all(static_cast<std::size_t>(sent));
  std::iota(all.begin(), all.end(), 0);
  for (int i = 0; i < keys; ++i) {
    EXPECT_EQ(awaited(tallies.call(std::to_string(i), list_items)).value(), all);
  }
}

TEST(EntitiesOfNodes, KeepTheOrderOfCallsWhileTheyMove) {
  check_order_during_moves(/*is_from_lane=*/false);
}

TEST(EntitiesOfNodes, KeepTheOrderOfTheCallsOfALaneWhileTheyMove) {
  check_order_during_moves(/*is_from_lane=*/true);
}

TEST(EntitiesOfNodes, KeepAStateThatALaterProgramCannotRead) {
  log_lines log;
  server a(node_options("a"));
  const auto tallies = tallies_of(a);
  ASSERT_TRUE(a.cluster().join());
  constexpr int keys = 64;
  for (int i = 0; i < keys; ++i) ASSERT_TRUE(awaited(tallies.call(std::to_string(i), add_item, i)));
  {
    auto how = node_options("b", a.cluster().self().address);
    how.log = log.make();
    server b(how);
    const auto theirs = tallies_of<later_tally>(b);
    ASSERT_TRUE(b.cluster().join());
    ASSERT_TRUE(eventually([&, i = 0]() mutable {
      const auto read = awaited(tallies.call(std::to_string(++i % keys), list_items));
      return !read && read.error() == errc::entity_unavailable;
    }));
    EXPECT_THAT(log.wait_for("cannot read the state"), HasSubstr("required"));
  }
  for (int i = 0; i < keys; ++i) {
    EXPECT_THAT(awaited(tallies.call(std::to_string(i), list_items)).value(), ElementsAre(i));
  }
}

// The second stop begins while the first node's shards are on their way to it.
TEST(EntitiesOfNodes, AreAllSavedWhenTheirNodesStopTogether) {
  constexpr int keys = 1000;
  fenced_store store;
  auto how = store.hooks();
  how.saves_before_answer = false;
  how.timeout = 120s;
  server a(node_options("a"));
  const auto tallies = tallies_of(a, how);
  ASSERT_TRUE(a.cluster().join());
  server b(node_options("b", a.cluster().self().address));
  const auto theirs = tallies_of(b, how);
  ASSERT_TRUE(b.cluster().join());
  std::vector<std::future<result<std::size_t>>> open;
  open.reserve(keys);
  for (int i = 0; i < keys; ++i)
    open.push_back(begun(tallies.call(std::to_string(i), add_item, i)));
  for (auto& one : open) ASSERT_TRUE(one.get());
  const std::size_t before = theirs.count();
  auto first = std::async(std::launch::async, [&] { return a.stop({60s}); });
  while (theirs.count() == before && first.wait_for(0s) != std::future_status::ready) {
    std::this_thread::yield();
  }
  EXPECT_TRUE(b.stop({60s}).clean);
  EXPECT_TRUE(first.get().clean);
  for (int i = 0; i < keys; ++i) ASSERT_THAT(store.items(std::to_string(i)), ElementsAre(i));
}

struct gauge {
  double mean = 0;
};
BOOST_DESCRIBE_STRUCT(gauge, (), (mean))

TEST(EntitiesOfNodes, KeepNanInTheirStatesArgumentsAndAnswers) {
  constexpr event<double> set{"set"};
  constexpr event<double()> get{"get"};
  const auto gauges_of = [&](server& io) {
    auto all = io.entities<gauge>("gauge", {.timeout = 120s});
    all.on(set, [](gauge& state, double mean) { state.mean = mean; });
    all.on(get, [](const gauge& state) { return state.mean; });
    EXPECT_TRUE(io.cluster().join());
    return all;
  };
  server a(node_options("a"));
  ASSERT_TRUE(awaited(gauges_of(a).call("key", set, std::nan(""))));
  server b(node_options("b", a.cluster().self().address));
  const auto theirs = gauges_of(b);
  ASSERT_TRUE(awaited(theirs.call("key", get)));
  EXPECT_TRUE(a.stop().clean);
  EXPECT_TRUE(std::isnan(awaited(theirs.call("key", get)).value()));
}

TEST_F(EntitiesAlone, LoadANanThatTheirStoreHasAsNull) {
  constexpr event<bool()> is_nan{"is nan"};
  const auto load = [](const std::string&, std::uint64_t) {
    return std::optional(from_json<gauge>(R"({"mean":null})").value());
  };
  const auto save = [](const std::string&, const gauge&, std::uint64_t) { return true; };
  const auto all = io.entities<gauge>("gauge", {.load = load, .save = save});
  all.on(is_nan, [](const gauge& state) { return std::isnan(state.mean); });
  EXPECT_TRUE(awaited(all.call("key", is_nan)).value());
}

TEST(EntitiesOfNodes, LiveOnlyOnNodesThatHaveTheirType) {
  server without(node_options("a"));
  ASSERT_TRUE(without.cluster().join());
  server with(node_options("b", without.cluster().self().address));
  const auto tallies = tallies_of(with);
  ASSERT_TRUE(with.cluster().join());
  for (int i = 0; i < 32; ++i) EXPECT_TRUE(awaited(tallies.call(std::to_string(i), add_item, i)));
  EXPECT_EQ(tallies.count(), 32U);
}

/// Two nodes that each take themselves for the cluster, until a third one has both as its seeds.
class merging_entities : public ::testing::Test {
 protected:
  static constexpr int key_count = 32;

  void start(const entity_options<tally>& how) { start(how, how); }
  void start(const entity_options<tally>& earlier_options,
             const entity_options<tally>& later_options) {
    for (server* const io : {&earlier, &later}) {
      types.push_back(tallies_of(*io, io == &earlier ? earlier_options : later_options));
      ASSERT_TRUE(io->cluster().join());
      ASSERT_TRUE(awaited(types.back().call("begins its term", end_it)));
      ASSERT_TRUE(io->listen_ops({"127.0.0.1", 0}));
    }
  }
  void add_to_all(std::size_t side, int item) {
    for (int i = 0; i < key_count; ++i)
      ASSERT_TRUE(awaited(types[side].call(std::to_string(i), add_item, item)));
  }
  bool all_have(std::size_t side, const std::vector<int>& items) {
    for (int i = 0; i < key_count; ++i) {
      const auto found = awaited(types[side].call(std::to_string(i), list_items));
      if (!found || *found != items) return false;
    }
    return true;
  }
  void expect_after_merge(const std::vector<int>& items, std::uint64_t lost_calls) {
    auto how = node_options("third", earlier.cluster().self().address);
    how.cluster.join.push_back(later.cluster().self().address);
    server third(how);
    ASSERT_TRUE(third.cluster().join());
    EXPECT_TRUE(eventually([&] { return all_have(0, items) && all_have(1, items); }));
    EXPECT_TRUE(eventually([&] { return lost_at(earlier) + lost_at(later) == lost_calls; }));
  }
  static std::uint64_t lost_at(server& io) {
    const std::string name = "gossamer_entity_calls_lost_total{type=\"tally\"} ";
    const std::string all = test_client(io.ops_address().value().port).get("/metrics").body;
    return std::stoull(all.substr(all.find(name) + name.size()));
  }

  fenced_store store;
  server earlier{node_options("earlier")};
  server later{node_options("later")};
  std::vector<entity_type<tally>> types;
};
using MergingEntities = merging_entities;

TEST_F(MergingEntities, KeepAChangedCopyOverOneThatWasOnlyRead) {
  start({});
  ASSERT_TRUE(all_have(0, {}));
  add_to_all(1, 2);
  expect_after_merge({2}, 0);
}

TEST_F(MergingEntities, KeepTheEarlierOfTwoChangedCopiesAndCountTheLostCalls) {
  start({});
  add_to_all(0, 1);
  add_to_all(1, 2);
  add_to_all(1, 3);
  expect_after_merge({1}, std::uint64_t{2} * key_count);
}

TEST_F(MergingEntities, KeepTheEarlierOfTwoChangedStatesWithoutCopies) {
  start({.copies = 1}, {.copies = 1});
  add_to_all(0, 1);
  add_to_all(1, 2);
  add_to_all(1, 3);
  expect_after_merge({1}, std::uint64_t{2} * key_count);
}

TEST_F(MergingEntities, KeepAChangedStateWithoutCopiesOverOneThatWasOnlyRead) {
  start({.copies = 1}, {.copies = 1});
  ASSERT_TRUE(all_have(0, {}));
  add_to_all(1, 2);
  expect_after_merge({2}, 0);
}

TEST_F(MergingEntities, KeepTheEarlierStateAlthoughOnlyTheLaterHasCopies) {
  start({.copies = 1}, {});
  add_to_all(0, 1);
  add_to_all(1, 2);
  expect_after_merge({1}, key_count);
}

TEST_F(MergingEntities, LoadWhatTheOtherSideHasSavedAndStopped) {
  start(store.hooks());
  add_to_all(0, 1);
  add_to_all(1, 2);
  for (int i = 0; i < key_count; ++i)
    ASSERT_TRUE(awaited(types[1].call(std::to_string(i), end_it)));
  expect_after_merge({1, 2}, 0);
}

TEST_F(MergingEntities, SaveTheUnsavedCallsThatTheFenceAllows) {
  auto how = store.hooks();
  how.saves_before_answer = false;
  start(how);
  add_to_all(0, 1);
  add_to_all(1, 2);
  expect_after_merge({2}, key_count);
  EXPECT_TRUE(eventually([&] { return store.items("0") == std::vector{2}; }));
}

}  // namespace entities_test
}  // namespace gossamer::test
