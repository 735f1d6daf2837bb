#include "gateway/testing/memory_network.hpp"

#include "runtime/lanes/manual_clock.hpp"
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <string>
#include <utility>

namespace gossamer::testing::detail {

using membership::address;
using membership::channel;

namespace {

constexpr std::uint32_t first_host = 0x7f000000U;  // 127.0.0.0
constexpr std::chrono::microseconds wall_at_start = seconds(1'700'000'000);

void remove_delays(node::cluster_settings& of) {
  of.timing.gossip_interval = of.timing.leave_linger = {};
  of.timing.gossip_fanout = membership::member_table::members_max;
  of.rooms.flush_delay = of.rooms.count_interval = of.rooms.ack_delay = {};
  of.rooms.count_delay = {};
  of.link.report_after = {};
}

}  // namespace

class memory_network::endpoint final : public node::node_network {
 public:
  endpoint(std::shared_ptr<memory_network> network, lane_group& lanes)
      : network_(std::move(network)),
        lanes_(lanes),
        at_(address::v4(first_host + ++network_->last_number_, net::default_port)) {}
  endpoint(const endpoint&) = delete;
  endpoint& operator=(const endpoint&) = delete;
  ~endpoint() override { network_->endpoints_.erase(at_); }

  [[nodiscard]] lane_group& lanes() const { return lanes_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  void catch_up() {
    post(at_, [](endpoint& self) { self.node_->catch_up(); });
  }

  void complete(node::core_settings& settings) override {
    auto& own = settings.membership;
    name_ = own.name;
    own.endpoint = at_;
    own.wall_microseconds = wall_microseconds();
    // Time may stand still, and a later node must have a later epoch.
    own.epoch = own.wall_microseconds + network_->last_number_;
    for (const auto& [at, other] : network_->endpoints_) own.seeds.push_back(at);
    // A test may join a room at one server and emit at another before the world has run.
    settings.filters_by_room = false;
  }
  void start(node::cluster_node& owner) override {
    node_ = &owner;
    network_->endpoints_.emplace(at_, this);
  }
  [[nodiscard]] std::uint64_t wall_microseconds() const override {
    const auto passed = now() - manual_clock().now();
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(wall_at_start + passed).count());
  }
  [[nodiscard]] bool read_datagrams() override { return true; }
  void member_changed(const address& at) override {
    if (node_->state().living_at(at) == nullptr) return;
    post(at_, [at](endpoint& self) { self.node_->core().link_opened(self.now(), at); });
  }
  // One thread runs all lanes, so none of them can stall alone.
  void lanes_changed(bool, bool) override {}
  // There are no keys, and no connections with counters.
  void describe(node::cluster_view&) const override {}

  void transmit(const membership::actions& orders) override {
    for (const auto& each : orders.datagrams)
      send_packet(each.destination, each.payload, channel::datagram);
    for (const auto& each : orders.reliables)
      send_packet(each.destination, each.payload, channel::link);
  }
  void transmit(const membership::member_record& to, const cluster::batch_parts& parts) override {
    std::string batch;
    for (const bytes& part : parts) batch += part.view();
    ++network_->sent_;
    post(to.endpoint,
         [source = node_->self().id, target = to.id, batch = std::move(batch)](endpoint& other) {
           other.node_->core().receive_batch(other.now(), source, target, batch);
         });
  }
  // Only a node that has ended falls silent, and membership finds that out by itself.
  void close_link(const membership::member_record&, error_code) override {}

 private:
  [[nodiscard]] time_point now() const { return lanes_.service().now(); }

  void send_packet(const address& to, const std::string& packet, channel via) {
    ++network_->sent_;
    post(to, [from = at_, packet, via](endpoint& other) {
      other.node_->core().receive_packet(other.now(), from, packet, via);
    });
  }

  /// Calls `what` with the endpoint at this address, on its service lane, unless it has ended.
  template <class What>
  void post(const address& to, What what) {
    const auto found = network_->endpoints_.find(to);
    if (found == network_->endpoints_.end()) return;
    (void)found->second->lanes_.service().post([network = network_, to, what = std::move(what)] {
      const auto target = network->endpoints_.find(to);
      if (target != network->endpoints_.end()) what(*target->second);
    });
  }

  const std::shared_ptr<memory_network> network_;
  lane_group& lanes_;
  const address at_;
  std::string name_;
  node::cluster_node* node_ = nullptr;
};

cluster_options memory_network::adapted(cluster_options wanted) {
  cluster_options made;
  made.name = std::move(wanted.name);
  const auto has_name = [&](const auto& each) { return each.second->name() == made.name; };
  if (made.name.empty() || std::ranges::any_of(endpoints_, has_name)) {
    made.name = fmt::format("{}-{}", made.name.empty() ? "node" : made.name, last_number_ + 1);
  }
  made.listen = "127.0.0.1:0";
  made.secret = "nothing leaves the process, but the option redis needs a secret";
  made.scope = std::move(wanted.scope);
  made.link_queue_bytes_max = wanted.link_queue_bytes_max;
  made.on_gap = std::move(wanted.on_gap);
  made.handover_time = wanted.handover_time;
  made.hold_time = wanted.hold_time;
  made.members_min = wanted.members_min;
  made.zone = std::move(wanted.zone);
  made.machine = std::move(wanted.machine);
  return made;
}

node::network_factory memory_network::factory() {
  return [self = shared_from_this()](lane_group& lanes, node::cluster_settings& settings) {
    remove_delays(settings);
    return std::make_unique<endpoint>(self, lanes);
  };
}

void memory_network::catch_up() {
  for (const auto& [at, each] : endpoints_) each->catch_up();
}

std::vector<lane_group*> memory_network::lanes() const {
  std::vector<lane_group*> all;
  all.reserve(endpoints_.size());
  for (const auto& [at, each] : endpoints_) all.push_back(&each->lanes());
  return all;
}

}  // namespace gossamer::testing::detail
