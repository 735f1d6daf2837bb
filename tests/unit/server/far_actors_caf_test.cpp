// Actors that find each other over nodes, in one process.
#include "tests/unit/server/loopback.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::test {

struct wish {
  std::string player;
  int rating = 0;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, wish& w) {
  return f(w.player, w.rating);
}
struct unheard_of {
  int value = 0;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, unheard_of& u) {
  return f(u.value);
}

namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

options node(const std::string& name, const std::string& seed = {}) {
  options how;
  how.lanes = 1;
  how.log = logger::none();
  how.cluster.name = name;
  how.cluster.listen = "127.0.0.1:0";
  if (!seed.empty()) how.cluster.join = {seed};
  how.cluster.profile = "fast";
  how.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<wish>("wish");
  };
  return how;
}

struct far_nodes {
  explicit far_nodes(const options& second = node("b")) {
    EXPECT_TRUE(a.cluster().join());
    auto how = second;
    how.cluster.join = {a.cluster().self().address};
    b = std::make_unique<server>(how);
    EXPECT_TRUE(b->cluster().join());
  }
  /// The actor of the other node with this name, as `b` sees it.
  caf::actor found(const std::string& name) const {
    caf::actor who;
    EXPECT_TRUE(eventually([&] { return static_cast<bool>(who = b->cluster().find(name)); }));
    return who;
  }
  server a{node("a")};
  std::unique_ptr<server> b;
};

caf::behavior echo(caf::event_based_actor* self) {
  return {[](const std::string& text) { return "a: " + text; },
          [](const wish& w) {
            return wish{w.player, w.rating + 1};
          },
          [](int) -> caf::result<int> { return caf::sec::invalid_argument; },
          [self](const caf::actor& whom) { self->send(whom, std::string("you wrote")); },
          [self](caf::ok_atom) { self->quit(caf::exit_reason::user_shutdown); }};
}

/// What the actor answers, or the error in words.
template <class Answer, class... Ts>
std::string ask(server& from, const caf::actor& whom, const Ts&... values) {
  std::string got = "nothing";
  caf::scoped_actor self(from.system());
  self->request(whom, 10s, values...)
      .receive(
          [&](const Answer& answer) {
            if constexpr (std::is_same_v<Answer, std::string>) {
              got = answer;
            } else if constexpr (std::is_same_v<Answer, wish>) {
              got = answer.player + " " + std::to_string(answer.rating);
            }
          },
          [&](const caf::error& why) { got = from.system().render(why); });
  return got;
}

TEST(FarActors, AnswerRequestsOfOtherNodes) {
  far_nodes both;
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  EXPECT_EQ(ask<std::string>(*both.b, far, std::string("hi")), "a: hi");
  EXPECT_EQ(ask<wish>(*both.b, far, wish{"ada", 7}), "ada 8");
  EXPECT_THAT(ask<int>(*both.b, far, 1), HasSubstr("invalid_argument"));
  EXPECT_EQ(both.b->cluster().find_all("echo").size(), 1U);
  EXPECT_FALSE(both.b->cluster().find("nobody"));
}

TEST(FarActors, AnswerHandlersOfSockets) {
  far_nodes both;
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  std::promise<std::string> answered;
  both.b->on_connection([&, far](const socket& s) {
    gossamer::request(s, far, 10s, std::string("socket"))
        .then([&](const result<std::string>& answer) { answered.set_value(answer.value()); });
  });
  const auto port = both.b->listen({.host = "127.0.0.1", .port = 0})->port;
  const socket_client client(port);
  EXPECT_EQ(answered.get_future().get(), "a: socket");
}

TEST(FarActors, CarryHandlesInMessages) {
  far_nodes both;
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  caf::scoped_actor self(both.b->system());
  self->send(far, caf::actor(self));
  std::string got;
  self->receive([&](const std::string& text) { got = text; });
  EXPECT_EQ(got, "you wrote");
}

TEST(FarActors, KnowTheirOwnHandles) {
  far_nodes both;
  both.a.cluster().register_actor(
      "mirror", both.a.system().spawn([](caf::event_based_actor* self) -> caf::behavior {
        return {
            [self](const caf::actor& who) { return std::string(who == self ? "me" : "not me"); }};
      }));
  const auto far = both.found("mirror");
  EXPECT_EQ(ask<std::string>(*both.b, far, far), "me");
}

TEST(FarActors, DelegateToTheNodeThatAsks) {
  far_nodes both;
  both.a.cluster().register_actor(
      "desk", both.a.system().spawn([](caf::event_based_actor* self) -> caf::behavior {
        return {[self](const caf::actor& to) { return self->delegate(to, std::string("hi")); }};
      }));
  EXPECT_EQ(ask<std::string>(*both.b, both.found("desk"), both.b->system().spawn(echo)), "a: hi");
}

TEST(FarActors, AreReachedAfterTheyLoseTheirName) {
  far_nodes both;
  const auto held = both.a.system().spawn(echo);
  both.a.cluster().register_actor("echo", held);
  const auto far = both.found("echo");
  both.a.cluster().unregister_actor("echo");
  EXPECT_EQ(ask<std::string>(*both.b, far, std::string("hi")), "a: hi");
}

TEST(FarActors, SayWhichAnswerWasNotSent) {
  auto other = node("b");
  other.actor_system = [](caf::actor_system_config&) {};
  far_nodes both(other);
  both.a.cluster().register_actor(
      "odd", both.a.system().spawn([](caf::event_based_actor*) -> caf::behavior {
        return {[](int size) { return std::string(size, 'x'); }, [](bool) { return unheard_of{}; },
                [](double) { return wish{}; }};
      }));
  const auto far = both.found("odd");
  EXPECT_THAT(ask<std::string>(*both.b, far, 2 << 20), HasSubstr("too large"));
  EXPECT_THAT(ask<std::string>(*both.b, far, true), HasSubstr("unheard_of"));
  EXPECT_THAT(ask<std::string>(*both.b, far, 1.5), HasSubstr("wish"));
}

TEST(FarActors, FailOpenRequestsWhenTheirNodeEnds) {
  far_nodes both;
  both.a.cluster().register_actor(
      "mute", both.a.system().spawn([](caf::event_based_actor*) -> caf::behavior {
        return {[](int) { return caf::delegated<int>(); },
                [](const std::string& text) { return text; }};
      }));
  const auto far = both.found("mute");
  caf::scoped_actor self(both.b->system());
  auto open = self->request(far, 60s, 1);
  EXPECT_EQ(ask<std::string>(*both.b, far, std::string("read")), "read");
  (void)both.a.stop();
  open.receive([](int) { ADD_FAILURE(); },
               [](const caf::error& why) { EXPECT_EQ(why, caf::sec::request_receiver_down); });
}

// A machine may be too slow for the time that a node gives its last messages. Then the log says so.
TEST(FarActors, GetTheLastLettersOfANodeThatStops) {
  constexpr int count = 10'000;
  std::atomic<int> got{0};
  log_lines log;
  auto other = node("b");
  other.log = log.make();
  far_nodes both(other);
  both.a.cluster().register_actor(
      "sink", both.a.system().spawn([&](caf::event_based_actor*) -> caf::behavior {
        return {[&](const std::string&) { ++got; }};
      }));
  {
    const auto far = both.found("sink");
    for (int i = 0; i < count; ++i) caf::anon_send(far, std::string(500, 'x'));
  }
  both.b.reset();
  const bool said_so = log.all().find("before all its messages") != std::string::npos;
  EXPECT_TRUE(said_so || eventually([&] { return got == count; })) << got;
}

TEST(FarActors, TellAnOwnerThatItWasReplaced) {
  std::atomic<int> terms{0};
  auto fragile = node("b");
  fragile.cluster.lane_dead = 1s;
  far_nodes both(fragile);
  std::string key;
  ASSERT_TRUE(eventually([&, n = 0]() mutable {
    key = std::to_string(++n);
    return both.a.cluster().owner_of(key).node == "b";
  }));
  both.b->cluster().on_owner_change(key, [&](const key_owner& now) { terms += now.here; });
  ASSERT_TRUE(eventually([&] { return terms >= 1; }));
  (void)both.b->after(
      0ms, [&] { (void)eventually([&] { return both.a.cluster().owner_of(key).here; }); });
  EXPECT_TRUE(eventually([&] { return terms >= 2; }, 60s));
}

TEST(FarActors, OwnNoKeysAfterTheirStop) {
  server io(node("a"));
  ASSERT_TRUE(io.cluster().join());
  EXPECT_TRUE(io.cluster().owner_of("key").here);
  (void)io.stop();
  EXPECT_FALSE(io.cluster().owner_of("key").here);
}

TEST(RequestWithoutASocket, CannotKeepItsServerFromStopping) {
  std::atomic<bool> asked{false};
  server io(options{.lanes = 1, .log = logger::none()});
  io.cluster().register_actor("mute",
                              io.system().spawn([&](caf::event_based_actor*) -> caf::behavior {
                                return {[&](int) { return asked = true, caf::delegated<int>(); }};
                              }));
  (void)io.after(0ms, [&]() -> task<> {
    const auto mute = io.cluster().find("mute");
    (void)co_await gossamer::request(io.sockets(), mute, 60s, 1).as<int>();
    ADD_FAILURE() << "it continues, and could ask again";
  });
  ASSERT_TRUE(eventually([&] { return asked.load(); }));
  EXPECT_TRUE(io.stop().clean);
}

TEST(FarActors, AreDownWhenTheyEnd) {
  far_nodes both;
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  caf::scoped_actor self(both.b->system());
  self->monitor(far);
  self->send(far, caf::ok_atom::value);
  caf::error why;
  self->receive([&](const caf::down_msg& down) { why = down.reason; });
  EXPECT_EQ(why, caf::exit_reason::user_shutdown);
  EXPECT_TRUE(eventually([&] { return !both.b->cluster().find("echo"); }));
  EXPECT_NE(ask<std::string>(*both.b, far, std::string("hi")), "a: hi");
}

TEST(FarActors, AreDownWhenTheirNodeEnds) {
  far_nodes both;
  both.b->cluster().register_actor("echo", both.b->system().spawn(echo));
  caf::actor far;
  ASSERT_TRUE(eventually([&] { return static_cast<bool>(far = both.a.cluster().find("echo")); }));
  caf::scoped_actor self(both.a.system());
  self->monitor(far);
  both.b.reset();
  bool down = false;
  self->receive([&](const caf::down_msg&) { down = true; });
  EXPECT_TRUE(down);
  EXPECT_FALSE(both.a.cluster().find("echo"));
}

TEST(FarActors, KeepOrder) {
  constexpr int count = 20'000;
  far_nodes both;
  std::promise<int> wrong;
  both.a.cluster().register_actor(
      "sink", both.a.system().spawn([&](caf::event_based_actor*) -> caf::behavior {
        return {[&, next = 0, errors = 0](int value) mutable {
          errors += value != next;
          if (++next == count) wrong.set_value(errors);
        }};
      }));
  const auto far = both.found("sink");
  for (int i = 0; i < count; ++i) caf::anon_send(far, i);
  EXPECT_EQ(wrong.get_future().get(), 0);
}

TEST(FarActors, SayWhatWasNotSent) {
  auto other = node("b");
  other.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<unheard_of>("unheard_of");
  };
  far_nodes both(other);
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  EXPECT_THAT(ask<wish>(*both.b, far, wish{"ada", 7}), HasSubstr("not registered"));
  EXPECT_THAT(ask<wish>(*both.b, far, unheard_of{1}), HasSubstr("unheard_of"));
  EXPECT_THAT(ask<std::string>(*both.b, far, std::string(2 << 20, 'x')), HasSubstr("too large"));
  EXPECT_EQ(ask<std::string>(*both.b, far, std::string("hi")), "a: hi");
}

TEST(FarActors, RefuseMessagesForOneThatDoesNotRead) {
  std::promise<void> goes_on;
  std::promise<void> stands;
  far_nodes both;
  both.a.cluster().register_actor(
      "busy", both.a.system().spawn<caf::detached>([&](caf::event_based_actor*) -> caf::behavior {
        return {[&](const std::string&) {},
                [&](int) {
                  stands.set_value();
                  goes_on.get_future().wait();
                }};
      }));
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto busy = both.found("busy");
  const auto far = both.found("echo");
  caf::anon_send(busy, 1);
  stands.get_future().wait();
  const std::string much(500'000, 'x');
  for (int i = 0; i < 20; ++i) caf::anon_send(busy, much);
  EXPECT_THAT(ask<std::string>(*both.b, busy, much), HasSubstr("does not read"));
  EXPECT_EQ(ask<std::string>(*both.b, far, std::string("hi")), "a: hi");  // others are not stopped
  goes_on.set_value();
  both.a.cluster().unregister_actor("busy");
}

// Names hold their actor, and nothing else does.
TEST(FarActors, EndWithTheirLastName) {
  server io(options{.lanes = 1, .log = logger::none()});
  std::atomic<bool> ended{false};
  io.cluster().register_actor("one", io.system().spawn([&](caf::event_based_actor* self) {
    self->attach_functor([&] { ended = true; });
    return echo(self);
  }));
  for (int i = 0; i < 1'000; ++i) {
    io.cluster().register_actor("two", io.cluster().find("one"));
  }
  io.cluster().unregister_actor("one");
  EXPECT_EQ(ask<std::string>(io, io.cluster().find("two"), std::string("hi")), "a: hi");
  EXPECT_FALSE(ended);
  io.cluster().unregister_actor("two");
  EXPECT_TRUE(eventually([&] { return ended.load(); }));
}

TEST(FarActors, LeaveNoActorsBehindThatHaveWritten) {
  far_nodes both;
  both.a.cluster().register_actor("echo", both.a.system().spawn(echo));
  const auto far = both.found("echo");
  std::atomic<int> answered{0};
  std::atomic<int> ended{0};
  for (int i = 0; i < 50; ++i) {
    both.b->system().spawn([&](caf::event_based_actor* self) {
      self->attach_functor([&] { ++ended; });
      self->request(far, 10s, std::string("hi")).then([&](const std::string&) { ++answered; });
    });
  }
  EXPECT_TRUE(eventually([&] { return answered == 50 && ended == 50; }));
}

TEST(FarActors, AreFoundWithoutACluster) {
  server io(options{.lanes = 1, .log = logger::none()});
  io.cluster().register_actor("echo", io.system().spawn(echo));
  EXPECT_EQ(ask<std::string>(io, io.cluster().find("echo"), std::string("hi")), "a: hi");
  io.cluster().unregister_actor("echo");
  EXPECT_FALSE(io.cluster().find("echo"));
  EXPECT_THROW(io.cluster().register_actor("echo", {}), std::invalid_argument);
  const auto owner = io.cluster().owner_of("key");
  EXPECT_TRUE(owner.here);
  EXPECT_GT(owner.fence, 0U);
}

TEST(FarActors, HaveOneOwnerForEachKey) {
  far_nodes both;
  std::atomic<std::uint64_t> fence{0};
  std::string key = "0";
  // One that `b` owns while both are there.
  ASSERT_TRUE(eventually([&] {
    for (int i = 0; i < 64 && !both.b->cluster().owner_of(key).here; ++i) key = std::to_string(i);
    const auto as_a_sees = both.a.cluster().owner_of(key);
    return as_a_sees.node == "b" && both.b->cluster().owner_of(key).here;
  }));
  const auto before = both.b->cluster().owner_of(key).fence;
  std::promise<void> moved;
  both.a.cluster().on_owner_change(key, [&](const key_owner& now) {
    if (!now.here) return;
    fence = now.fence;
    moved.set_value();
  });
  both.b.reset();
  moved.get_future().wait();
  EXPECT_GT(fence, before);
}

}  // namespace
}  // namespace gossamer::test
