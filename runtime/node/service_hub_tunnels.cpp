// The tunnels of this node, and the packets that it relays for others.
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
void fields(Io& io, tunnel_message& m) {
  io(m.part.service, m.part.total_bytes, m.part.offset, m.part.payload, m.present, m.leaving);
}

}  // namespace

bool service_hub::is_linked(const node_id& who) const {
  return core_.exchange().state_of(who) == cluster::link_state::working;
}

bool service_hub::uses_tunnel(const cluster::service* of, const node_id& with) const {
  const auto found = tunnels_.find(with);
  return found != tunnels_.end() && found->second.stream.is_open() && of != nullptr &&
         of->is_relayed();
}

service_hub::tunnel& service_hub::tunnel_to(const node_id& who) {
  if (!tunnels_.contains(who)) tunnels_.emplace(who, tunnel{{}, {self_, who, ++last_epoch_}});
  return tunnels_.at(who);
}

void service_hub::push(tunnel& to, const cluster::service_data& part) {
  to.stream.push(wire::write_fields(tunnel_message{part}));
  has_tunnel_backlog_ = true;
}

void service_hub::announce(tunnel& to) {
  if (!to.stream.is_open()) return;
  tunnel_message list;
  for (const auto& [name, one] : own_) (one.leaving ? list.leaving : list.present).push_back(name);
  to.stream.push(wire::write_fields(list));
}

// The source of a dropped packet sends it again.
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

void service_hub::hear_packet(const node_id& hop, const bytes& packet, time_point now) {
  const auto in = wire::read_fields<tunnel_packet>(packet.view());
  if (!in || !peers_.contains(in->source)) return;
  if (in->target != self_) {
    if (in->source == hop) send_packet(in->target, packet);
    return;
  }
  const auto [has_restarted, is_next, acknowledged_bytes] =
      tunnel_to(in->source).stream.receive(hop, *in, is_linked(in->source), now);
  if (acknowledged_bytes >= large_bytes) note_handover();
  if (has_restarted) {
    announce(tunnel_to(in->source));
    for (const auto& [name, one] : own_) {
      if (one.what->is_relayed()) one.what->on_lost(in->source);
    }
  }
  const auto read = is_next ? wire::read_fields<tunnel_message>(in->payload.view()) : std::nullopt;
  if (!read) return;
  update_unreachable(now);
  refresh();
  if (!read->part.service.empty()) return hear(in->source, tunnel_to(in->source), read->part);
  cluster::service_list list;
  for (const std::string& name : read->present) list.services.push_back({name, false});
  for (const std::string& name : read->leaving) list.services.push_back({name, true});
  hear(tunnel_to(in->source), list);
}

// The releases that announce a domain know tunnels too.
std::vector<node_id> service_hub::hops_to(const node_id& who) const {
  if (is_linked(who)) return {who};
  std::vector<node_id> hops;
  for (const auto& [id, one] : peers_) {
    if (one.domain.is_announced && is_linked(id)) hops.push_back(id);
  }
  return hops;
}

void service_hub::settle_tunnels(time_point now) {
  const auto is_relayed = [](const auto& one) { return one.second.what->is_relayed(); };
  for (const node_id& id : core_.unlinked()) {
    const auto found = peers_.find(id);
    if (found != peers_.end() && found->second.domain.is_announced &&
        std::ranges::any_of(own_, is_relayed))
      tunnel_to(id);
  }
  wake_ = time_point::max();
  has_tunnel_backlog_ = false;
  for (auto at = tunnels_.begin(); at != tunnels_.end();) {
    service_tunnel& stream = at->second.stream;
    // A tunnel that this end does not need only answers.
    const bool is_needed = stream.is_open() || core_.unlinked().contains(at->first);
    const auto hops = is_needed ? hops_to(at->first) : std::vector<node_id>();
    for (const auto& [hop, packet] : stream.take(hops, now))
      send_packet(hop, wire::write_fields(packet));
    wake_ = std::min(wake_, stream.wake());
    has_tunnel_backlog_ |= !stream.is_idle() && stream.heard_at() > now - silence_max_;
    at = is_needed ? std::next(at) : tunnels_.erase(at);
  }
}

void service_hub::update_unreachable(time_point now) {
  if (tunnels_.empty() && unreachable_.empty()) return;
  std::set<node_id> found;
  for (const auto& [id, one] : tunnels_) {
    if (core_.exchange().state_of(id) == cluster::link_state::unreachable &&
        one.stream.heard_at() < now - timeouts::relay_search())
      found.insert(id);
  }
  if (!std::ranges::includes(found, unreachable_)) merged();
  is_stale_ |= found != unreachable_;
  unreachable_ = std::move(found);
}

}  // namespace gossamer::node
