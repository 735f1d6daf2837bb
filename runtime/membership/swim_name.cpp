// Keeps a node out of its cluster while another node, its *blocker*, lives. The blocker either runs
// a release that is too old, or is a *twin*: an earlier boot with the same name.
#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <utility>

namespace gossamer::membership {
namespace {

constexpr std::size_t unanswered_pings_max = 5;
constexpr std::size_t former_members_max = 8;

}  // namespace

/// Pings an earlier boot with the same name directly. The name is taken only if that boot answers.
void swim::check_twin() {
  if (!twin_) return;
  const member* peer = table_.find(*twin_);
  if (peer == nullptr || !peer->is_live()) {
    twin_.reset();
    return;
  }
  twin_sequence_ = ++sequence_;
  send_ping(*peer, twin_sequence_);
}

void swim::yield_name(time_point now) {
  const member* twin = table_.find(*std::exchange(twin_, std::nullopt));
  if (twin == nullptr || leaving_) return;
  notify(notice_kind::name_taken, twin->record);
  if (!self_.leaving) outside_wait_ = {twin->record.id, twin->record.endpoint, version_for(*twin)};
  begin_leave(now);
}

// The blocker may have accepted this node's offer, but is no member here. So it needs its own
// goodbye, or its cluster would hold messages for this node.
actions swim::stay_out(time_point now, const member_record& peer) {
  if (!running_ || self_.leaving) return take_actions(now);
  notify(notice_kind::stays_out, peer);
  const std::uint8_t version = self_.versions.version_for(peer.versions);
  outside_wait_ = {peer.id, peer.endpoint, version, {peer.endpoint}};
  begin_leave(now);
  const dead goodbye{self_.id, self_.incarnation, self_.id};
  post(peer.endpoint, begin_packet(version) + encode(goodbye));
  post_reliable(peer.endpoint, version, goodbye);
  return take_actions(now);
}

std::optional<address> swim::blocker() const {
  return outside_wait_ ? std::optional(outside_wait_->endpoint) : std::nullopt;
}

/// Reports all members as left and forgets them, after this node has left to wait for its blocker.
/// They take this node for gone, so nothing may wait for them, and no rumour about them may remain.
void swim::forget_members(time_point now) {
  while (!table_.live().empty()) {
    member& peer = *table_.live().back();
    auto& former = outside_wait_->members;
    if (former.size() < former_members_max) former.push_back(peer.record.endpoint);
    change_state(peer, status::left, now);
    notify(notice_kind::left, peer.record);
    rumours_.forget(peer.record.id);
  }
  for (const node_id& id : table_.gone()) rumours_.forget(id);
  table_.forget(now, duration::zero(), 0);
  outside_wait_->ping_at = now;
}

/// Pings the blocker, and joins again once it has stopped answering.
actions swim::await_blocker(time_point now) {
  if (now < outside_wait_->ping_at) return take_actions(now);
  wake_ = never;
  if (outside_wait_->unanswered++ < unanswered_pings_max) {
    outside_wait_->ping_at = now + settings_.timing.probe_interval;
    post(outside_wait_->endpoint, begin_packet(outside_wait_->version) +
                                      encode(ping{++sequence_, outside_wait_->blocker, self_.id}));
    return take_actions(now);
  }
  const auto former = std::exchange(outside_wait_, std::nullopt)->members;
  actions orders = rejoin(now);
  for (const address& endpoint : former) offer_to(endpoint, guess_version(), now);
  for (auto& offer : std::exchange(actions_, {}).reliables)
    orders.reliables.push_back(std::move(offer));
  return orders;
}

void swim::hear_blocker(const message& incoming) {
  const auto* const answer = std::get_if<ack>(&incoming);
  if (answer != nullptr && answer->source == outside_wait_->blocker) outside_wait_->unanswered = 0;
}

}  // namespace gossamer::membership
