// Each message that a program's actors exchange with sockets and rooms, on the socket's node and on
// another one.
#include <caf/actor_system.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/testing.hpp>
#include <optional>
#include <string>
#include <vector>

namespace actor_messages {

/// Makes the test's actor call a function.
struct script {
  std::function<void(caf::event_based_actor*)> run;
};

/// A message of the program, whose fields are each of gossamer's messages.
struct parcel {
  gossamer::emit_event event;
  gossamer::emit_event_with_ack question;
  gossamer::client_ack ack;
  gossamer::join_rooms joining;
  gossamer::leave_rooms leaving;
  gossamer::disconnect_socket ending;
  gossamer::room_event broadcast;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& inspector, parcel& message) {
  return inspector(message.event, message.question, message.ack, message.joining,
                   message.leaving, message.ending, message.broadcast);
}

}  // namespace actor_messages
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(actor_messages::script)

namespace actor_messages {

using namespace std::chrono_literals;
using lines = std::vector<std::string>;
using self_type = caf::event_based_actor;

gossamer::options node_options() {
  gossamer::options options;
  options.cluster.listen = "memory";
  return options;
}

/// The parameter says whether the actor is on another node than the socket.
class ActorMessages : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    auto& node = GetParam() ? away : home;
    actor = node.system().spawn([this](self_type* self) -> caf::behavior {
      self->set_down_handler([this](const caf::down_msg& down) { errors.push_back(down.reason); });
      return {[self](const script& message) { message.run(self); },
              [this](const caf::actor& socket_handle, const caf::group& group) {
                handle = socket_handle;
                room = group;
              },
              [this](const gossamer::room_event& event) { broadcasts.push_back(event); }};
    });
    node.cluster().register_actor("tester", actor);
    time.run();
    home.on("introduce", [this](gossamer::socket client) {
      caf::anon_send(home.cluster().find("tester"), gossamer::actor_of(client),
                     gossamer::room_of(home.sockets(), "table"));
    });
    home.on("say", [](gossamer::socket client, std::string text) {
      (void)client.to("table").emit("said", text);
    });
    player = home.connect();
    player->emit("introduce");
    time.run();
    ASSERT_TRUE(handle);
  }
  void TearDown() override {
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    time.run();
    actor = handle = nullptr;
    room = caf::group();
  }

  void act(std::function<void(self_type*)> action) {
    caf::anon_send(actor, script{std::move(action)});
    time.run();
  }
  /// Returns whether the socket has answered the request. An error goes to `errors`.
  template <class Message>
  bool applies(const Message& message) {
    const auto earlier_count = answer_count;
    act([this, message](self_type* self) {
      self->request(handle, 10s, message)
          .then([this] { ++answer_count; },
                [this](const caf::error& error) { errors.push_back(error); });
    });
    return answer_count > earlier_count;
  }
  gossamer::testing::event ask_client() {
    act([this](self_type* self) {
      const gossamer::emit_event_with_ack question{.event = gossamer::make_event("sum", 2, 3),
                                                   .timeout = 2s};
      self->request(handle, 60s, question)
          .then([this](const gossamer::client_ack& ack) { acks.push_back(ack); },
                [this](const caf::error& error) { errors.push_back(error); });
    });
    return player->expect("sum");
  }
  lines heard() {
    lines names;
    while (const auto event = player->next()) names.push_back(event->name);
    return names;
  }

  int answer_count = 0;
  std::vector<caf::error> errors;
  std::vector<gossamer::client_ack> acks;
  std::vector<gossamer::room_event> broadcasts;
  gossamer::testing::world time;
  gossamer::testing::server home{time, node_options()};
  gossamer::testing::server away{time, node_options()};
  std::optional<gossamer::testing::client> player;
  caf::actor actor;
  caf::actor handle;
  caf::group room;
};

INSTANTIATE_TEST_SUITE_P(On, ActorMessages, testing::Bool(),
                         [](const testing::TestParamInfo<bool>& placement) {
                           return std::string(placement.param ? "OtherNode" : "SameNode");
                         });

TEST_P(ActorMessages, TakeEffectInTheirOrder) {
  act([this](self_type* self) {
    self->send(handle, gossamer::emit_event{"first", gossamer::args("2", 1)});
    self->send(handle, gossamer::join_rooms{{"table", "hall"}});
    self->send(room, gossamer::make_event("in the room"));
    self->send(handle, gossamer::leave_rooms{{"table"}});
    self->send(room, gossamer::make_event("too late"));
    self->send(handle, gossamer::make_event("last"));
    self->send(handle, gossamer::disconnect_socket{});
  });
  EXPECT_EQ(player->expect("first").get<int>(), 2);
  EXPECT_EQ(heard(), (lines{"in the room", "last"}));
  EXPECT_EQ(player->disconnect_reason(), "io server disconnect");
}

TEST_P(ActorMessages, AreAnsweredOnceTheyAreApplied) {
  EXPECT_TRUE(applies(gossamer::emit_event{.name = "hello", .arguments = gossamer::make_args(1)}));
  EXPECT_EQ(player->expect("hello").get<int>(), 1);
  EXPECT_TRUE(applies(gossamer::join_rooms{.names = {"table"}}));
  EXPECT_EQ(home.sockets().room_size("table"), 1U);
  EXPECT_TRUE(applies(gossamer::leave_rooms{.names = {"table"}}));
  EXPECT_EQ(home.sockets().room_size("table"), 0U);
  EXPECT_FALSE(applies(gossamer::make_event("connect")));
  EXPECT_TRUE(applies(gossamer::disconnect_socket{.close = false}));
  EXPECT_FALSE(applies(gossamer::make_event("late")));
  ASSERT_EQ(errors.size(), 2U);
  EXPECT_TRUE(errors[1] == caf::sec::request_receiver_down);
}

TEST_P(ActorMessages, CloseTheWholeConnectionOnRequest) {
  (void)home.of("/other");
  const auto sibling = player->join("/other");
  ASSERT_TRUE(sibling.connected());
  EXPECT_TRUE(applies(gossamer::disconnect_socket{.close = true}));
  EXPECT_FALSE(sibling.connected());
}

TEST_P(ActorMessages, BringTheClientsAckOrWhyThereIsNone) {
  EXPECT_EQ(gossamer::emit_event_with_ack{}.timeout, 60s);
  ask_client().answer(5);
  ASSERT_EQ(acks.size(), 1U);
  EXPECT_EQ(acks[0].arguments.get<int>(0).value(), 5);
  EXPECT_EQ(ask_client().get<int>(1), 3);
  time.advance(3s);
  (void)ask_client();
  player->disconnect();
  ASSERT_EQ(errors.size(), 2U);
  EXPECT_TRUE(errors[0] == gossamer::actor_request::error_of(gossamer::errc::ack_timeout));
  EXPECT_TRUE(errors[1] == caf::sec::request_receiver_down);
}

TEST_P(ActorMessages, TellAMemberOfTheRoomsBroadcasts) {
  act([this](self_type* self) { self->join(room); });
  player->emit("say", "hello");
  ASSERT_EQ(broadcasts.size(), 1U);
  const gossamer::room_event& event = broadcasts[0];
  EXPECT_EQ((lines{event.nsp, event.room, event.name, event.from}),
            (lines{"/", "table", "said", player->id()}));
  EXPECT_EQ(event.arguments.get<std::string>(0).value(), "hello");
}

TEST_P(ActorMessages, TellAMonitorWhyTheSocketHasEnded) {
  act([this](self_type* self) { self->monitor(handle); });
  player->disconnect();
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_TRUE(errors[0] ==
              gossamer::exit_reason_of(gossamer::disconnect_reason::client_namespace_disconnect));
}

TEST_P(ActorMessages, EndTheSocketWithALinkedActor) {
  act([this](self_type* self) {
    self->link_to(handle);
    self->quit(caf::exit_reason::user_shutdown);
  });
  EXPECT_FALSE(player->connected());
}

TEST_P(ActorMessages, CanBePassedOnToAnotherActor) {
  caf::anon_send(home.cluster().find("tester"),
                 gossamer::room_event{"/", "hall", "said", gossamer::make_args(3), "sender"});
  time.run();
  ASSERT_EQ(broadcasts.size(), 1U);
  EXPECT_EQ((lines{broadcasts[0].room, broadcasts[0].from}), (lines{"hall", "sender"}));
}

TEST(ActorMessageFields, AreSerializedWithTheProgramsOwnType) {
  parcel original{gossamer::make_event("hello", 1),
                  {gossamer::make_event("sum"), 5s},
                  {gossamer::make_args(2)},
                  {{"table"}},
                  {{"hall"}},
                  {true},
                  {"/", "table", "said", gossamer::make_args(3), "sender"}};
  caf::execution_unit* const no_context = nullptr;
  std::vector<char> buffer;
  caf::binary_serializer sink(no_context, buffer);
  ASSERT_FALSE(sink(original));
  parcel copy;
  caf::binary_deserializer source(no_context, buffer.data(), buffer.size());
  ASSERT_FALSE(source(copy));

  EXPECT_EQ((lines{copy.event.name, copy.question.event.name, copy.joining.names.at(0),
                   copy.leaving.names.at(0), copy.broadcast.from}),
            (lines{"hello", "sum", "table", "hall", "sender"}));
  EXPECT_EQ(copy.question.timeout, 5s);
  EXPECT_EQ(copy.ack.arguments.get<int>(0).value(), 2);
  EXPECT_TRUE(copy.ending.close);
}

}  // namespace actor_messages
