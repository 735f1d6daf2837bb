#include "runtime/node/node_votes.hpp"

#include "runtime/base/field_codec.hpp"
#include "runtime/node/node_core.hpp"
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
  const membership::address& own_address = core_.self().endpoint;
  std::set<std::string> addresses;
  for (const membership::address& seed : seeds) {
    if (seed.is_v4() == own_address.is_v4()) addresses.insert(seed.ip_text());
  }
  host_votes::set_seeds(std::move(addresses), has_lookup);
}

void node_votes::refused_by(const membership::member_record& peer) {
  const membership::member_record& self = core_.self();
  if (peer.endpoint.ip == self.endpoint.ip && host_in(peer.metadata) == host_in(self.metadata))
    ended(peer.id);
}

quorum::vote_view node_votes::view() const {
  const membership::swim& members = core_.swim();
  quorum::vote_view result{voter_of(core_.self()), core_.has_joined() && members.is_taking_part()};
  const auto add = [&](const membership::member& peer, bool is_down) {
    if (only_emits(peer.record)) return;
    quorum::vote_member entry = voter_of(peer.record);
    if (is_down) entry.down_since = peer.since;
    result.has_voteless |= entry.host.empty();
    if (!entry.host.empty()) result.peers.push_back(std::move(entry));
  };
  for (const auto* peer : members.live()) add(*peer, core_.has_ended(*peer));
  for (const node_id& id : core_.taken_over()) {
    const auto* const peer = members.find(id);
    if (peer != nullptr && !peer->is_live()) add(*peer, /*is_down=*/true);
  }
  return result;
}

bool node_votes::settle(bool have_members_changed, time_point now) {
  if (have_members_changed && !host_in(core_.self().metadata).empty()) set_view(view(), now);
  const bool has_changed = update(now, wall_microseconds_);
  for (const auto& [target, status] : take_statuses()) send(target, status);
  if (has_changed) ++change_count_;
  return has_changed;
}

void node_votes::send(const node_id& target, const quorum::vote_status& status) {
  constexpr std::size_t relays_max = 2;
  const std::string packet =
      packet_mark + std::string(wire::write_fields(vote_packet{target, status}).view());
  core_.send_packet(target, packet);
  const auto is_linked = [this](const node_id& id) {
    return core_.exchange().state_of(id) == cluster::link_state::working;
  };
  if (is_linked(target)) return;
  std::vector<node_id> relays;
  for (const auto* peer : core_.swim().live()) {
    if (is_linked(peer->record.id) && !host_in(peer->record.metadata).empty())
      relays.push_back(peer->record.id);
  }
  for (std::size_t i = 0; i < std::min(relays.size(), relays_max); ++i)
    core_.send_packet(relays[(status.serial * relays_max + i) % relays.size()], packet);
}

// A relay sends only to the target, so a packet makes at most two hops.
void node_votes::receive_packet(std::string_view packet, time_point now) {
  auto incoming = wire::read_fields<vote_packet>(packet.substr(1));
  if (!incoming) return;
  if (incoming->target == core_.self().id) return receive(std::move(incoming->status), now);
  if (core_.exchange().state_of(incoming->target) == cluster::link_state::working)
    core_.send_packet(incoming->target, std::string(packet));
}

}  // namespace gossamer::node
