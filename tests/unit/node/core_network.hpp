// Node cores in virtual time, on a network in which a test can cut nodes off.
#pragma once

#include "runtime/node/node_core.hpp"
#include "runtime/node/node_metadata.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace gossamer::node {

/// Nodes are numbered, and the number is also the port and the name.
class core_network {
 public:
  struct host final : node_core::transport, node_core::listener {
    host(core_network& in, const core_settings& settings)
        : network(in), core(*this, *this, settings, in.random_, in.now) {}

    void emit(std::uint64_t room, std::string_view text) {
      const directory::room_key key{room, {}};
      cluster::message event = cluster::broadcast{{"/", bytes(text), {}, false, true}, {}, {}};
      (void)core.publish(network.now, {&key, 1}, event, cluster::priority::data).value();
    }
    /// Makes the node filter for all peers for a minute, as a request for an empty room does.
    void filter() {
      const directory::room_key key{~std::uint64_t{0}, {}};
      (void)core.to_ask(network.now, {&key, 1}, false);
    }
    /// Makes the sockets of all nodes leave a room.
    void remove() {
      cluster::message removal = cluster::sockets_leave{"/", {}, {"room"}, network.now};
      (void)core.publish(network.now, {}, removal, cluster::priority::control).value();
    }
    void join(std::uint64_t room) {
      core.gaps().client_arrived(network.now);
      core.change_interest(network.now, {room, {}}, directory::joiner::members, true);
    }

    void transmit(const membership::actions& orders) override {
      for (const auto& one : orders.datagrams)
        send(one.destination, one.payload, membership::channel::datagram);
      for (const auto& one : orders.reliables)
        send(one.destination, one.payload, membership::channel::link);
    }
    void transmit(const membership::member_record& to, const cluster::batch_parts& parts) override {
      ++batch_count;
      std::string batch;
      for (const bytes& part : parts) batch += part.view();
      post(to.endpoint,
           [from = core.self().id, id = to.id, batch](node_core& other, time_point now) {
             other.receive_batch(now, from, id, batch);
           });
    }
    void close_link(const membership::member_record& to, error_code) override {
      post(core.self().endpoint,
           [at = to.endpoint](node_core& own, time_point now) { own.link_broken(now, at); });
      post(to.endpoint, [at = core.self().endpoint](node_core& other, time_point now) {
        other.link_broken(now, at);
      });
    }
    void on_member(const membership::notice&) override {}
    void on_directory(const directory::actions&) override {}
    void on_lost(const node_id&) override {}
    void on_missed_removals(const node_id&) override { ++missed_removal_count; }
    void on_link(const cluster::link_notice& n) override {
      if (n.kind == cluster::link_event::gap) gaps.push_back(n.cause);
    }
    void on_message(cluster::exchange_effects::delivery d) override {
      if (const auto* const event = std::get_if<cluster::broadcast>(&d.content))
        heard += event->image.json.view();
      if (std::holds_alternative<cluster::barrier>(d.content)) heard += '|';
      if (std::holds_alternative<cluster::sockets_leave>(d.content)) {
        ++removal_count;
        heard_before_removal = heard;
      }
      core.exchange().consumed(d.from, d.place, network.now);
    }
    void send(const membership::address& to, const std::string& packet, membership::channel via) {
      post(
          to,
          [from = core.self().endpoint, packet, via](node_core& other, time_point now) {
            other.receive_packet(now, from, packet, via);
          },
          network.cuts_only_links && via == membership::channel::datagram);
    }
    void post(const membership::address& to, std::function<void(node_core&, time_point)> what,
              bool passes_cut = false) {
      const auto found = network.hosts_.find(to.port);
      const bool is_cut =
          network.cut_off.contains(to.port) != network.cut_off.contains(core.self().endpoint.port);
      if (found != network.hosts_.end() && (!is_cut || passes_cut))
        found->second->arrived.push_back(std::move(what));
    }

    core_network& network;
    node_core core;
    std::deque<std::function<void(node_core&, time_point)>> arrived;
    std::string heard;
    std::string heard_before_removal;
    std::vector<gap_cause> gaps;
    std::size_t batch_count = 0;  // that it has sent
    std::size_t removal_count = 0;
    std::size_t missed_removal_count = 0;
  };

  /// Replaces a running node with that number, which is a crash.
  host& start(int number, const std::vector<int>& seeds, const std::string& name = {}) {
    core_settings settings;
    settings.membership.name = name.empty() ? std::to_string(number) : name;
    settings.membership.endpoint = address_of(number);
    settings.membership.metadata = domain_metadata("", "");
    settings.membership.epoch = settings.membership.wall_microseconds = wall();
    for (const int seed : seeds) settings.membership.seeds.push_back(address_of(seed));
    adjust(settings);
    host& made = *(hosts_[number] = std::make_unique<host>(*this, settings));
    made.core.start(now);
    return made;
  }
  void stop(int number) {
    pass(seconds(5), [&] { return node(number).core.has_flushed(); });
    node(number).core.leave(now);
    pass(seconds(2));
    hosts_.erase(number);
  }
  void kill(int number) { hosts_.erase(number); }
  /// Gives a running node the address of another number.
  void move(int number, int new_number) {
    auto entry = hosts_.extract(number);
    entry.key() = new_number;
    hosts_.insert(std::move(entry));
    node(new_number).core.move_to(now, address_of(new_number));
  }
  [[nodiscard]] host& node(int number) { return *hosts_.at(number); }

  /// Returns whether the condition came true within that time.
  bool pass(duration time, const std::function<bool()>& until = [] { return false; }) {
    for (const time_point end = now + time; now < end && !until();) {
      now += milliseconds(10);
      for (const auto& [number, one] : hosts_) {
        if (paused.contains(number)) continue;
        for (const auto& each : std::exchange(one->arrived, {})) each(one->core, now);
        one->core.tick(now, wall());
        one->core.settle(now);
      }
    }
    return until();
  }

  time_point now{std::chrono::hours(1)};
  std::set<int> cut_off;  // one side of a partition
  std::set<int> paused;
  bool cuts_only_links = false;  // If true, gossip passes between the sides of the partition.
  std::function<void(core_settings&)> adjust = [](core_settings&) {};  // It is called by `start`.

 private:
  static membership::address address_of(int number) {
    return membership::address::v4(0x7f000001U, static_cast<std::uint16_t>(number));
  }
  [[nodiscard]] std::uint64_t wall() const {
    return static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::microseconds(1));
  }

  seeded_random random_{1};
  std::map<int, std::unique_ptr<host>> hosts_;
};

}  // namespace gossamer::node
