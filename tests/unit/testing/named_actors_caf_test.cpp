// Actors of test servers find each other by name, as those of real nodes do.
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/testing.hpp>
#include <string>

namespace gossamer::testing {
namespace named_actors {

options as_node() {
  options how;
  how.cluster.listen = "memory";
  return how;
}

caf::behavior greeter() {
  return {[](const std::string& name) { return "hello " + name; }};
}

/// Registers an actor at `a`, and returns what a client of `b` gets from it.
std::string greeting_across(server& a, server& b) {
  a.cluster().register_actor("greeter", a.system().spawn(greeter));
  b.on("greet", [&b](socket s, std::string name) -> task<std::string> {
    const caf::actor found = b.cluster().find("greeter");
    auto asking = gossamer::request(s, found, std::chrono::seconds(1), name).as<std::string>();
    const auto answer = co_await asking;
    co_return answer ? *answer : answer.error().message();
  });
  return b.connect().ask<std::string>("greet", "ada");
}

TEST(TestClusterActors, AnswerRequestsOfOtherServers) {
  const world all;
  server a(all, as_node());
  server b(all, as_node());
  EXPECT_EQ(greeting_across(a, b), "hello ada");
}

TEST(TestClusterActors, SendTheTypesThatTheOptionsRegister) {
  options settings = as_node();
  settings.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<std::vector<int>>("numbers");
  };
  std::vector<int> received;
  const world all;
  server a(all, settings);
  server b(all, settings);
  const caf::actor member = a.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
    self->join(a.room("/", "desk"));
    return {[&](const std::vector<int>& numbers) { received = numbers; }};
  });
  a.run();
  caf::anon_send(caf::group(b.room("/", "desk")), std::vector{1, 2});
  b.run();
  EXPECT_EQ(received, (std::vector{1, 2}));
}

TEST(TestClusterActors, AnswerRequestsOfOtherServersOnTheSameActorSystem) {
  world all;
  caf::actor_system_config config;
  all.configure(config);
  caf::actor_system system(config);
  server a(all, system, as_node());
  server b(all, system, as_node());
  EXPECT_EQ(b.cluster().members().size(), 2U);
  EXPECT_EQ(greeting_across(a, b), "hello ada");
}

}  // namespace named_actors
}  // namespace gossamer::testing
