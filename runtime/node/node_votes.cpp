#include "runtime/node/node_votes.hpp"

#include "runtime/base/field_codec.hpp"
#include "runtime/membership/codec.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <vector>

namespace gossamer::node {
namespace {

struct vote_packet {
  node_id target;
  quorum::vote_status status;
};

template <class Io>
void fields(Io& io, vote_packet& packet) {
  io(packet.target, packet.status);
}

quorum::vote_member voter_of(const membership::member_record& record) {
  return {record.id, std::string(host_in(record.metadata)), record.endpoint.ip_text()};
}

}  // namespace

// A name with addresses of both families lists each host twice, so only one family counts.
void node_votes::set_seeds(std::span<const membership::address> seeds, bool has_lookup) {
  const membership::address& own_address = members_.self().endpoint;
  std::set<std::string> addresses;
  for (const membership::address& seed : seeds) {
    if (seed.is_v4() == own_address.is_v4()) addresses.insert(seed.ip_text());
  }
  host_votes::set_seeds(std::move(addresses), has_lookup);
}

void node_votes::refused_by(const membership::member_record& peer) {
  const membership::member_record& self = members_.self();
  if (peer.endpoint.ip == self.endpoint.ip && host_in(peer.metadata) == host_in(self.metadata))
    ended(peer.id);
}

void node_votes::follow_members(bool has_joined, const std::set<node_id>& absent, time_point now) {
  quorum::vote_view view{voter_of(members_.self()), has_joined && members_.is_taking_part()};
  if (view.self.host.empty()) return;
  const auto add = [&](const membership::member& peer) {
    if (only_emits(peer.record)) return;
    quorum::vote_member entry = voter_of(peer.record);
    if (absent.contains(entry.id)) entry.down_since = peer.since;
    view.has_voteless |= entry.host.empty();
    if (!entry.host.empty()) view.peers.push_back(std::move(entry));
  };
  for (const auto* peer : members_.live()) add(*peer);
  for (const node_id& id : absent) {
    if (const auto* const peer = members_.find(id); peer != nullptr && !peer->is_live()) add(*peer);
  }
  set_view(view, now);
}

bool node_votes::settle(time_point now) {
  const bool has_changed = update(now, wall_microseconds_);
  for (const auto& [target, status] : take_statuses()) send(target, status);
  if (has_changed) ++change_count_;
  return has_changed;
}

bool node_votes::is_linked(const node_id& peer_id) const {
  return links_.state_of(peer_id) == cluster::link_state::working;
}

void node_votes::send_packet(const node_id& peer_id, const std::string& packet) {
  constexpr std::size_t transfer_bytes_min = std::size_t{32} << 10U;
  const auto* const peer = members_.find(peer_id);
  if (peer == nullptr || !peer->is_live()) return;
  packets_.reliables.push_back({peer->record.endpoint, packet});
  const auto* const link = links_.outgoing(peer_id);
  if (link != nullptr && link->flying_bytes() >= transfer_bytes_min &&
      packet.size() <= membership::datagram_payload_sent_max)
    packets_.datagrams.push_back({peer->record.endpoint, packet});
}

void node_votes::send(const node_id& target, const quorum::vote_status& status) {
  constexpr std::size_t relays_max = 2;
  const std::string packet =
      packet_mark + std::string(wire::write_fields(vote_packet{target, status}).view());
  send_packet(target, packet);
  if (is_linked(target)) return;
  std::vector<node_id> relays;
  for (const auto* peer : members_.live()) {
    if (is_linked(peer->record.id) && !host_in(peer->record.metadata).empty())
      relays.push_back(peer->record.id);
  }
  for (std::size_t i = 0; i < std::min(relays.size(), relays_max); ++i)
    send_packet(relays[(status.serial * relays_max + i) % relays.size()], packet);
}

// A relay sends only to the target, so a packet makes at most two hops.
std::string node_votes::receive_packet(std::string_view packet, time_point now) {
  auto incoming = wire::read_fields<vote_packet>(packet.substr(1));
  if (!incoming) return {};
  if (incoming->target != members_.self().id) {
    if (is_linked(incoming->target)) send_packet(incoming->target, std::string(packet));
    return {};
  }
  // The last status of a node that has left may arrive before the next view.
  const auto* const sender = members_.find(incoming->status.sender);
  if (sender == nullptr || !sender->is_live()) return {};
  std::string new_host = name_beside(sender->record.id);
  if (new_host.empty()) receive(std::move(incoming->status), now);
  return new_host;
}

}  // namespace gossamer::node
