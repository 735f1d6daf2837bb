// Replaces the sockets between the nodes of a test. Each node has an `endpoint` with an invented
// address, and a message is a function posted to the receiver's service lane.
#include "gateway/testing/memory_network.hpp"

#include "runtime/lanes/manual_clock.hpp"
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <ranges>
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
  /// Reports that the connection to a peer has broken, and opens another if that is possible. The
  /// node then sends again what the peer has not confirmed.
  void reconnect(const address& peer_address) {
    post(address_, [peer_address](endpoint& self) {
      self.node_->core().link_broken(self.now(), peer_address);
    });
    open_link(peer_address);
  }
  void refuse_connections_of(endpoint& peer) {
    peer.reconnect(address_);
    post(peer.address_, [refuser = address_](endpoint& caller) {
      caller.node_->core().link_refused(caller.now(), refuser);
    });
  }

  std::uint32_t side = 0;  // Only nodes of one side of the partitions reach each other.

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
  void member_changed(const address& peer_address) override {
    if (node_->state().living_at(peer_address) != nullptr) open_link(peer_address);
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
    send(record.endpoint,
         [source = node_->self().id, target = record.id, batch = std::move(batch)](endpoint& peer) {
           peer.node_->core().receive_batch(peer.now(), source, target, batch);
         });
  }
  void close_link(const membership::member_record& record, error_code) override {
    reconnect(record.endpoint);
    if (endpoint* const peer = reachable(record.endpoint)) peer->reconnect(address_);
  }

 private:
  [[nodiscard]] time_point now() const { return lanes_.service().now(); }

  /// Returns the endpoint with this address, or null if it has ended or is on another side.
  [[nodiscard]] endpoint* reachable(const address& peer_address) const {
    const auto entry = network_->endpoints_.find(peer_address);
    return entry == network_->endpoints_.end() || entry->second->side != side ? nullptr
                                                                              : entry->second;
  }

  // A link counts as open at once, because nothing needs to connect.
  void open_link(const address& peer_address) {
    post(address_, [peer_address](endpoint& self) {
      const endpoint* const peer = self.reachable(peer_address);
      if (peer != nullptr && !self.network_->is_frozen(peer->lanes_))
        self.node_->core().link_opened(self.now(), peer_address);
    });
  }

  template <class Action>
  void send(const address& destination, Action action) {
    if (reachable(destination) == nullptr) return;
    ++network_->sent_;
    post(destination, std::move(action));
  }

  void send_packet(const address& destination, const std::string& packet, channel route) {
    send(destination, [source = address_, packet, route](endpoint& peer) {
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
  if (options.name.empty() || has_node(options.name)) {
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
  for (const auto& [peer_address, peer] : endpoints_) {
    if (!is_frozen(peer->lanes())) peer->catch_up();
  }
}

std::vector<lane_group*> memory_network::lanes() const {
  std::vector<lane_group*> groups;
  groups.reserve(endpoints_.size());
  for (const auto& [peer_address, peer] : endpoints_) {
    if (!is_frozen(peer->lanes())) groups.push_back(&peer->lanes());
  }
  return groups;
}

bool memory_network::has_node(const std::string& name) const {
  return std::ranges::contains(endpoints_ | std::views::values, name, &endpoint::name);
}

void memory_network::partition(const std::vector<std::string>& names) {
  ++last_side_;
  for (const auto& [peer_address, peer] : endpoints_) {
    if (std::ranges::contains(names, peer->name())) peer->side = last_side_;
  }
}

void memory_network::heal() {
  for (const auto& [own_address, node] : endpoints_) {
    for (const auto& [peer_address, peer] : endpoints_) {
      if (peer->side != node->side) node->reconnect(peer_address);
    }
  }
  for (const auto& [own_address, node] : endpoints_) node->side = 0;
}

void memory_network::crash(const lane_group& lanes) {
  frozen_.erase(&lanes);
  const auto entry = std::ranges::find(endpoints_, &lanes,
                                       [](const auto& other) { return &other.second->lanes(); });
  if (entry == endpoints_.end()) return;
  endpoint* const crashed = endpoints_.extract(entry).mapped();
  has_had_crash_ = true;
  for (const auto& [peer_address, peer] : endpoints_) {
    if (peer->side == crashed->side) crashed->refuse_connections_of(*peer);
  }
}

bool memory_network::thaw(const lane_group& lanes) {
  if (frozen_.erase(&lanes) == 0) return false;
  for (const auto& [own_address, node] : endpoints_) {
    for (const auto& [peer_address, peer] : endpoints_) {
      if ((&node->lanes() == &lanes) != (&peer->lanes() == &lanes)) node->reconnect(peer_address);
    }
  }
  return true;
}

}  // namespace gossamer::testing::detail
