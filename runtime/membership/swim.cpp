// The entry points and timers of SWIM, the protocol that finds the members of a cluster and detects
// their failures. Each entry point collects packets and notices, and returns them by
// `take_actions`.
#include "runtime/membership/swim.hpp"

#include "runtime/membership/codec.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

namespace {

node_id drawn_id(random_source& random) {
  const std::uint64_t high = random.next() | 1U;  // The id is never zero, which means no node.
  return {high, random.next()};
}

}  // namespace

duration swim::drawn_phase(duration interval) {
  return duration(
      static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(interval.count()) + 1)));
}

swim::swim(settings config, random_source& random, time_point now)
    : settings_(std::move(config)),
      random_(random),
      wall_microseconds_(settings_.wall_microseconds),
      wall_read_at_(now),
      health_(settings_.timing.health_levels),
      // The first number is random, so that answers to an earlier boot at this address do not
      // match.
      sequence_(static_cast<std::uint32_t>(random.next())),
      offers_since_(now),
      last_gossip_(now - settings_.timing.gossip_interval) {
  self_.id = drawn_id(random);
  self_.epoch = settings_.epoch;
  self_.name = settings_.name.substr(0, name_bytes_max);
  if (self_.name.empty()) self_.name = self_.id.text();
  self_.endpoint = settings_.endpoint;
  self_.tag = settings_.tag.value_or(
      node_tag{static_cast<std::uint32_t>(random.below(node_tag_max + 1ULL))});
  self_.versions = settings_.versions;
  self_.metadata = settings_.metadata.substr(0, metadata_bytes_max);
}

actions swim::start(time_point now) {
  const profile& timing = settings_.timing;
  running_ = true;
  wake_ = never;
  // The timers get random phases, so that nodes that start together do not send together.
  probe_at_ = now + drawn_phase(timing.probe_interval);
  sync_at_ = now + drawn_phase(timing.sync_interval);
  heal_at_ = now + drawn_phase(timing.heal_interval);
  if (settings_.hold_time > duration::zero()) absent_at_ = now + absent_interval;
  join_at_ = now;
  run_join(now);
  return take_actions(now);
}

actions swim::tick(time_point now, std::uint64_t wall_microseconds) {
  read_clock(now, wall_microseconds);
  if (!running_) return outside_wait_ ? await_blocker(now) : take_actions(now);
  detect_pause(now);
  wake_ = never;
  run_leave(now);
  // Suspicions expire before the probe runs, so that a dead member is not probed again.
  run_suspicions(now);
  run_relays(now);
  run_probe(now);
  run_join(now);
  run_sync(now);
  run_heal(now);
  probe_absent(now);
  return take_actions(now);
}

actions swim::receive(time_point now, const address& source, std::string_view payload,
                      channel transport) {
  if (!running_ && !outside_wait_) return take_actions(now);
  const std::size_t max = transport == channel::datagram ? datagram_payload_max : link_payload_max;
  const auto decoded = decode(payload, self_.versions, max);
  if (!decoded) {
    if (decoded.error() == errc::wrong_version) {
      ++counters_.wrong_version;
    } else {
      ++counters_.malformed;
    }
    return take_actions(now);
  }
  counters_.skipped_messages += decoded->skipped_count;
  const arrival origin{source, transport, decoded->version};
  for (const message& content : decoded->messages) handle(content, origin, now);
  return take_actions(now);
}

void swim::handle(const message& content, const arrival& origin, time_point now) {
  if (!running_) return hear_blocker(content);
  const bool whole_view =
      std::holds_alternative<sync_offer>(content) || std::holds_alternative<sync_state>(content) ||
      std::holds_alternative<sync_same>(content) || std::holds_alternative<sync_refused>(content);
  if (whole_view && origin.transport == channel::datagram) {
    ++counters_.misplaced;
    return;
  }
  std::visit([&](const auto& alternative) { on(alternative, origin, now); }, content);
}

actions swim::take_actions(time_point now) {
  if (running_ && !rumours_.empty()) run_gossip(now);
  if (running_) shorten_probe(now);
  // An overdue tick stays overdue until it is called, so that a pause can be noticed. But if
  // something becomes due earlier than planned, such as a confirmed suspicion, `wake_` is now and
  // not in the past.
  if (wake_ >= now) wake_ = std::max(next_wake(), now);
  actions_.wake = wake_;
  return std::exchange(actions_, {});
}

time_point swim::next_wake() const {
  if (!running_) return outside_wait_ ? outside_wait_->ping_at : never;
  time_point wake = std::min({probe_at_, sync_at_, heal_at_, absent_at_, join_at_, leave_at_});
  if (!rumours_.empty() && !table_.live().empty()) wake = std::min(wake, gossip_at_);
  if (probe_ && !probe_->acked && !probe_->indirect_sent) {
    wake = std::min(wake, probe_->indirect_at);
  }
  if (!expiries_.empty()) wake = std::min(wake, expiries_.begin()->first);
  for (const auto& [sequence, pending] : relays_) {
    wake = std::min(wake, pending.nacked ? pending.forget_at : pending.nack_at);
  }
  return wake;
}

time_point swim::pause_deadline() const {
  return wake_ == never || !running_ ? never : wake_ + 2 * settings_.timing.probe_interval;
}

void swim::detect_pause(time_point now) {
  if (now <= pause_deadline()) return;
  ++counters_.pauses;
  distrust_view(now);
  notify(notice_kind::paused, self_);
}

/// Drops the running probes and extends all suspicions, after this node was paused or stalled. The
/// answers and refutations that it has missed say nothing about the other members.
void swim::distrust_view(time_point now) {
  health_.set_worst();
  probe_.reset();
  relays_.clear();
  probe_at_ = now;
  const time_point until = now + health_.scaled(settings_.timing.probe_interval);
  const auto deadlines = std::exchange(expiries_, {});
  for (const auto& [deadline, id] : deadlines) {
    member* peer = table_.find(id);
    peer->suspected->defer(until);
    expiries_.emplace(peer->suspected->deadline(), id);
  }
}

actions swim::link_heard(time_point now, const node_id& id) {
  member* peer = table_.find(id);
  if (!running_ || peer == nullptr) return take_actions(now);
  peer->link_heard_at = now;
  peer->refuses = false;
  std::erase(broken_links_, id);
  if (peer->state == status::suspect) {
    ++counters_.vetoes;
    // The bytes on the link show that the member is alive, so the suspicion is no longer spread.
    rumours_.forget(id);
    change_state(*peer, status::alive, now);
    notify(notice_kind::recovered, peer->record);
  }
  return take_actions(now);
}

actions swim::seeds_resolved(time_point now, std::vector<address> seeds) {
  settings_.seeds = std::move(seeds);
  if (running_ && !joined_) join_at_ = now;
  return take_actions(now);
}

std::vector<node_id> swim::with_tag(node_tag tag) const {
  std::vector<node_id> nodes;
  if (self_.has_tag(tag)) nodes.push_back(self_.id);
  for (const member* peer : table_.live()) {
    if (peer->record.has_tag(tag)) nodes.push_back(peer->record.id);
  }
  return nodes;
}

std::uint64_t swim::digest() const {
  return table_.digest() ^ member_table::digest_of(self_);
}

void swim::reply(const arrival& origin, const std::string& encoded) {
  if (origin.transport == channel::link) {
    actions_.reliables.push_back({origin.source, begin_packet(origin.version) + encoded});
  } else {
    post(origin.source, packet_with_rumours(origin.version, encoded));
  }
}

void swim::post(const address& destination, std::string payload) {
  actions_.datagrams.push_back({destination, std::move(payload)});
}

void swim::post_reliable(const address& destination, std::uint8_t version, const message& content) {
  actions_.reliables.push_back({destination, begin_packet(version) + encode(content)});
}

void swim::notify(notice_kind kind, const member_record& subject) {
  actions_.notices.push_back({kind, subject, {}, {}});
}

/// Reports each kind and reason at most every 10 s. It is for notices that strangers can provoke.
void swim::notify_rarely(notice report, time_point now) {
  const auto [entry, first] = notified_at_.try_emplace({report.kind, report.reason}, now);
  if (!first && now - entry->second < seconds(10)) return;
  entry->second = now;
  actions_.notices.push_back(std::move(report));
}

std::uint8_t swim::version_for(const member& peer) const {
  return self_.versions.version_for(peer.record.versions);
}

/// Returns a protocol version for a node whose versions are unknown. It tries each of this node's
/// versions in turn, because the other node ignores packets that it cannot read.
std::uint8_t swim::guess_version() {
  const int count = self_.versions.max - self_.versions.min + 1;
  return static_cast<std::uint8_t>(self_.versions.min + guesses_++ % count);
}

std::string swim::packet_with_rumours(std::uint8_t version, std::string_view first) {
  std::string payload = begin_packet(version).append(first);
  rumours_.take(payload, datagram_payload_sent_max, datagram_messages_max - 4,
                retransmits(settings_.timing, size()));
  return payload;
}

void swim::spread_self() {
  // A node does not announce itself as alive while it is leaving, or while it is unwell (stalled)
  // and must seem dead.
  if (leaving_ || unwell_) return;
  rumours_.replace(self_.id, encode(alive{self_}));
}

}  // namespace gossamer::membership
