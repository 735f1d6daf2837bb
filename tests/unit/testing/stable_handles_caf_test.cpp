// Singletons and `any_of` in clusters whose nodes have different jobs.
#include "tests/unit/growth.hpp"
#include "tests/unit/testing/asking_caf.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>

#include <map>
#include <set>

namespace gossamer::testing::supervision {

using namespace std::chrono_literals;

struct mixed_nodes : ::testing::Test {
  server& add(const std::string& name) {
    settings.cluster.listen = "memory";
    settings.cluster.name = name;
    return *(nodes[name] = std::make_unique<server>(all, logging_to(log, settings)));
  }
  /// Adds a node that offers the singleton.
  caf::actor add_host(const std::string& name) {
    server& io = add(name);
    caf::actor handle = io.cluster().singleton("one", [this, &io, name](std::uint64_t fence) {
      fences.push_back(fence);
      return io.system().spawn<noting_actor>(name, &notes);
    });
    all.run();
    return handle;
  }
  void add_worker(const std::string& name) {
    server& io = add(name);
    io.cluster().register_actor("worker", io.system().spawn<noting_actor>(name, &notes));
    all.run();
  }
  void stop(const std::string& name) {
    EXPECT_TRUE(nodes.at(name)->stop().clean);
    all.run();
  }
  [[nodiscard]] bool do_fences_grow() const {
    return std::ranges::adjacent_find(fences, std::greater_equal<>()) == fences.end();
  }

  lines log;
  lines notes;
  std::vector<std::uint64_t> fences;
  options settings;
  world all;
  std::map<std::string, std::unique_ptr<server>> nodes;
};
using StableHandles = mixed_nodes;

TEST_F(StableHandles, ASingletonRunsWithoutACluster) {
  server io(logging_to(log));
  const caf::actor one =
      io.cluster().singleton("one", [&] { return io.system().spawn<noting_actor>("a", &notes); });
  EXPECT_EQ(ask(io, one, "who"), "a");
  caf::anon_send(one, 1);
  EXPECT_TRUE(io.stop().clean);
  EXPECT_EQ(notes, (lines{"a starts", "a 1", "a ends"}));
  EXPECT_EQ(log, lines{});
  EXPECT_FALSE(io.cluster().singleton("one"));
}

TEST_F(StableHandles, ASingletonStaysWhileOtherNodesJoin) {
  add_host("a");
  for (const char* name : {"b", "c", "d"}) add_host(name);
  for (const char* name : {"e", "f", "g"}) add(name);
  all.advance(10s);
  for (const auto& [name, io] : nodes)
    EXPECT_EQ(ask(*io, io->cluster().singleton("one"), "who"), "a");
  EXPECT_EQ(notes, lines{"a starts"});
}

TEST_F(StableHandles, NodesThatOfferASingletonAtOnceStartOne) {
  for (const char* name : {"a", "b", "c"}) add(name);
  for (const auto& [name, io] : nodes) {
    io->cluster().singleton(
        "one", [this, &system = io->system()] { return system.spawn<noting_actor>("x", &notes); });
  }
  all.run();
  EXPECT_EQ(notes, lines{"x starts"});
}

TEST_F(StableHandles, ASingletonEndsAfterItsMessagesAndBeforeItsSuccessor) {
  add_host("a");
  add_host("b");
  server& front = add("front");
  const caf::actor one = front.cluster().singleton("one");
  const reply held = send_request(front, one, "hold");
  all.run();
  // Each message causes the next, so that messages are on their way in all steps of the move.
  constexpr int count = 200;
  front.system().spawn([one](caf::event_based_actor* self) -> caf::behavior {
    self->send(self, 0);
    return {[self, one](int number) {
      self->request(one, caf::infinite, number).then([self, number] {
        if (number + 1 < count) self->send(self, number + 1);
      });
      caf::anon_send(one, -1 - number);
    }};
  });
  stop("a");

  EXPECT_EQ(*held, "outcome_unknown");
  lines numbers;
  lines expected;
  for (const std::string& note : notes) {
    if (!note.ends_with('s')) numbers.push_back(note.substr(2));
  }
  for (int i = 0; i < count; ++i)
    expected.insert(expected.end(), {std::to_string(i), std::to_string(-1 - i)});
  EXPECT_EQ(numbers, expected);
  const auto end = std::ranges::find(notes, "a ends");
  ASSERT_LT(end + 2, notes.end());
  EXPECT_EQ(end[1], "b starts");
  EXPECT_TRUE(do_fences_grow());
  EXPECT_EQ(log, lines{});
}

TEST_F(StableHandles, ASingletonThatEndsRestartsWithAHigherFence) {
  add_host("a");
  server& front = add("front");
  const caf::actor one = front.cluster().singleton("one");
  std::vector<std::size_t> sizes;
  front.cluster().on_actors_change("one",
                                   [&](const auto& actors) { sizes.push_back(actors.size()); });
  EXPECT_EQ(ask(front, one, "throw"), "request_failed");
  all.advance(1s);
  EXPECT_EQ(ask(front, one, "quit"), "a");
  all.advance(1s);
  caf::anon_send_exit(one, caf::exit_reason::kill);
  all.run();
  const reply waiting = send_request(front, one, "who");
  all.advance(1s);
  EXPECT_EQ(*waiting, "a");
  EXPECT_EQ(fences.size(), 4U);
  EXPECT_TRUE(do_fences_grow());
  EXPECT_EQ(sizes, (std::vector<std::size_t>{1, 1, 1, 1}));
}

TEST_F(StableHandles, ASingletonMovesIfItsSupervisorGivesUp) {
  server& broken = add("broken");
  broken.cluster().singleton("one", []() -> caf::actor { throw std::runtime_error("no disk"); });
  all.run();
  const caf::actor one = add_host("b");
  all.advance(20s);
  EXPECT_EQ(ask(*nodes["b"], one, "who"), "b");
  EXPECT_EQ(count_with(log, "supervisor of 'one': gives up"), 1U);
}

TEST_F(StableHandles, MessagesForARestartingSingletonFollowItToAnotherNode) {
  server& front = add("front");
  const caf::actor one = front.cluster().singleton("one");
  for (const bool does_host_stop : {true, false}) {
    add("broken").cluster().singleton("one", [] { return caf::actor(); });
    all.run();
    add_host("b");
    const reply waiting = send_request(front, one, "who");
    all.run();
    if (does_host_stop) stop("broken");
    all.advance(20s);
    EXPECT_EQ(*waiting, "b");
    nodes.erase("broken");
    nodes.erase("b");
  }
}

TEST_F(StableHandles, AnyOfAvoidsASupervisorWithoutActors) {
  server& broken = add("broken");
  broken.cluster().register_actor("worker",
                                  supervise(broken.system(), [] { return caf::actor(); }));
  add_worker("b");
  server& front = add("front");
  for (int i = 0; i < 4; ++i) EXPECT_EQ(ask(front, front.cluster().any_of("worker"), "who"), "b");
}

TEST_F(StableHandles, DeliverAllLargeMessagesThatTheyHaveLetWait) {
  add("broken").cluster().singleton("one", [] { return caf::actor(); });
  all.run();
  server& host = add("b");
  int count = 0;
  host.cluster().singleton("one", [&] {
    return host.system().spawn(
        [&]() -> caf::behavior { return {[&](const std::string&) { ++count; }}; });
  });
  const caf::actor one = add("front").cluster().singleton("one");
  all.run();
  for (int i = 0; i < 300; ++i) caf::anon_send(one, std::string(100'000, 'x'));
  EXPECT_EQ(count_with(log, "too many messages wait for it"), 1U);
  stop("broken");
  EXPECT_EQ(count, 62);  // That many fit into 6 MiB.
  EXPECT_EQ(count_with(log, "between actors of two nodes was refused"), 0U);
}

TEST_F(StableHandles, FollowTheirOwnNodesNamesAtOnce) {
  server& io = add("a");
  const caf::actor any = io.cluster().any_of("worker");
  const caf::actor one = io.cluster().singleton("one");
  all.run();
  for (const char* name : {"first", "second"}) {
    io.cluster().register_actor("worker", io.system().spawn<noting_actor>(name, &notes));
    caf::anon_send(any, 1);
    all.run();
    EXPECT_EQ(count_with(notes, std::string(name) + " 1"), 1U);
  }
  io.cluster().unregister_actor("worker");
  caf::anon_send(any, 2);
  io.cluster().singleton("one", [&] { return io.system().spawn<noting_actor>("one", &notes); });
  caf::anon_send(one, 3);
  all.run();
  EXPECT_EQ(count_with(notes, "second 2"), 0U);
  EXPECT_EQ(count_with(notes, "one 3"), 1U);
}

TEST_F(StableHandles, CannotLeadToThemselves) {
  server& io = add("a");
  EXPECT_THROW(io.cluster().register_actor("x", io.cluster().any_of("x")), std::invalid_argument);
  caf::anon_send(io.cluster().singleton("one", [&] { return io.cluster().singleton("one"); }), 1);
  all.run();
  EXPECT_EQ(count_with(log, "the factory must spawn an actor"), 1U);
}

TEST_F(StableHandles, TheLogCallsAPlainSingletonByItsName) {
  server& io = add("a");
  const caf::actor one = io.cluster().singleton("one", [&] {
    return io.system().spawn(
        []() -> caf::behavior { return {[](int) { throw std::range_error("far"); }}; });
  });
  caf::anon_send(one, 1);
  all.run();
  EXPECT_EQ(count_with(log, "actor 'one' (id"), 1U);
}

TEST_F(StableHandles, AKillEndsASupervisedActorBeforeItsMailbox) {
  server& io = add("a");
  const caf::actor pool =
      supervise(io.system(), [&] { return io.system().spawn<noting_actor>("a", &notes); });
  all.run();
  constexpr std::size_t count = 50'000;
  for (std::size_t i = 0; i < count; ++i) caf::anon_send(pool, 1);
  caf::anon_send_exit(pool, caf::exit_reason::kill);
  all.run();
  EXPECT_LT(notes.size(), count / 2);
}

TEST_F(StableHandles, ASingletonThatIgnoresItsExitDelaysTheNextOnlyForTheHandoverTime) {
  settings.cluster.handover_time = 200ms;
  add_host("a");
  const caf::actor one = add_host("b");
  EXPECT_EQ(ask(*nodes["b"], one, "trap"), "a");
  EXPECT_EQ(nodes["a"]->stop().lost, lines{"unfinished messages of singletons and named actors"});
  all.run();
  EXPECT_EQ(ask(*nodes["b"], one, "who"), "b");
  EXPECT_EQ(count_with(notes, "a ends"), 1U);
}

TEST_F(StableHandles, ASingletonRunsOnlyWithTheMinimumOfMembers) {
  settings.cluster.members_min = 2;
  const caf::actor one = add_host("a");
  const reply early = send_request(*nodes["a"], one, "who");
  all.advance(10s);
  EXPECT_EQ(notes, lines{});
  add("front");
  all.advance(1s);
  EXPECT_EQ(*early, "a");
  stop("front");
  all.advance(1s);
  EXPECT_EQ(notes, (lines{"a starts", "a ends"}));
  const reply late = send_request(*nodes["a"], one, "who");
  all.advance(29s);
  EXPECT_EQ(*late, "open");
  all.advance(2s);
  EXPECT_EQ(*late, "actor_unavailable");
}

TEST_F(StableHandles, SayThatNoNodeOffersTheirName) {
  server& front = add("front");
  const caf::actor one = front.cluster().singleton("one");
  const caf::actor workers = front.cluster().any_of("worker");
  for (const caf::actor& handle : {one, workers})
    EXPECT_EQ(ask(front, handle, "who"), "actor_unavailable");
  EXPECT_EQ(count_with(log, "no node offers it"), 2U);
  add_host("a");
  add_worker("b");
  EXPECT_EQ(ask(front, one, "who") + ask(front, workers, "who"), "ab");
  stop("a");
  stop("b");
  for (const caf::actor& handle : {one, workers})
    EXPECT_EQ(ask(front, handle, "who"), "actor_unavailable");
}

TEST_F(StableHandles, AnyOfSpreadsMessagesAndLosesNoneInAStop) {
  for (const char* name : {"a", "b", "c"}) add_worker(name);
  server& front = add("front");
  const caf::actor workers = front.cluster().any_of("worker");
  std::multiset<std::string> answers;
  for (int i = 0; i < 6; ++i) answers.insert(ask(front, workers, "who"));
  EXPECT_EQ(answers, (std::multiset<std::string>{"a", "a", "b", "b", "c", "c"}));

  std::vector<reply> replies;
  replies.reserve(300);
  for (int i = 0; i < 300; ++i) replies.push_back(send_request(front, workers, "who"));
  stop("a");
  for (const reply& answer : replies) EXPECT_EQ(answer->size(), 1U) << *answer;
  for (int i = 0; i < 4; ++i) EXPECT_NE(ask(front, workers, "who"), "a");
}

TEST_F(StableHandles, ARequestThatALeavingNodeHasNotAnsweredHasAnUnknownOutcome) {
  add_worker("a");
  server& front = add("front");
  const reply held = send_request(front, front.cluster().any_of("worker"), "hold");
  all.run();
  stop("a");
  EXPECT_EQ(*held, "outcome_unknown");
}

TEST_F(StableHandles, AProgramIsToldWhenTheActorsOfANameChange) {
  std::vector<std::size_t> sizes;
  add("front").cluster().on_actors_change(
      "worker", [&](const auto& actors) { sizes.push_back(actors.size()); });
  add_worker("a");
  add_worker("b");
  add("other");
  stop("a");
  nodes["b"]->cluster().unregister_actor("worker");
  all.run();
  EXPECT_EQ(sizes, (std::vector<std::size_t>{0, 1, 2, 1, 0}));
}

TEST_F(StableHandles, KeepTheirTypes) {
  using greeter = caf::typed_actor<caf::replies_to<std::string>::with<std::string>>;
  using adder = caf::typed_actor<caf::replies_to<std::string>::with<int>>;
  server& back = add("back");
  server& front = add("front");
  const auto factory = [&back] {
    return back.system().spawn([]() -> greeter::behavior_type {
      return {[](const std::string& name) { return "hello " + name; }};
    });
  };
  const greeter own = back.cluster().singleton("one", factory);
  back.cluster().register_actor("many", supervise(back.system(), factory));
  std::vector<greeter> known;
  front.cluster().on_actors_change<greeter>(
      "many", [&](const std::vector<greeter>& actors) { known = actors; });
  all.run();
  ASSERT_EQ(known.size(), 1U);
  EXPECT_EQ(ask(back, own, "ada"), "hello ada");
  EXPECT_EQ(ask(front, front.cluster().singleton<greeter>("one"), "ada"), "hello ada");
  EXPECT_EQ(ask(front, front.cluster().any_of<greeter>("many"), "ada"), "hello ada");
  EXPECT_EQ(ask(front, front.cluster().any_of<adder>("many"), "ada"), "actor_unavailable");
  EXPECT_EQ(count_with(log, "it has another type"), 1U);
}

TEST_F(StableHandles, ALinkedActorThatFailsDoesNotEndTheSingleton) {
  const caf::actor one = add_host("a");
  nodes["a"]->system().spawn([one](caf::event_based_actor* self) {
    self->link_to(one);
    self->quit(caf::sec::runtime_error);
  });
  all.advance(1s);
  EXPECT_EQ(notes, lines{"a starts"});
}

TEST_F(StableHandles, RefuseBadNames) {
  const caf::actor one = add_host("a");
  cluster_handle cluster = nodes["a"]->cluster();
  EXPECT_THROW(cluster.singleton("one", [] { return caf::actor(); }), std::invalid_argument);
  EXPECT_THROW(cluster.register_actor("one", one), std::invalid_argument);
  EXPECT_THROW(cluster.unregister_actor("one"), std::invalid_argument);
  EXPECT_THROW((void)cluster.singleton(""), std::invalid_argument);
  EXPECT_THROW((void)cluster.any_of(std::string(257, 'x')), std::invalid_argument);
}

TEST_F(StableHandles, ThatNobodyHoldsMakeRoomForOthers) {
  const cluster_handle cluster = add("a").cluster();
  for (int i = 0; i < 5000; ++i) EXPECT_TRUE(cluster.any_of(std::to_string(i)));
  std::vector<caf::actor> held;
  held.reserve(4096);
  for (int i = 0; i < 4096; ++i) held.push_back(cluster.any_of(std::to_string(i)));
  EXPECT_THROW((void)cluster.any_of("one more"), std::invalid_argument);
}

TEST_F(StableHandles, ForANewNameCostTheSameHoweverManyThereAre) {
  const auto work = [this](std::size_t count) {
    std::size_t change_count = 0;
    server io(logging_to(log));
    const caf::actor worker = io.system().spawn<noting_actor>("a", &notes);
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = std::to_string(i);
      io.cluster().on_actors_change(name, [&change_count](const std::vector<caf::actor>& actors) {
        change_count += actors.size();
      });
      const caf::actor handle = io.cluster().any_of(name);
      io.run();
      io.cluster().register_actor(name, worker);
      ASSERT_EQ(ask(io, handle, "who"), "a");
    }
    EXPECT_EQ(change_count, count);
  };
  EXPECT_LT(gossamer::test::growth_of(150, work), gossamer::test::linear_growth_max);
}

}  // namespace gossamer::testing::supervision
