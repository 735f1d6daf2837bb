// Nodes that find each other over real sockets.
#include "runtime/net/ip_socket.hpp"
#include "tests/unit/links_nodes/test_node.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace gossamer::links {
namespace {

using namespace gossamer::discovery;
using namespace gossamer::node;

using membership::status;
using ::testing::ElementsAre;

using names = std::vector<std::string>;

cluster_settings joining(const std::string& name, test_node& seed) {
  cluster_settings s = test_settings(name);
  s.join = {*parse_seed_source(seed.at().text())};
  return s;
}

TEST(ClusterNode, IsAloneWithoutSeeds) {
  test_node a(test_settings("a"));
  EXPECT_THAT(a.linked(), ElementsAre("a"));
}

TEST(ClusterNode, ThreeNodesKnowEachOtherAndHaveALinkForEachPair) {
  test_node a(test_settings("a"));
  test_node b(joining("b", a));
  test_node c(joining("c", b));
  for (test_node* const each : {&a, &b, &c}) {
    EXPECT_TRUE(eventually([&] { return each->linked() == names{"a", "b", "c"}; }));
  }
}

TEST(ClusterNode, StaysOutOfAClusterThatSharesNoVersionOfTheMessages) {
  cluster_settings old_settings = test_settings("a");
  old_settings.message_versions = {1, cluster::version_min - 1};
  test_node a(old_settings);
  test_node b(joining("b", a));
  const auto view = [&] { return b.on_service([&] { return b.node().view(); }); };
  ASSERT_TRUE(eventually([&] { return !view().stay_out_reason.empty(); }));
  EXPECT_EQ(view().stay_out_reason,
            "the node at " + a.at().text() + " must be upgraded to release 0.8 first");
  EXPECT_FALSE(view().has_joined);
}

TEST(ClusterNode, OthersNoticeADeath) {
  test_node a(test_settings("a"));
  auto b = std::make_unique<test_node>(joining("b", a));
  ASSERT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  b.reset();
  EXPECT_TRUE(eventually([&] { return a.state_of("b") == status::dead; }));
}

TEST(ClusterNode, OthersDistinguishALeaveFromADeath) {
  test_node a(test_settings("a"));
  test_node b(joining("b", a));
  ASSERT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  std::promise<void> left;
  b.on_service([&] { b.node().leave([&] { left.set_value(); }); });
  left.get_future().wait();
  EXPECT_TRUE(eventually([&] { return a.state_of("b") == status::left; }));
}

TEST(ClusterNode, ReturnsAfterARestartAtTheSameAddress) {
  test_node a(test_settings("a"));
  auto b = std::make_unique<test_node>(joining("b", a));
  ASSERT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  cluster_settings again = joining("b", a);
  again.listen = b->at();
  b.reset();
  b = std::make_unique<test_node>(again);
  ASSERT_EQ(b->complaint(), "");
  EXPECT_TRUE(eventually([&] { return b->linked() == names{"a", "b"}; }));
  EXPECT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  EXPECT_EQ(a.on_service([&] { return a.node().view().members.size(); }), 2U);
}

/// The connections meet in any order, so this is repeated.
TEST(ClusterNode, BothDialAtTheSameTime) {
  for (int round = 0; round < 30; ++round) {
    cluster_settings first = test_settings("a");
    cluster_settings second = test_settings("b");
    // Each must know the other's port first. Nothing else takes ports of this loopback address.
    first.listen.ip.back() = second.listen.ip.back() = 77;
    {
      test_node free_ports(first);
      test_node more_free_ports(second);
      first.listen = free_ports.at();
      second.listen = more_free_ports.at();
    }
    first.join = {*parse_seed_source(second.listen.text())};
    second.join = {*parse_seed_source(first.listen.text())};
    test_node a(first);
    test_node b(second);
    ASSERT_EQ(a.complaint() + b.complaint(), "");
    for (test_node* const each : {&a, &b}) {
      ASSERT_TRUE(eventually([&] { return each->linked() == names{"a", "b"}; })) << round;
    }
  }
}

/// As during an update, node by node: `a` knows a newer version of one protocol, and an older
/// version of the other.
TEST(ClusterNode, JoinsThroughNodesOfOtherVersions) {
  cluster_settings other = test_settings("a");
  other.versions = {1, 2, 2};
  other.message_versions = {cluster::version_min - 1, cluster::version_max};
  test_node a(other);
  test_node b(joining("b", a));
  for (test_node* const each : {&a, &b}) {
    EXPECT_TRUE(eventually([&] { return each->linked() == names{"a", "b"}; }));
  }
  std::promise<std::string> heard;
  b.on_service([&] {
    b.receiver = [&](const cluster::receipt&, const cluster::message& m) {
      heard.set_value(std::string(std::get<cluster::layer_message>(m).payload.view()));
    };
  });
  const node_id to = b.on_service([&] { return b.node().self().id; });
  a.on_service([&] {
    a.send(to, cluster::layer_message{cluster::layer::actors, bytes("hello")},
           cluster::priority::data);
  });
  EXPECT_EQ(heard.get_future().get(), "hello");
}

std::uint64_t failures(test_node& at, errc why) {
  return at.on_service([&] {
    const auto failed = at.node().view().links.failures;
    const auto found = failed.find(why);
    return found == failed.end() ? 0 : found->second;
  });
}

TEST(ClusterNode, ReplacesTheLinksOfARemovedKeyWithoutAGap) {
  test_node a(test_settings("a"));
  test_node b(joining("b", a));
  ASSERT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  membership::aead_key before;
  membership::aead_key next;
  before.fill(7);
  next.fill(9);
  for (test_node* const each : {&a, &b}) {
    ASSERT_TRUE(each->on_service([&] { return each->network().keys().add(next).has_value(); }));
  }
  for (test_node* const each : {&a, &b}) {
    ASSERT_TRUE(each->on_service([&] { return each->network().keys().use(next).has_value(); }));
  }
  const auto opened = [&] { return a.on_service([&] { return a.node().view().links.opened; }); };
  const auto opened_before = opened();
  a.on_service([&] { EXPECT_TRUE(a.network().remove_key(before).has_value()); });
  EXPECT_TRUE(eventually([&] { return opened() > opened_before && a.linked().size() == 2; }));
  EXPECT_EQ(a.gaps + b.gaps, 0);
}

TEST(ClusterNode, ClosesAConnectionWhoseHandshakeIsTooSlow) {
  test_node a(test_settings("a"));
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(a.at().port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  ASSERT_EQ(::send(fd, "\x16\x03", 2, MSG_NOSIGNAL), 2);
  EXPECT_TRUE(eventually([&] { return failures(a, errc::too_slow) == 1; }));
  ::close(fd);
}

TEST(ClusterNode, SendsAByteBeforeItGivesUpAConnection) {
  test_node a(test_settings("a"));
  const unique_fd connection(::socket(AF_INET, SOCK_STREAM, 0));
  const socket_address destination = to_socket_address(a.at(), AF_INET);
  ASSERT_EQ(::connect(connection.get(), destination.get(), destination.size), 0);
  char first = 0;
  EXPECT_TRUE(eventually([&] { return ::recv(connection.get(), &first, 1, MSG_DONTWAIT) == 1; }));
}

TEST(ClusterNode, DoesNotKnowNodesWithAnotherSecret) {
  test_node a(test_settings("a"));
  cluster_settings other = joining("b", a);
  membership::aead_key key;
  key.fill(8);
  other.keys = membership::key_ring(key);
  test_node b(other);
  EXPECT_TRUE(eventually([&] { return failures(a, errc::secret_differs) > 1; }));
  EXPECT_THAT(a.linked(), ElementsAre("a"));
  EXPECT_THAT(b.linked(), ElementsAre("b"));
}

TEST(ClusterNode, SurvivesStrangersWhileAMemberJoins) {
  test_node a(test_settings("a"));
  std::vector<int> strangers;
  for (int i = 0; i < 400; ++i) {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(a.at().port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    static_cast<void>(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to));
    static_cast<void>(::send(fd, "GET / HTTP/1.1\r\n", i % 2 == 0 ? 16 : 0, MSG_NOSIGNAL));
    strangers.push_back(fd);
  }
  test_node b(joining("b", a));
  EXPECT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  for (const int fd : strangers) ::close(fd);
}

TEST(ClusterNode, LeavesWhileALaneStandsStillAndReturns) {
  test_node a(test_settings("a"));
  cluster_settings fragile = joining("b", a);
  fragile.lane_dead = seconds(2);
  test_node b(fragile);
  ASSERT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
  std::atomic<bool> blocked{true};
  static_cast<void>(b.lanes().at(std::size_t{0}).post([&] {
    while (blocked) std::this_thread::sleep_for(milliseconds(10));
  }));
  EXPECT_TRUE(eventually([&] { return a.state_of("b") == status::dead; }));
  EXPECT_TRUE(eventually([&] { return failures(a, errc::too_slow) > 0; }));
  EXPECT_THAT(a.on_service([&] { return a.node().view().missing; }), ElementsAre("b"))
      << "it has not ended";
  blocked = false;
  EXPECT_TRUE(eventually([&] { return a.linked() == names{"a", "b"}; }));
}

TEST(ClusterNode, SaysWhyItCannotListen) {
  test_node a(test_settings("a"));
  cluster_settings taken = test_settings("b");
  taken.listen = a.at();
  test_node b(taken);
  EXPECT_THAT(b.complaint(), ::testing::HasSubstr("cannot listen on udp " + a.at().text()));
}

TEST(ClusterNode, DialsAgainAfterAStalledLaneHasEndedADial) {
  const unique_fd silent_seed(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in endpoint{};
  endpoint.sin_family = AF_INET;
  endpoint.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof endpoint;
  ASSERT_EQ(::bind(silent_seed.get(), reinterpret_cast<sockaddr*>(&endpoint), size), 0);
  ASSERT_EQ(::listen(silent_seed.get(), 16), 0);
  ASSERT_EQ(::getsockname(silent_seed.get(), reinterpret_cast<sockaddr*>(&endpoint), &size), 0);
  cluster_settings config = test_settings("a");
  config.join = {*parse_seed_source("127.0.0.1:" + std::to_string(ntohs(endpoint.sin_port)))};
  test_node a(config);
  const auto count_dials = [&] { return a.node().view().links.dialled; };
  ASSERT_TRUE(eventually([&] { return a.on_service(count_dials) != 0; }));

  const auto earlier_dials = a.on_service([&] {
    a.network().lanes_changed(/*all_turn=*/false, /*one_is_dead=*/true);
    a.network().lanes_changed(/*all_turn=*/true, /*one_is_dead=*/false);
    return count_dials();
  });

  EXPECT_TRUE(eventually([&] { return a.on_service(count_dials) > earlier_dials; }));
}

}  // namespace
}  // namespace gossamer::links
