// Replaces the sockets between the nodes of a test. Each node has an `endpoint` with an invented
// address, and a message is a function posted to the receiver's service lane.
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

void remove_delays(node::cluster_settings& settings) {
  settings.timing.gossip_interval = settings.timing.leave_linger = {};
  settings.timing.gossip_fanout = membership::member_table::members_max;
  settings.rooms.flush_delay = settings.rooms.count_interval = settings.rooms.ack_delay = {};
  settings.rooms.count_delay = {};
  settings.link.report_after = {};
}

}  // namespace

class memory_network::endpoint final : public node::node_network {
 public:
  endpoint(std::shared_ptr<memory_network> network, lane_group& lanes)
      : network_(std::move(network)),
        lanes_(lanes),
        address_(address::v4(first_host + ++network_->last_number_, net::default_port)) {}
  endpoint(const endpoint&) = delete;
  endpoint& operator=(const endpoint&) = delete;
  ~endpoint() override { network_->endpoints_.erase(address_); }

  [[nodiscard]] lane_group& lanes() const { return lanes_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  void catch_up() {
    post(address_, [](endpoint& self) { self.node_->catch_up(); });
  }

  // Fills in the settings of a starting node, with all running nodes as the addresses to join.
  void complete(node::core_settings& settings) override {
    auto& config = settings.membership;
    name_ = config.name;
    config.endpoint = address_;
    config.wall_microseconds = wall_microseconds();
    // A node that starts later must have a higher boot epoch (the number that orders starts), even
    // if virtual time has stood still.
    config.epoch = config.wall_microseconds + network_->last_number_;
    for (const auto& [peer_address, peer] : network_->endpoints_)
      config.seeds.push_back(peer_address);
    // Broadcasts go to all nodes, because a test may join a room at one server and emit at another
    // before the news of the join has spread.
    settings.routing = node::room_routing::blind;
  }
  void start(node::cluster_node& owner) override {
    node_ = &owner;
    network_->endpoints_.emplace(address_, this);
  }
  [[nodiscard]] std::uint64_t wall_microseconds() const override {
    const auto elapsed = now() - manual_clock().now();
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(wall_at_start + elapsed).count());
  }
  [[nodiscard]] bool read_datagrams() override { return true; }
  // A link to a living member counts as open at once, because nothing needs to connect.
  void member_changed(const address& peer_address) override {
    if (node_->state().living_at(peer_address) == nullptr) return;
    post(address_, [peer_address](endpoint& self) {
      self.node_->core().link_opened(self.now(), peer_address);
    });
  }
  // One thread runs all lanes, so none of them can stall alone.
  void lanes_changed(bool, bool) override {}
  // This network has nothing to report, because it has no keys and no connections with counters.
  void describe(node::cluster_view&) const override {}

  void transmit(const membership::actions& orders) override {
    for (const auto& message : orders.datagrams)
      send_packet(message.destination, message.payload, channel::datagram);
    for (const auto& message : orders.reliables)
      send_packet(message.destination, message.payload, channel::link);
  }
  void transmit(const membership::member_record& record,
                const cluster::batch_parts& parts) override {
    std::string batch;
    for (const bytes& part : parts) batch += part.view();
    ++network_->sent_;
    post(record.endpoint,
         [source = node_->self().id, target = record.id, batch = std::move(batch)](endpoint& peer) {
           peer.node_->core().receive_batch(peer.now(), source, target, batch);
         });
  }
  // No link needs closing: only a node that has ended falls silent, and membership notices that.
  void close_link(const membership::member_record&, error_code) override {}

 private:
  [[nodiscard]] time_point now() const { return lanes_.service().now(); }

  void send_packet(const address& destination, const std::string& packet, channel route) {
    ++network_->sent_;
    post(destination, [source = address_, packet, route](endpoint& peer) {
      peer.node_->core().receive_packet(peer.now(), source, packet, route);
    });
  }

  /// Calls `action` with the endpoint at `destination`, on that endpoint's service lane. Does
  /// nothing if the endpoint has ended.
  template <class Action>
  void post(const address& destination, Action action) {
    const auto entry = network_->endpoints_.find(destination);
    if (entry == network_->endpoints_.end()) return;
    (void)entry->second->lanes_.service().post(
        [network = network_, destination, action = std::move(action)] {
          const auto target = network->endpoints_.find(destination);
          if (target != network->endpoints_.end()) action(*target->second);
        });
  }

  const std::shared_ptr<memory_network> network_;
  lane_group& lanes_;
  const address address_;
  std::string name_;
  node::cluster_node* node_ = nullptr;
};

cluster_options memory_network::adapted(cluster_options test_options) {
  cluster_options options;
  options.name = std::move(test_options.name);
  const auto has_name = [&](const auto& entry) { return entry.second->name() == options.name; };
  if (options.name.empty() || std::ranges::any_of(endpoints_, has_name)) {
    options.name =
        fmt::format("{}-{}", options.name.empty() ? "node" : options.name, last_number_ + 1);
  }
  options.listen = "127.0.0.1:0";
  options.secret = "nothing leaves the process, but the option redis needs a secret";
  options.scope = std::move(test_options.scope);
  options.link_queue_bytes_max = test_options.link_queue_bytes_max;
  options.filter_by_room = test_options.filter_by_room;
  options.on_gap = std::move(test_options.on_gap);
  options.handover_time = test_options.handover_time;
  options.hold_time = test_options.hold_time;
  options.members_min = test_options.members_min;
  options.all_sides_serve = test_options.all_sides_serve;
  options.zone = std::move(test_options.zone);
  options.machine = std::move(test_options.machine);
  return options;
}

node::network_factory memory_network::factory() {
  return [self = shared_from_this()](lane_group& lanes, node::cluster_settings& settings) {
    remove_delays(settings);
    return std::make_unique<endpoint>(self, lanes);
  };
}

void memory_network::catch_up() {
  for (const auto& [peer_address, peer] : endpoints_) peer->catch_up();
}

std::vector<lane_group*> memory_network::lanes() const {
  std::vector<lane_group*> groups;
  groups.reserve(endpoints_.size());
  for (const auto& [peer_address, peer] : endpoints_) groups.push_back(&peer->lanes());
  return groups;
}

}  // namespace gossamer::testing::detail
