// What a program's own actors can rely on with sockets, rooms and names, on their node and on
// another one.
#include "tests/unit/server/loopback.hpp"
#include "tests/unit/server/node_options.hpp"

#include <caf/all.hpp>
#include <gmock/gmock.h>

#include <future>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/waiting.hpp>
#include <optional>
#include <string>

namespace gossamer::test::sockets_and_actors {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using self_type = caf::event_based_actor;

struct quote {
  int price = 0;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& inspector, quote& value) {
  return inspector(value.price);
}
struct unregistered {
  int number = 0;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& inspector, unregistered& value) {
  return inspector(value.number);
}

/// The clients are on `home`. The parameter says whether the actors are on another node.
class two_nodes : public ::testing::TestWithParam<bool> {
 protected:
  options options_of(const std::string& name, const std::string& seed = {}) {
    options result = node_options(name, seed);
    result.log = log.make();
    result.actor_system = [](caf::actor_system_config& config) {
      config.add_message_type<quote>("quote").add_message_type<caf::stream<std::string>>("texts");
    };
    return result;
  }
  void SetUp() override {
    ASSERT_TRUE(home.cluster().join());
    other.emplace(options_of("other", home.cluster().self().address));
    ASSERT_TRUE(other->cluster().join());
    home.on("echo", [](std::string text) { return text; });
    home.on("join", [](const socket& client, const std::string& room) {
      client.join(room);
      return true;
    });
    home.on("name", [this](const socket& client, const std::string& name) {
      home.cluster().register_actor(name, actor_of(client));
      return std::string(client.id());
    });
    port = home.listen({.host = "127.0.0.1", .port = 0}).value().port;
  }
  server& actors_node() { return GetParam() ? *other : home; }
  caf::actor found(const std::string& name) {
    EXPECT_TRUE(eventually([&] { return actors_node().cluster().find(name) != nullptr; }));
    return actors_node().cluster().find(name);
  }
  /// Gives the client's socket this name, and returns its id as JSON.
  static std::string name(socket_client& client, const std::string& text) {
    client.emit(R"(["name",")" + text + R"("])", "7");
    const std::string answer = client.answer();
    return answer.substr(1, answer.size() - 2);
  }
  static void join(socket_client& client, const std::string& quoted_room) {
    client.emit(R"(["join",)" + quoted_room + "]", "7");
    EXPECT_EQ(client.answer(), "[true]");
  }
  /// Runs an actor that links to `target` and ends with `reason`, and waits for its end.
  void end_linked(const caf::actor& target, const caf::error& reason) {
    caf::scoped_actor self(actors_node().system());
    self->spawn<caf::monitored>([target, reason](self_type* linked) {
      linked->link_to(target);
      linked->request(target, 30s, make_event("linked")).then([=] { linked->quit(reason); });
    });
    self->receive([](const caf::down_msg&) {});
  }

  log_lines log;
  server home{options_of("home")};
  std::optional<server> other;
  std::uint16_t port = 0;
};
using OwnActors = two_nodes;
INSTANTIATE_TEST_SUITE_P(, OwnActors, ::testing::Bool(), [](const auto& parameter) {
  return parameter.param ? "OnAnotherNode" : "OnTheSameNode";
});

TEST_P(OwnActors, DisconnectALinkedSocketOnlyIfTheyFail) {
  socket_client client(port);
  name(client, "rider");
  const caf::actor handle = found("rider");
  for (int round = 0; round < 20; ++round) {
    end_linked(handle, caf::exit_reason::normal);
    ASSERT_EQ(client.next(), R"(42["linked"])");
  }
  end_linked(handle, caf::sec::runtime_error);
  EXPECT_EQ(client.next(), R"(42["linked"])");
  EXPECT_EQ(client.next(), "41");
}

TEST_P(OwnActors, DisconnectASocketByAnExplicitNormalExit) {
  socket_client client(port);
  name(client, "rider");
  actors_node().system().spawn([handle = found("rider")](self_type* self) {
    self->send_exit(handle, caf::exit_reason::normal);
  });
  EXPECT_EQ(client.next(), "41");
}

TEST_P(OwnActors, ReachOnlyTheSocketOfAHandle) {
  socket_client driver(port);
  socket_client bystander(port);
  join(bystander, name(driver, "driver"));
  name(bystander, "bystander");
  const caf::actor handle = found("driver");
  caf::scoped_actor self(actors_node().system());
  self->send(handle, make_event("private"));
  self->send(handle, join_rooms{{"drivers"}});
  self->request(handle, 30s, make_event("joined")).receive([] {}, [](caf::error&) { FAIL(); });
  EXPECT_EQ(home.sockets().room_size("drivers"), 1U);
  self->send(handle, disconnect_socket{});
  EXPECT_EQ(driver.next(), R"(42["private"])");
  EXPECT_EQ(driver.next(), R"(42["joined"])");
  EXPECT_EQ(driver.next(), "41");
  self->send(found("bystander"), make_event("first"));
  EXPECT_EQ(bystander.next(), R"(42["first"])");
}

TEST_P(OwnActors, KeepTheOrderOfTheirEmitsWhileTheyChangeLanes) {
  constexpr int actor_count = 5;
  constexpr int count = 300;
  socket_client client(port);
  join(client, R"("news")");
  ASSERT_TRUE(eventually([&] { return home.sockets().room_size("news") == 1; }));
  name(client, "reader");
  (void)found("reader");
  for (int sender = 0; sender < actor_count; ++sender) {
    actors_node().system().spawn([&io = actors_node(), sender](self_type* self) -> caf::behavior {
      self->send(self, 0);
      return {[self, &io, sender](int number) {
        std::this_thread::sleep_for(number % 3 * 200us);
        EXPECT_FALSE(io.to("news").emit("n", sender, number));
        if (number + 1 < count) self->send(self, number + 1);
      }};
    });
  }
  std::array<int, actor_count> expected{};
  for (int i = 0; i < actor_count * count; ++i) {
    const std::string packet = client.next();
    const auto sender = static_cast<std::size_t>(packet.at(7) - '0');
    ASSERT_EQ(packet, fmt::format(R"(42["n",{},{}])", sender, expected.at(sender)++));
  }
}

TEST_P(OwnActors, SendTheirOwnValuesToTheActorsOfARoom) {
  constexpr int count = 1000;
  socket_client client(port);
  caf::scoped_actor member(home.system());
  member->join(home.room("/", "desk"));
  join(client, R"("desk")");
  name(client, "trader");
  (void)found("trader");
  caf::scoped_actor sender(actors_node().system());
  const caf::group room = actors_node().room("/", "desk");
  for (int i = 0; i < count; ++i) {
    sender->send(room, quote{i});
    sender->send(room, make_event("tick", i));
  }
  for (int i = 0; i < count; ++i) {
    member->receive(
        [&](const quote& value) {
          EXPECT_EQ(value.price, i);
          EXPECT_EQ(member->current_sender()->id(), sender->id());
        },
        [](const room_event&) { ADD_FAILURE() << "an event has overtaken a value"; });
    member->receive([](const room_event&) {},
                    [](const quote&) { ADD_FAILURE() << "a value has overtaken an event"; });
    ASSERT_EQ(client.next(), fmt::format(R"(42["tick",{}])", i));
    ASSERT_FALSE(HasFailure());
  }
  if (!GetParam()) return;
  sender->send(room, unregistered{});
  EXPECT_NE(log.wait_for("unregistered"), "");
}

using doubler = caf::typed_actor<caf::replies_to<int>::with<int>>;
using greeter = caf::typed_actor<caf::replies_to<std::string>::with<std::string>>;
using polymath = doubler::extend_with<greeter>;

TEST_P(OwnActors, KeepTheirTypeUnderAName) {
  home.cluster().register_actor("both", home.system().spawn([]() -> polymath::behavior_type {
    return {[](int number) { return 2 * number; }, [](const std::string& text) { return text; }};
  }));
  home.cluster().register_actor("doubler", home.system().spawn([]() -> doubler::behavior_type {
    return {[](int number) { return 2 * number; }};
  }));
  const caf::actor untyped = found("doubler");
  const cluster_handle cluster = actors_node().cluster();
  EXPECT_EQ(cluster.find<doubler>("doubler").address(), untyped.address());
  EXPECT_EQ(cluster.find_all<greeter>("both").size(), 1U);
  EXPECT_EQ(cluster.find<polymath>("doubler").address(), untyped.address());
  EXPECT_FALSE(cluster.find<greeter>("doubler"));
  EXPECT_NE(log.wait_for("'doubler' is not found, because it has another type"), "");
  std::promise<int> answer;
  request(actors_node().sockets(), cluster.find<doubler>("both"), 30s, 21)
      .then([&](const result<int>& number) { answer.set_value(number.value()); });
  EXPECT_EQ(answer.get_future().get(), 42);
}

TEST(RoomGroup, GivesAValueBeforeTheSendersNextMessage) {
  gossamer::testing::countdown is_blocked(1);
  gossamer::testing::countdown release(1);
  server io(options{.lanes = 1, .log = logger::none()});
  const caf::group room = io.room("/", "desk");
  caf::scoped_actor member(io.system());
  member->join(room);
  // The lane applies the join first, and then stays blocked, so it cannot pass the value on.
  (void)io.sockets().post([&] {
    is_blocked.arrive();
    EXPECT_TRUE(release.wait());
  });
  ASSERT_TRUE(is_blocked.wait());
  caf::anon_send(room, 1);
  caf::anon_send(caf::actor(member), 2);
  member->receive([](int number) { EXPECT_EQ(number, 1); });
  release.arrive();
  member->leave(room);
}

using FarActorsOf = two_nodes;
INSTANTIATE_TEST_SUITE_P(, FarActorsOf, ::testing::Values(true));

TEST_P(FarActorsOf, GiveTheBeginningOfAReasonThatCannotTravel) {
  for (const caf::message& context : {caf::make_message("disk", std::string(100'000, 'x')),
                                      caf::make_message("disk", unregistered{})}) {
    const caf::actor target = home.system().spawn([context](self_type* self) -> caf::behavior {
      return {[](int number) { return number; },
              [self, context](bool) { self->quit(caf::error(1, caf::atom("own"), context)); }};
    });
    const std::string key = std::to_string(target.id());
    home.cluster().register_actor(key, target);
    caf::scoped_actor self(other->system());
    self->monitor(found(key));
    self->request(found(key), 30s, 1).receive([](int) {}, [](caf::error&) { FAIL(); });
    self->send(found(key), true);
    self->receive([](const caf::down_msg& down) {
      EXPECT_EQ(down.reason.category(), caf::atom("own"));
      EXPECT_THAT(to_string(down.reason.context()), HasSubstr("disk"));
    });
  }
}

TEST_P(FarActorsOf, EndAStreamWhoseBatchCannotTravel) {
  std::promise<std::string> end_of_sink;
  const caf::actor sink = home.system().spawn([&](self_type* self) -> caf::behavior {
    return {[&, self](caf::stream<std::string> input) {
      return caf::attach_stream_sink(
          self, input, [](caf::unit_t&) {}, [](caf::unit_t&, const std::string&) {},
          [&](caf::unit_t&, const caf::error& error) { end_of_sink.set_value(to_string(error)); });
    }};
  });
  home.cluster().register_actor("sink", sink);
  other->system().spawn([far_sink = found("sink")](self_type* self) {
    caf::attach_stream_source(
        self, far_sink, [](bool& is_done) { is_done = false; },
        [](bool& is_done, caf::downstream<std::string>& output, std::size_t) {
          if (!std::exchange(is_done, true)) output.push(std::string(2 << 20, 'x'));
        },
        [](const bool& is_done) { return is_done; });
  });
  auto outcome = end_of_sink.get_future();
  ASSERT_EQ(outcome.wait_for(testing::patience), std::future_status::ready) << log.all();
  EXPECT_THAT(outcome.get(), HasSubstr("too large"));
}

TEST_P(FarActorsOf, EndASourceWhoseSinkIsCutOff) {
  testing::countdown has_element(1);
  testing::countdown has_ended(1);
  home.cluster().register_actor("sink", home.system().spawn([&](self_type* self) -> caf::behavior {
    return {[&, self](caf::stream<std::string> input) {
      return caf::attach_stream_sink(
          self, input, [](caf::unit_t&) {},
          [&](caf::unit_t&, const std::string&) { has_element.arrive(); });
    }};
  }));
  other->system().spawn([&, far_sink = found("sink")](self_type* self) {
    caf::attach_stream_source(
        self, far_sink, [](int& count) { count = 0; },
        [](int& count, caf::downstream<std::string>& output, std::size_t) {
          if (count++ == 0) output.push("first");
        },
        [](const int&) { return false; }, [&](int&, const caf::error&) { has_ended.arrive(); });
  });
  ASSERT_TRUE(has_element.wait());
  EXPECT_TRUE(other->stop().clean);
  EXPECT_TRUE(has_ended.wait());
  (void)home.stop();
}

}  // namespace gossamer::test::sockets_and_actors
