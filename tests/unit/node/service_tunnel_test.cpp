#include "runtime/node/service_tunnel.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace gossamer::node {
namespace {

/// Two ends with three relays. The first relay drops all packets, and the others some.
struct lossy_relays {
  void step() {
    now += milliseconds(10);
    for (std::size_t from = 0; from < 2; ++from) {
      for (auto& [hop, packet] : ends[from].take(hops, now)) {
        if (hop != hops[0] && random() % 10 != 0) paths[{1 - from, hop}].push_back(packet);
      }
    }
    for (auto& [to, queue] : paths) {
      for (; !queue.empty() && random() % 20 != 0; queue.pop_front()) {
        const auto got = ends[to.first].receive(to.second, queue.front(), is_linked, now);
        if (got.has_restarted) seen[to.first] += '!';
        if (got.is_next) seen[to.first] += queue.front().payload.view();
      }
    }
  }
  void run() {
    for (int i = 0; i < 3000; ++i) step();
  }

  std::mt19937 random;
  bool is_linked = false;
  time_point now{};
  std::vector<node_id> hops{{2, 1}, {2, 2}, {2, 3}};
  std::vector<service_tunnel> ends{{{1, 0}, {1, 1}, 1}, {{1, 1}, {1, 0}, 1}};
  std::map<std::pair<std::size_t, node_id>, std::deque<tunnel_packet>> paths;
  std::array<std::string, 2> seen;
};

TEST(ServiceTunnel, DeliversOnceAndInOrderThroughChangingRelays) {
  lossy_relays net;
  net.run();
  std::string sent = "!";
  for (int i = 0; i < 2000; ++i) {
    sent += std::to_string(i);
    for (auto& end : net.ends) end.push(bytes(std::to_string(i)));
    if (i % 500 == 0) net.hops = {{2, 1}, {3, net.random()}, {4, 0}};
    for (int k = 0; k < 10; ++k) net.step();
  }
  net.run();
  EXPECT_EQ(net.seen, (std::array{sent, sent}));
  EXPECT_TRUE(net.ends[0].is_idle());
}

TEST(ServiceTunnel, GivesANewEndNothingThatWasMeantForItsPredecessor) {
  lossy_relays net;
  net.run();
  net.ends[0].push(bytes(std::string("old")));
  net.ends[1] = {{1, 1}, {1, 0}, 2};
  net.is_linked = true;
  net.run();
  net.ends[0].push(bytes(std::string("new")));
  net.run();
  EXPECT_EQ(net.seen[0], "!!");
  EXPECT_EQ(net.seen[1], "!!new");
}

TEST(ServiceTunnel, StaysClosedIfTheLinkWorksAgain) {
  lossy_relays net;
  net.is_linked = true;
  net.run();
  EXPECT_FALSE(net.ends[0].is_open() || net.ends[1].is_open());
}

}  // namespace
}  // namespace gossamer::node
