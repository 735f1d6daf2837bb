// Runs the *tunnels* of this node, which take the messages of services around a broken link, and
// relays the packets of other nodes' tunnels. See service_tunnel.hpp.
#include "runtime/base/field_codec.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_core.hpp"
#include "runtime/node/service_hub.hpp"

#include <algorithm>

namespace gossamer::node {
namespace {

/// A part of a service's message, or without a name the list of services.
struct tunnel_message {
  cluster::service_data part{};
  std::vector<std::string> present{};
  std::vector<std::string> leaving{};
};

template <class Io>
void fields(Io& io, tunnel_message& message) {
  io(message.part.service, message.part.total_bytes, message.part.offset, message.part.payload,
     message.present, message.leaving);
}

}  // namespace

bool service_hub::is_linked(const node_id& peer_id) const {
  return core_.exchange().state_of(peer_id) == cluster::link_state::working;
}

bool service_hub::uses_tunnel(const cluster::service* service, const node_id& peer_id) const {
  const auto found = tunnels_.find(peer_id);
  return found != tunnels_.end() && found->second.stream.is_open() && service != nullptr &&
         service->is_relayed();
}

service_hub::tunnel& service_hub::tunnel_to(const node_id& peer_id) {
  if (!tunnels_.contains(peer_id))
    tunnels_.emplace(peer_id, tunnel{{}, {self_, peer_id, ++last_epoch_}});
  return tunnels_.at(peer_id);
}

void service_hub::push(tunnel& route, const cluster::service_data& part) {
  route.stream.push(wire::write_fields(tunnel_message{part}));
  has_tunnel_backlog_ = true;
}

void service_hub::announce(tunnel& route) {
  if (!route.stream.is_open()) return;
  tunnel_message list;
  for (const auto& [name, offer] : own_services_) {
    if (offer.is_listed) (offer.leaving ? list.leaving : list.present).push_back(name);
  }
  route.stream.push(wire::write_fields(list));
}

// Queues a packet for the next node on its path. The packet is dropped if that link is broken or
// full, and its source then sends it again.
void service_hub::send_packet(const node_id& hop, const bytes& packet) {
  constexpr std::size_t backlog_bytes_max = std::size_t{64} << 20U;
  const auto found = peers_.find(hop);
  if (found == peers_.end() || !is_linked(hop) ||
      found->second.backlog.size_bytes() > backlog_bytes_max)
    return;
  found->second.backlog.push(cluster::service_data{
      std::string(tunnel_service), static_cast<std::uint32_t>(packet.size()), 0, packet});
  has_backlog_ = true;
}

/// Relays a packet that is for another node, or else gives its content to the service here.
void service_hub::hear_packet(const node_id& hop, const bytes& packet, time_point now) {
  const auto incoming = wire::read_fields<tunnel_packet>(packet.view());
  if (!incoming || !peers_.contains(incoming->source)) return;
  if (incoming->target != self_) {
    if (incoming->source == hop) send_packet(incoming->target, packet);
    return;
  }
  const auto [has_restarted, is_next, acknowledged_bytes] =
      tunnel_to(incoming->source).stream.receive(hop, *incoming, is_linked(incoming->source), now);
  if (acknowledged_bytes >= large_bytes) note_handover();
  if (has_restarted) {
    announce(tunnel_to(incoming->source));
    for (const auto& [name, offer] : own_services_) {
      if (offer.service->is_relayed()) offer.service->on_lost(incoming->source);
    }
  }
  const auto message =
      is_next ? wire::read_fields<tunnel_message>(incoming->payload.view()) : std::nullopt;
  if (!message) return;
  refresh(now);
  if (!message->part.service.empty())
    return hear(incoming->source, tunnel_to(incoming->source), message->part);
  cluster::service_list list;
  for (const std::string& name : message->present)
    list.services.push_back({name, /*leaving=*/false});
  for (const std::string& name : message->leaving)
    list.services.push_back({name, /*leaving=*/true});
  hear(tunnel_to(incoming->source), list);
}

// Returns the possible first nodes on the way to a peer.
std::vector<node_id> service_hub::hops_to(const node_id& peer_id) const {
  if (is_linked(peer_id)) return {peer_id};
  std::vector<node_id> hops;
  for (const auto& [id, peer_state] : peers_) {
    if (is_linked(id)) hops.push_back(id);
  }
  return hops;
}

/// Creates tunnels to the members without a link, and sends the packets that are due.
void service_hub::settle_tunnels(time_point now) {
  const auto is_relayed = [](const auto& entry) { return entry.second.service->is_relayed(); };
  for (const node_id& id : core_.unlinked()) {
    if (peers_.contains(id) && std::ranges::any_of(own_services_, is_relayed)) tunnel_to(id);
  }
  wake_ = time_point::max();
  has_tunnel_backlog_ = false;
  for (auto entry = tunnels_.begin(); entry != tunnels_.end();) {
    service_tunnel& stream = entry->second.stream;
    // A tunnel that this node does not need only sends its answer, and is then removed.
    const bool is_needed = stream.is_open() || core_.unlinked().contains(entry->first);
    const auto hops = is_needed ? hops_to(entry->first) : std::vector<node_id>();
    for (const auto& [hop, packet] : stream.take(hops, now))
      send_packet(hop, wire::write_fields(packet));
    wake_ = std::min(wake_, stream.wake());
    has_tunnel_backlog_ |= !stream.is_idle() && stream.heard_at() > now - silence_max_;
    entry = is_needed ? std::next(entry) : tunnels_.erase(entry);
  }
}

/// Finds the members that neither link nor tunnel reaches. The return of one ends a partition.
void service_hub::update_unreachable(time_point now) {
  if (tunnels_.empty() && unreachable_.empty()) return;
  std::set<node_id> nodes;
  for (const auto& [id, route] : tunnels_) {
    if (core_.exchange().state_of(id) == cluster::link_state::unreachable &&
        route.stream.heard_at() < now - timeouts::relay_search())
      nodes.insert(id);
  }
  if (!std::ranges::includes(nodes, unreachable_)) merged();
  is_stale_ |= nodes != unreachable_;
  unreachable_ = std::move(nodes);
}

}  // namespace gossamer::node
