// Servers as nodes of a cluster, in one process.
#include "gossamer/waiting.hpp"
#include "tests/unit/server/loopback.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::test {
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
  return how;
}

std::string state_of(const server& io, const std::string& name) {
  for (const auto& each : io.cluster().members()) {
    if (each.name == name) return std::string(text(each.state));
  }
  return "unknown";
}

std::string complaint_about(const options& how) {
  try {
    const server refused(how);
  } catch (const std::invalid_argument& wrong) {
    return wrong.what();
  }
  return "";
}

TEST(Cluster, HasNoMembersWithoutTheOption) {
  server io(options{.log = logger::none()});
  EXPECT_TRUE(io.cluster().join());
  EXPECT_TRUE(io.cluster().members().empty());
  EXPECT_EQ(io.cluster().self().name, "");
}

TEST(Cluster, StartsWithTheFirstListen) {
  server io(node("a"));
  EXPECT_TRUE(io.cluster().members().empty());
  ASSERT_TRUE(io.listen({.host = "127.0.0.1", .port = 0}));
  EXPECT_EQ(io.cluster().self().name, "a");
  ASSERT_TRUE(io.listen({.host = "127.0.0.1", .port = 0}));
  EXPECT_EQ(io.cluster().members().size(), 1U);
}

TEST(Cluster, TellsHandlersOfChangesInOrder) {
  std::mutex mutex;
  std::vector<std::string> heard;
  server a(node("a"));
  a.cluster().on_member([&](const member& m) {
    const std::lock_guard lock(mutex);
    heard.push_back(m.name + " " + std::string(text(m.state)));
  });
  ASSERT_TRUE(a.cluster().join());
  {
    server b(node("b", a.cluster().self().address));
    ASSERT_TRUE(b.cluster().join());
    // A node that knows nobody yet leaves without a word.
    ASSERT_TRUE(eventually([&] { return state_of(a, "b") == "up" && state_of(b, "a") == "up"; }));
    (void)b.stop();
  }
  EXPECT_TRUE(eventually([&] {
    const std::lock_guard lock(mutex);
    return !heard.empty() && heard.back() == "b left";
  }));
  const std::lock_guard lock(mutex);
  std::string all;
  for (const auto& one : heard) all += one + ";";
  // A busy machine may make the member suspect for a while.
  EXPECT_THAT(all, ::testing::MatchesRegex("b up;(b suspect;b up;)*(b suspect;)?b left;"));
}

TEST(Cluster, ListsAMemberBeforeItsHandlerRuns) {
  std::promise<std::string> seen;
  const auto state_in_handler = seen.get_future().share();
  server a(node("a"));
  ASSERT_TRUE(a.cluster().join());
  // This line follows the first member in the same turn, so a handler that is too early runs now.
  options slow = node("b", a.cluster().self().address);
  slow.log = logger(log_level::info, [state_in_handler](log_level, std::string_view line) {
    if (line.ends_with("has joined the cluster")) state_in_handler.wait_for(100ms);
  });
  server b(slow);
  b.cluster().on_member([&, is_first = true](const member& m) mutable {
    if (std::exchange(is_first, false)) seen.set_value(state_of(b, m.name));
  });
  ASSERT_TRUE(b.cluster().join());
  ASSERT_TRUE(
      eventually([&] { return state_in_handler.wait_for(0s) == std::future_status::ready; }));
  EXPECT_NE(state_in_handler.get(), "unknown");
}

TEST(Cluster, HandlesMayOutliveTheServer) {
  auto io = std::make_unique<server>(node("a"));
  ASSERT_TRUE(io->cluster().join());
  auto kept = io->cluster();
  io.reset();
  EXPECT_EQ(kept.self().name, "a");
  EXPECT_EQ(kept.join().error(), errc::server_stopped);
}

TEST(Cluster, ReportsAPortInUse) {
  server a(node("a"));
  ASSERT_TRUE(a.cluster().join());
  auto how = node("b");
  how.cluster.listen = a.cluster().self().address;
  server b(how);
  EXPECT_EQ(b.listen({.host = "127.0.0.1", .port = 0}).error(),
            boost::system::errc::address_in_use);
}

TEST(Cluster, RefusesOptionsThatContradictEachOther) {
  auto how = node("a");
  how.cluster.listen = "0.0.0.0:0";
  EXPECT_THAT(complaint_about(how), HasSubstr("cluster.secret"));
  how.cluster.secret = "short";
  EXPECT_THAT(complaint_about(how), HasSubstr("at least 16 bytes"));
  how.cluster.secret = "sixteen bytes ..";
  how.cluster.secret_file = "/etc/secret";
  EXPECT_THAT(complaint_about(how), HasSubstr("must not be given both"));
}

// One server of a node stops, and the other keeps the node in the cluster. Requests for the
// sessions of the first one still come from other nodes.
TEST(Cluster, KnowsNoSessionOfAServerThatHasStopped) {
  caf::actor_system_config config;
  system_options lanes;
  lanes.lanes = 1;
  lanes.cluster = true;
  lanes.log = logger::none();
  configure(config, lanes);
  caf::actor_system system(config);
  auto how = node("a");
  how.cluster.scope = "stays";
  server stays(system, how);
  ASSERT_TRUE(stays.cluster().join());
  auto other = node("b", stays.cluster().self().address);
  other.cluster.scope = "games";
  server b(other);
  const auto port = b.listen({.host = "127.0.0.1", .port = 0})->port;
  ASSERT_TRUE(eventually([&] { return state_of(b, "a") == "up"; }));
  how.cluster.scope = "games";
  for (int round = 0; round < 8; ++round) {
    auto stops = std::make_unique<server>(system, how);
    test_client home(stops->listen({.host = "127.0.0.1", .port = 0})->port);
    home.request("GET", polling_url);
    const auto session = with_sid(polling_url, sid_of(home.answer().body));
    std::atomic<bool> stopped{false};
    std::string last;
    std::thread asks([&] {
      for (bool after = false; !after;) {
        after = stopped;
        test_client away(port);
        away.request("POST", session, "40");
        last = away.answer().head;
      }
    });
    (void)stops->stop({200ms});
    stopped = true;
    asks.join();
    EXPECT_THAT(last, HasSubstr("400 Bad"));
  }
}

// On the program's own actor system, an actor may answer after the server has ended.
TEST(Cluster, ForgetsRequestsOfAServerThatHasEnded) {
  caf::actor_system_config config;
  configure(config, {.lanes = 1});
  caf::actor_system system(config);
  std::promise<void> asked;
  std::promise<void> may_answer;
  const auto late = may_answer.get_future().share();
  const auto slow = system.spawn<caf::detached>([&](caf::event_based_actor*) -> caf::behavior {
    return {[&, late](int value) {
      asked.set_value();
      late.wait();
      return value;
    }};
  });
  const auto called = std::make_shared<std::atomic<bool>>(false);
  {
    server io(system, options{.lanes = 1, .log = logger::none()});
    gossamer::request(io.sockets(), slow, 60s, 1).then([called](const result<int>&) {
      *called = true;
    });
    asked.get_future().wait();
    EXPECT_TRUE(io.stop().clean);
  }
  may_answer.set_value();
  caf::anon_send_exit(slow, caf::exit_reason::user_shutdown);
  EXPECT_TRUE(eventually([&] { return called.use_count() == 1; })) << "the callback is dropped";
  EXPECT_FALSE(*called);
}

// -- questions to other nodes ---------------------------------------------------------------------

struct two_nodes {
  two_nodes() {
    EXPECT_TRUE(a.cluster().join());
    b = std::make_unique<server>(node("b", a.cluster().self().address));
    EXPECT_TRUE(b->cluster().join());
    EXPECT_TRUE(eventually([&] { return state_of(a, "b") == "up" && state_of(*b, "a") == "up"; }));
  }
  server a{node("a")};
  std::unique_ptr<server> b;
};

TEST(ClusterQuestions, AreAnsweredOutsideOfTheServiceLane) {
  two_nodes both;
  both.a.sockets().on_server_event(
      "add", [](const args& two) { return two.get<int>(0).value() + two.get<int>(1).value(); });
  std::promise<std::string> answered;
  ASSERT_FALSE(both.b->server_side_emit("add", 20, 22, [&](const broadcast_answers& all) {
    const bool on_service_lane = lane::current() != nullptr && lane::current()->is_service();
    answered.set_value(on_service_lane ? "on the service lane"
                                       : std::string(all.responses.at(0).items()));
  }));
  EXPECT_EQ(answered.get_future().get(), "42");
}

TEST(ClusterQuestions, EndWithTheServerThatAsks) {
  two_nodes both;
  std::promise<void> arrived;
  std::vector<std::function<void(int)>> open;  // never called
  both.a.sockets().on_server_event("wait", [&](const args&) -> task<int> {
    co_return co_await completion<int>([&](auto done) {
      open.push_back(done);
      arrived.set_value();
    });
  });
  std::optional<bool> complete;
  ASSERT_FALSE(both.b->server_side_emit(
      "wait", [&](const broadcast_answers& all) { complete = all.complete; }));
  arrived.get_future().wait();
  (void)both.b->stop();
  EXPECT_EQ(complete, false);
}

TEST(ClusterQuestions, GetNoFromNodesWithoutThatServer) {
  two_nodes both;
  auto how = node("c", both.a.cluster().self().address);
  how.cluster.scope = "other";
  server other(how);
  ASSERT_TRUE(other.cluster().join());
  ASSERT_TRUE(eventually([&] { return state_of(other, "a") == "up"; }));
  std::promise<broadcast_answers> answered;
  ASSERT_FALSE(
      other.server_side_emit("x", [&](broadcast_answers all) { answered.set_value(all); }));
  EXPECT_FALSE(answered.get_future().get().complete);
}

TEST(ClusterCounts, FollowTheSocketsOfOtherNodes) {
  two_nodes both;
  both.b->on_connection([](const socket& s) { (void)s.join({"early", "late"}); });
  const auto port = both.b->listen({.host = "127.0.0.1", .port = 0}).value().port;
  const auto early = both.a.room("/", "early").watch().value();
  auto client = std::make_unique<socket_client>(port);
  EXPECT_TRUE(eventually([&] { return early.size() == 1; }));
  EXPECT_TRUE(eventually([&] { return both.a.sockets().cluster_socket_count() == 1; }));
  const auto late = both.a.room("/", "late").watch().value();
  EXPECT_TRUE(eventually([&] { return late.size() == 1; }));
  client.reset();
  EXPECT_TRUE(eventually([&] { return early.size() + late.size() == 0; }));
  EXPECT_TRUE(eventually([&] { return both.a.sockets().cluster_socket_count() == 0; }));
}

// -- several servers on one actor system ----------------------------------------------------------

class SharedNode : public ::testing::Test {
 protected:
  SharedNode() {
    configure(config_, {.lanes = 1, .cluster = true, .log = logger::none()});
    system_ = std::make_unique<caf::actor_system>(config_);
  }
  static options at_path(const std::string& path) {
    auto how = node("shared");
    how.path = path;
    return how;
  }
  caf::actor_system_config config_;
  std::unique_ptr<caf::actor_system> system_;
};

TEST_F(SharedNode, IsOneForAllServers) {
  server a(*system_, at_path("/a"));
  server b(*system_, at_path("/b"));
  ASSERT_TRUE(a.cluster().join());
  ASSERT_TRUE(b.cluster().join());
  EXPECT_EQ(a.cluster().self().id, b.cluster().self().id);
  server other(node("other", a.cluster().self().address));
  ASSERT_TRUE(other.cluster().join());
  ASSERT_TRUE(eventually(
      [&] { return state_of(other, "shared") == "up" && state_of(a, "other") == "up"; }));
  (void)a.stop();
  EXPECT_EQ(state_of(other, "shared"), "up");
  (void)b.stop();
  EXPECT_TRUE(eventually([&] { return state_of(other, "shared") == "left"; }));
}

TEST_F(SharedNode, StartsAgainAfterTheLastServer) {
  for (int round = 0; round < 3; ++round) {
    server a(*system_, at_path("/a"));
    ASSERT_TRUE(a.cluster().join());
    EXPECT_EQ(a.cluster().self().name, "shared");
  }
}

TEST_F(SharedNode, NeedsADifferentScopeForEachServer) {
  const server a(*system_, at_path("/a"));
  EXPECT_THROW(server(*system_, at_path("/a")), std::invalid_argument);
  auto how = at_path("/a");
  how.cluster.scope = "other";
  EXPECT_NO_THROW(server(*system_, how));
}

TEST_F(SharedNode, ForgetsAServerThatCouldNotBeMade) {
  const server a(*system_, at_path("/a"));
  auto wrong = at_path("/b");
  wrong.client_dir = "/nowhere";
  EXPECT_THROW(server(*system_, wrong), std::invalid_argument);
  EXPECT_NO_THROW(server(*system_, at_path("/b")));
}

TEST_F(SharedNode, NeedsTheSameOptionsForEachServer) {
  const server a(*system_, at_path("/a"));
  auto how = at_path("/b");
  how.cluster.label = "test";
  EXPECT_THROW(server(*system_, how), std::invalid_argument);
}

TEST(Cluster, NeedsAnActorSystemThatWasPreparedForIt) {
  caf::actor_system_config config;
  configure(config, {.lanes = 1, .log = logger::none()});
  caf::actor_system system(config);
  try {
    const server refused(system, node("a"));
    FAIL() << "accepted";
  } catch (const std::invalid_argument& wrong) {
    EXPECT_THAT(wrong.what(), HasSubstr("gossamer::configure"));
  }
}

}  // namespace
}  // namespace gossamer::test
