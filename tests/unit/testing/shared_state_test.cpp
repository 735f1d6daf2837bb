// Test servers of one cluster share entities, presence, key owners and sessions, as real nodes do.
#include "runtime/lanes/lane.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <gossamer/presence.hpp>
#include <gossamer/testing.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::testing {
namespace shared_state {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

struct counter {
  int value = 0;
};
BOOST_DESCRIBE_STRUCT(counter, (), (value))
constexpr gossamer::event<int()> increment{"increment"};

/// A server with counters, a presence list and recovery.
struct application {
  static options options_of(const std::string& name) {
    options how;
    how.cluster.name = name;
    how.cluster.listen = "memory";
    how.connection_state_recovery.emplace();
    return how;
  }
  application(const world& in, const std::string& name) : io(in, options_of(name)) {
    counters.on(increment, [](counter& state) { return ++state.value; });
    io.on("vote", [all = counters](std::string key) -> task<int> {
      co_return (co_await all.call(key, increment)).value();
    });
    io.on("enter", [list = online](socket s, const std::string& user) {
      s.join("hall");
      list.track(s, "hall", user);
    });
  }
  [[nodiscard]] std::vector<std::string> users() const {
    std::vector<std::string> names;
    for (const auto& one : online.list("hall").users) names.push_back(one.user);
    return names;
  }

  server io;
  entity_type<counter> counters = io.entities<counter>("counter");
  presence online{io, "online", {.linger = 0ms}};
};

class shared_state_test : public ::testing::TestWithParam<int> {
 public:
  static constexpr int keys = 20;

  shared_state_test() {
    for (int i = 0; i < GetParam(); ++i) {
      nodes.push_back(std::make_unique<application>(all, std::string(1, char('a' + i))));
    }
  }
  [[nodiscard]] application& first() const { return *nodes.front(); }
  [[nodiscard]] application& last() const { return *nodes.back(); }
  /// Each counter must have this value after one more vote at this server.
  static void vote_for_all(application& at, int expected) {
    auto voter = at.io.connect();
    for (int key = 0; key < keys; ++key) {
      EXPECT_EQ(voter.ask<int>("vote", std::to_string(key)), expected) << key;
    }
  }

  world all;
  std::deque<std::unique_ptr<application>> nodes;
};
using TestCluster = shared_state_test;
INSTANTIATE_TEST_SUITE_P(OfSize, TestCluster, ::testing::Values(2, 3, 6));

TEST_P(TestCluster, KnowsItsMembersAtOnce) {
  for (const auto& node : nodes) EXPECT_EQ(node->io.cluster().members().size(), nodes.size());
  EXPECT_EQ(all.now(), world().now());
}

TEST_P(TestCluster, HasOneEntityForEachKey) {
  int votes = 0;
  for (const auto& node : nodes) vote_for_all(*node, ++votes);

  std::size_t entities = 0;
  for (const auto& node : nodes) entities += node->counters.count();
  EXPECT_EQ(entities, std::size_t{keys});
  EXPECT_LT(first().counters.count(), entities);
}

TEST_P(TestCluster, KeepsEntitiesWhileEachServerIsReplaced) {
  int votes = 0;
  vote_for_all(first(), ++votes);
  for (int i = 0; i < GetParam(); ++i) {
    const std::string name = first().io.cluster().self().name;
    EXPECT_TRUE(first().io.stop().clean);
    nodes.pop_front();
    nodes.push_back(std::make_unique<application>(all, name));
    vote_for_all(last(), ++votes);
  }
  EXPECT_EQ(all.now(), world().now());
}

TEST_P(TestCluster, HasOneOwnerForEachKey) {
  all.run();
  for (int key = 0; key < keys; ++key) {
    int owners = 0;
    for (const auto& node : nodes) owners += node->io.cluster().owner_of(std::to_string(key)).here;
    EXPECT_EQ(owners, 1) << key;
  }
}

TEST_P(TestCluster, HasOnePresenceList) {
  auto ada = first().io.connect();
  auto bob = last().io.connect();
  ada.emit("enter", "ada");
  bob.emit("enter", "bob");
  all.advance(200ms);
  for (const auto& node : nodes) EXPECT_THAT(node->users(), ElementsAre("ada", "bob"));

  bob.disconnect();
  all.advance(200ms);
  for (const auto& node : nodes) EXPECT_THAT(node->users(), ElementsAre("ada"));
}

TEST(PresenceCrowd, GetsItsListsInSlicesAndNoneAfterALeave) {
  world all;
  server io(all, {.lanes = 1});
  const presence online{io, "online"};
  // Such a list is so large that a slice has only some of them.
  const std::string info(60'000, 'x');
  std::vector<socket> sockets;
  io.on("enter", [&](socket s) {
    sockets.push_back(s);
    online.track(s, "hall", "ada", info);
    online.subscribe(s, "hall");
  });
  constexpr std::size_t crowd_size = 300;
  std::deque<decltype(io.connect())> crowd;
  for (std::size_t i = 0; i < crowd_size; ++i) crowd.push_back(io.connect());
  io.on("watch", [&](socket s) { online.subscribe(s, "hall"); });
  crowd.front().emit("watch");
  all.run();
  // These wait for the next publication together.
  for (std::size_t i = 1; i < crowd_size; ++i) crowd[i].emit("enter");
  all.run();
  std::size_t sent_count = 0;
  std::size_t sent_after_leave = 0;
  bool have_left = false;
  io.on("listen", [&](socket) {
    for (const socket& one : sockets) {
      one.on_any_outgoing([&](socket, std::string_view, const args_view&) {
        ++(have_left ? sent_after_leave : sent_count);
        if (sent_count != 100 || std::exchange(have_left, true)) return;
        for (const socket& each : sockets) online.leave(each, "hall");
      });
    }
  });
  crowd.front().emit("listen");
  all.advance(200ms);
  EXPECT_EQ(sent_count, 100U);
  EXPECT_EQ(sent_after_leave, 0U);
}

TEST_P(TestCluster, MovesASessionToTheServerThatItsClientReturnsTo) {
  auto ada = first().io.connect();
  const std::string id = ada.id();
  ada.emit("enter", "ada");
  (void)last().io.to("hall").emit("said", 1);
  all.run();
  EXPECT_EQ(ada.expect("said").get<int>(), 1);
  ada.drop();
  (void)last().io.to("hall").emit("said", 2);

  ada.reconnect(last().io);

  ASSERT_TRUE(ada.recovered());
  EXPECT_EQ(ada.id(), id);
  (void)first().io.to("hall").emit("said", 3);
  all.run();
  EXPECT_EQ(ada.expect("said").get<int>(), 2);
  EXPECT_EQ(ada.expect("said").get<int>(), 3);
  EXPECT_EQ(ada.waiting(), 0U);
}

TEST_P(TestCluster, KeepsTheSessionsOfAServerThatStops) {
  auto ada = first().io.connect();
  ada.emit("enter", "ada");
  (void)first().io.to("hall").emit("said", 1);
  all.run();
  ada.forget_events();
  nodes.pop_front();
  (void)last().io.to("hall").emit("said", 2);

  ada.reconnect(last().io);

  ASSERT_TRUE(ada.recovered());
  EXPECT_EQ(ada.expect("said").get<int>(), 2);
}

TEST_P(TestCluster, CountsTheSocketsOfAllServersWithoutTimePassing) {
  for (int sockets = 1; sockets <= 30; ++sockets) {
    last().io.connect().emit("enter", "ada");
    ASSERT_EQ(first().io.sockets().cluster_socket_count(), static_cast<std::size_t>(sockets));
  }
}

TEST_P(TestCluster, HasNoGapAfterAQuietTime) {
  int gaps = 0;
  first().io.cluster().on_gap([&](const gap&) { ++gaps; });
  all.advance(2min);
  EXPECT_EQ(gaps, 0);
  vote_for_all(last(), 1);
  nodes.clear();
}

/// The data of a session, which can move to another node without its `lifetime`.
struct movable_data {
  int value = 0;
  std::shared_ptr<void> lifetime;
};
BOOST_DESCRIBE_STRUCT(movable_data, (), (value))

struct unmovable_data {
  std::shared_ptr<void> lifetime;
};

template <class Data>
void expect_stop_in_several_turns() {
  constexpr std::size_t session_count = 2100;
  std::size_t ended_count = 0;
  std::size_t streak = 0;  // of sessions that have ended while other work waited
  std::size_t longest_streak = 0;
  const auto on_end = [&](void*) {
    ++ended_count;
    if (streak++ == 0 && lane::current() != nullptr)
      (void)lane::current()->post([&streak] { streak = 0; });
    longest_streak = std::max(longest_streak, streak);
  };
  world all;
  options settings = application::options_of("last");
  settings.lanes = 1;
  server io(all, settings);
  io.on("enter", [&](socket sender) {
    sender.data<Data>().lifetime = std::shared_ptr<void>(nullptr, on_end);
    sender.emit("welcome");
  });
  for (std::size_t i = 0; i < session_count; ++i) {
    auto visitor = io.connect();
    visitor.emit("enter");
    visitor.drop();
  }
  ASSERT_EQ(ended_count, 0U);

  EXPECT_TRUE(io.stop().clean);

  EXPECT_EQ(ended_count, session_count);
  EXPECT_LE(longest_streak, session_count / 2);
}

TEST(TestClusterStop, EndsSessionsThatNoNodeTakesInSeveralTurns) {
  expect_stop_in_several_turns<movable_data>();
}

TEST(TestClusterStop, EndsSessionsThatCannotMoveInSeveralTurns) {
  expect_stop_in_several_turns<unmovable_data>();
}

TEST(TestClusterScope, LetsAServerJoinThoseWithAFormerPath) {
  for (const std::string& former_path :
       {std::string("/socket.io/"), "/" + std::string(1023, 'p')}) {
    world all;
    options old_options = application::options_of("old");
    old_options.path = former_path;
    options new_options = application::options_of("new");
    new_options.cluster.scope = former_path;
    server old_server(all, old_options);
    server new_server(all, new_options);
    auto receiver = new_server.connect();

    (void)old_server.sockets().emit("said", 1);
    all.run();

    EXPECT_EQ(receiver.expect("said").get<int>(), 1);
  }
}

TEST(TestClusterNames, MayBeMissingOrEqual) {
  world all;
  const application a(all, "");
  const application b(all, "");
  const application c(all, "twin");
  const application d(all, "twin");
  EXPECT_EQ(a.io.cluster().members().size(), 4U);
}

}  // namespace shared_state
}  // namespace gossamer::testing
