#include "runtime/node/service_hub.hpp"

#include "runtime/node/node_core.hpp"
#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::service_tests {
namespace {

using node::service_hub;

struct noting_service final : cluster::service {
  void on_roster(const cluster::roster& now) override { roster = now; }
  void on_message(const node_id&, bytes message) override { got.emplace_back(message.view()); }
  void on_lost(const node_id& who) override { lost.push_back(who); }

  cluster::roster roster;
  std::vector<std::string> got;
  std::vector<node_id> lost;
};

/// A core and a hub with the service "s". All that it sends goes to `other`.
struct hub_node final : node::node_core::transport, node::node_core::listener {
  static membership::address address_of(std::uint32_t number) {
    return membership::address::v4(0x0a000000U + number, 7946);
  }
  static node::core_settings settings_of(std::uint32_t number) {
    node::core_settings s;
    s.membership.name = std::to_string(number);
    s.membership.endpoint = address_of(number);
    s.membership.epoch = s.membership.wall_microseconds = 1;
    if (number != 1) s.membership.seeds = {address_of(1)};
    return s;
  }
  explicit hub_node(std::uint32_t number)
      : random(number), core(*this, *this, settings_of(number), random, t0) {
    hub.add("s", service);
  }

  void transmit(const membership::actions& orders) override {
    for (const auto& one : orders.reliables) {
      other->arrived.emplace_back([this, packet = one.payload] {
        other->core.receive_packet(now, core.self().endpoint, packet, membership::channel::link);
      });
    }
  }
  void transmit(const membership::member_record& to, const cluster::batch_parts& parts) override {
    std::string batch;
    for (const bytes& part : parts) batch += part.view();
    if (const auto read = cluster::decode(batch)) {
      for (const auto& one : read->messages) {
        const auto* const part = std::get_if<cluster::service_data>(&one.content);
        if (part != nullptr) other->part_sizes.push_back(part->payload.size());
      }
    }
    other->arrived.emplace_back(
        [this, to = to.id, batch] { other->core.receive_batch(now, id(), to, batch); });
  }
  void close_link(const membership::member_record&, error_code) override {}
  void on_member(const membership::notice&) override {}
  void on_lost(const node_id&) override {}
  void on_directory(const directory::actions&) override {}
  void on_link(const cluster::link_notice&) override {}
  void on_message(cluster::exchange_effects::delivery d) override {
    ADD_FAILURE() << "a message was not for the hub";
    core.exchange().consumed(d.from, d.place, now);
  }

  void turn() {
    now += milliseconds(10);
    core.tick(now, 1 + static_cast<std::uint64_t>((now - t0) / std::chrono::microseconds(1)));
    for (; !arrived.empty(); arrived.pop_front()) arrived.front()();
    core.settle(now);
  }
  [[nodiscard]] node_id id() const { return core.self().id; }

  hub_node* other = nullptr;
  time_point now = t0;
  seeded_random random;
  node::node_core core;
  service_hub& hub = core.services();
  std::shared_ptr<noting_service> service = std::make_shared<noting_service>();
  std::deque<std::function<void()>> arrived;
  std::vector<std::size_t> part_sizes;
};

class hub_pair : public ::testing::Test {
 public:
  using texts = std::vector<std::string>;

  hub_pair() {
    a.other = &b;
    b.other = &a;
    a.core.start(t0);
    b.core.start(t0);
    run();
  }
  void run() {
    for (int i = 0; i < 40; ++i) {
      a.turn();
      b.turn();
    }
  }
  [[nodiscard]] service_state state_of_b() const { return a.service->roster.peers.at(0).state; }
  void hear(std::uint32_t total, std::uint32_t offset, std::string_view part) {
    b.hub.receive(a.id(), cluster::service_data{"s", total, offset, bytes(part)}, b.now);
  }

  hub_node a{1};
  hub_node b{2};
};
using ServiceHub = hub_pair;

TEST_F(ServiceHub, TellsTheStateOfAPeersService) {
  EXPECT_EQ(state_of_b(), service_state::present);
  b.hub.set_leaving("s");
  run();
  EXPECT_EQ(state_of_b(), service_state::leaving);
  b.hub.remove("s");
  run();
  EXPECT_EQ(state_of_b(), service_state::absent);
}

TEST_F(ServiceHub, TellsOfTheJoin) {
  EXPECT_TRUE(a.service->roster.has_joined);
  EXPECT_TRUE(b.service->roster.has_joined);
}

TEST_F(ServiceHub, CutsOnlyLargeMessagesAndKeepsTheirOrder) {
  constexpr std::size_t part = service_hub::part_bytes_max;
  const texts messages{std::string(part, 'a'), std::string(part, 'b') + "c", "d"};

  for (const auto& one : messages) a.hub.send("s", b.id(), bytes(one));
  run();

  EXPECT_EQ(b.part_sizes, (std::vector<std::size_t>{part, part, 1, 1}));
  EXPECT_TRUE(b.service->got == messages);
}

TEST_F(ServiceHub, HoldsBackWhatExceedsItsShareOfTheLink) {
  const std::string large(2 * node::stream_backlog::share_bytes, 'x');

  a.hub.send("s", b.id(), bytes(large));
  a.hub.settle(a.now);
  EXPECT_FALSE(a.hub.is_idle());
  run();

  EXPECT_TRUE(a.hub.is_idle());
  EXPECT_TRUE(b.service->got == texts{large});
}

TEST_F(ServiceHub, DropsAMessageWithAMissingPartAndReadsTheNext) {
  hear(4, 2, "cd");
  hear(6, 0, "ab");
  hear(6, 4, "ef");
  hear(4, 0, "gh");
  hear(4, 2, "ij");

  EXPECT_EQ(b.service->got, texts{"ghij"});
}

TEST_F(ServiceHub, DropsAPartBeyondTheEndOfItsMessage) {
  hear(1, 0, "ab");
  hear(3, 0, "ab");
  hear(3, 2, "cd");

  EXPECT_TRUE(b.service->got.empty());
}

TEST_F(ServiceHub, JoinsNoPartsAcrossALoss) {
  hear(4, 0, "ab");
  b.hub.lost(a.id());
  hear(4, 2, "cd");

  EXPECT_TRUE(b.service->got.empty());
  EXPECT_EQ(b.service->lost, std::vector<node_id>{a.id()});
}

}  // namespace
}  // namespace gossamer::service_tests
