#include "runtime/node/deferred_commands.hpp"
#include "runtime/node/port_scope.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

port_command event_command(bool is_volatile) {
  cluster::broadcast event;
  event.image.is_volatile = is_volatile;
  return commands::outgoing_message{event, cluster::priority::data, 0};
}

TEST(DeferredCommands, KeepEventsAndRequestsBackOnlyWhileTheNodeJoins) {
  const deferred_commands deferred{};
  EXPECT_TRUE(deferred.must_defer(event_command(false), true));
  EXPECT_TRUE(deferred.must_defer(commands::request{}, true));
  EXPECT_FALSE(deferred.must_defer(commands::service_message{}, true));
  EXPECT_FALSE(deferred.must_defer(event_command(false), false));
}

TEST(DeferredCommands, LetNoVolatileEventOrBarrierOvertake) {
  const port_command barrier = commands::direct_message{{}, cluster::barrier{}};
  deferred_commands deferred;
  EXPECT_FALSE(deferred.must_defer(event_command(true), true));
  EXPECT_FALSE(deferred.must_defer(barrier, true));

  deferred.push(event_command(false));
  EXPECT_TRUE(deferred.must_defer(event_command(true), false));
  EXPECT_TRUE(deferred.must_defer(barrier, false));
}

TEST(DeferredCommands, KeepEventsWhenTheyDropTheCallers) {
  commands::request_with_acks with_acks;
  with_acks.caller.done = [](const cluster::ack_outcome&) {};
  deferred_commands deferred;
  deferred.push(commands::request{});
  deferred.push(event_command(false));
  deferred.push(std::move(with_acks));

  deferred.drop_callers();

  const auto rest = deferred.take();
  ASSERT_EQ(rest.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<commands::outgoing_message>(rest[0]));
  EXPECT_TRUE(std::get<commands::request_with_acks>(rest[1]).caller.done == nullptr);
}

TEST(PortScope, AddsAndRemovesItsPrefix) {
  const port_scope scope("app", {});
  cluster::message content = cluster::room_watched{"/chat", "lobby"};
  scope.add_to(content);
  EXPECT_EQ(std::get<cluster::room_watched>(content).nsp, "app /chat");
  scope.remove_from(content);
  EXPECT_EQ(std::get<cluster::room_watched>(content).nsp, "/chat");
}

TEST(PortScope, ContainsNoNameOfALongerScope) {
  const port_scope scope("app", {});
  EXPECT_TRUE(scope.contains("app /chat"));
  EXPECT_FALSE(scope.contains("apple /chat"));
}

}  // namespace
}  // namespace gossamer::node
