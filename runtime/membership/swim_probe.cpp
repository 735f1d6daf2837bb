#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <algorithm>

namespace gossamer::membership {

void swim::run_probe(time_point now) {
  if (probe_ && !probe_->acked && !probe_->indirect_sent && now >= probe_->indirect_at) {
    ask_relays();
  }
  if (now < probe_at_) return;
  end_probe(now);
  check_twin();
  begin_probe(now);
  probe_at_ = now + health_.scaled(settings_.timing.probe_interval);
}

/// Ends the interval of a probe. Without an ack the member becomes a suspect. Missing nacks mean
/// that this node itself may not receive anything.
void swim::end_probe(time_point now) {
  if (!probe_) return;
  const probe ended = *probe_;
  probe_.reset();
  if (ended.acked) return;
  ++counters_.probes_failed;
  member* m = table_.find(ended.target);
  // If the target's machine refused a connection, or all relays sent a nack, this node can hear
  // others, and the target is to blame.
  if (m == nullptr || !m->refuses) health_.worsen(ended.relays == 0 ? 1 : ended.nacks_missing);
  if (m == nullptr || !m->is_live()) return;
  accuse(*m, m->record.incarnation, self_.id, now);
}

void swim::begin_probe(time_point now) {
  if (unwell_) return;
  const auto id = next_target();
  if (!id) return;
  ++counters_.probes;
  probe fresh;
  fresh.target = *id;
  fresh.sequence = ++sequence_;
  fresh.sent_at = now;
  fresh.indirect_at = now + health_.scaled(settings_.timing.probe_timeout);
  send_ping(*table_.find(*id), fresh.sequence);
  probe_ = fresh;
}

/// Bad health makes a probe last longer, so that late answers count. No answer is expected from a
/// target that refuses connections, and members with a broken link need not wait after an ack.
void swim::shorten_probe(time_point now) {
  if (!probe_ || health_.score() == 0) return;
  const profile& p = settings_.timing;
  if (probe_->acked) {
    if (!broken_.empty()) probe_at_ = std::min(probe_at_, probe_->sent_at + p.probe_interval);
    return;
  }
  const member* const target = table_.find(probe_->target);
  if (target == nullptr || !target->refuses) return;
  // The relays keep their time, because the target may refuse only this node.
  probe_->indirect_at =
      std::min(probe_->indirect_at, std::max(now, probe_->sent_at + p.probe_timeout));
  probe_at_ = std::min(probe_at_, probe_->indirect_at + (p.probe_interval - p.probe_timeout));
}

/// Members with a broken link come first, but only every second time. So a link that breaks again
/// and again does not take all probes.
std::optional<node_id> swim::next_target() {
  out_of_turn_ = !out_of_turn_ && !broken_.empty();
  if (!out_of_turn_) return order_.next(random_);
  const node_id id = broken_.front();
  broken_.erase(broken_.begin());
  return id;
}

actions swim::link_broken(time_point now, const node_id& id) {
  member* m = table_.find(id);
  if (!running_ || leaving_ || m == nullptr || !m->is_live()) return finish(now);
  m->link_heard_at.reset();  // these bytes came before the break
  if (std::find(broken_.begin(), broken_.end(), id) == broken_.end()) broken_.push_back(id);
  const bool waits = probe_ && !probe_->acked;
  if (!waits && !out_of_turn_) probe_at_ = now;
  return finish(now);
}

/// A ping to a suspect carries the suspicion, so that the suspect can refute it.
void swim::send_ping(const member& m, std::uint32_t sequence) {
  std::string first = encode(ping{sequence, m.record.id, self_.id});
  if (m.state == status::suspect) {
    first += encode(suspect{m.record.id, m.record.incarnation, self_.id});
  }
  post(m.record.at, packet_with_rumours(version_for(m), first));
}

void swim::ask_relays() {
  probe_->indirect_sent = true;
  const member* target = table_.find(probe_->target);
  if (target == nullptr || !target->is_live()) return;
  const auto usable = [&](const member& m) {
    return m.state == status::alive && m.record.id != probe_->target && !m.record.leaving &&
           !m.refuses;
  };
  const profile& p = settings_.timing;
  const auto timeout =
      std::chrono::duration_cast<milliseconds>(health_.scaled(p.probe_timeout) * p.relay_share);
  const std::size_t wanted = size() < 3 ? 0 : std::min(p.relays, size() - 2);
  for (const member* m : table_.pick(random_, wanted, usable)) {
    const ping_request request{probe_->sequence, probe_->target, target->record.at, self_.id,
                               std::min(timeout, relay_timeout_max)};
    post(m->record.at, packet_with_rumours(version_for(*m), encode(request)));
    ++probe_->relays;
  }
  probe_->nacks_missing = probe_->relays;
  if (settings_.link_pings) {
    post_reliable(target->record.at, version_for(*target),
                  ping{probe_->sequence, probe_->target, self_.id});
  }
}

void swim::run_relays(time_point now) {
  for (auto at = relays_.begin(); at != relays_.end();) {
    relay& r = at->second;
    if (!r.nacked && now >= r.nack_at) {
      r.nacked = true;
      post(r.origin, packet_with_rumours(r.version, encode(nack{r.origin_sequence})));
    }
    at = now >= r.forget_at ? relays_.erase(at) : std::next(at);
  }
}

void swim::on(const ping& m, const arrival& in, time_point now) {
  if (m.source == self_.id || unwell_) return;
  if (m.target == m.source) {
    if (leaving_) return;
    // A stranger must first pass the checks of a sync.
    if (table_.find(m.source) != nullptr) reply(in, encode(alive{self_}));
    return answer_stranger(m, in, now);
  }
  if (m.target != self_.id) {
    ++counters_.wrong_target;
    if (joined_) {
      reply(in, encode(alive{self_}));
    } else {
      answer_stranger(m, in, now);  // which may not accept this node
    }
    return;
  }
  reply(in, encode(ack{m.sequence, self_.id}));
  answer_stranger(m, in, now);
}

/// Handles a ping from a node that is not a living member here. The node does not know this, so
/// tell it.
void swim::answer_stranger(const ping& m, const arrival& in, time_point now) {
  const member* source = table_.find(m.source);
  if (source == nullptr) {
    // Anyone can send a ping from an unknown id, so limit the answers.
    if (stranger_at_ && now - *stranger_at_ < seconds(1)) return;
    stranger_at_ = now;
    offer_to(in.from, in.version, now);
    return;
  }
  if (source->is_live()) return;
  const member* holder = table_.holder(source->record.at);
  if (holder != nullptr && holder != source) {
    reply(in, encode(alive{holder->record}));
    return;
  }
  const node_id from = source->state == status::left ? m.source : self_.id;
  reply(in, encode(dead{m.source, source->record.incarnation, from}));
}

void swim::on(const ping_request& m, const arrival& in, time_point now) {
  // Until this node joins, it cannot be a relay: the request is for an earlier boot.
  if (!joined_ || relays_.size() >= relays_max) {
    ++counters_.relays_refused;
    return;
  }
  const std::uint32_t sequence = ++sequence_;
  // Late acks are still passed on after the nack, for three times the timeout.
  relays_[sequence] = {in.from,  m.sequence,      in.version,
                       m.target, now + m.timeout, now + 3 * m.timeout};
  const member* known = table_.find(m.target);
  if (known != nullptr && known->is_live()) {
    send_ping(*known, sequence);
  } else {
    const std::string first = encode(ping{sequence, m.target, self_.id});
    post(m.target_at, packet_with_rumours(next_guess(), first));
  }
}

void swim::on(const ack& m, const arrival& in, time_point now) {
  if (twin_ && m.sequence == twin_sequence_ && m.source == *twin_) {
    return yield_name(now);
  }
  if (probe_ && m.sequence == probe_->sequence && m.source == probe_->target) {
    if (probe_->acked) return;
    probe_->acked = true;
    health_.improve();
    const bool direct = in.via == channel::datagram;
    if (member* const target = table_.find(probe_->target)) {
      target->refuses = false;
      // Once relays have been asked, the ack may have come by one of them.
      if (direct && !probe_->indirect_sent) target->round_trip = now - probe_->sent_at;
    }
    link_only_in_a_row_ = direct ? 0 : link_only_in_a_row_ + 1;
    if (!direct) ++counters_.acks_by_link;
    if (direct && probe_->indirect_sent) ++counters_.acks_by_relay;
    if (link_only_in_a_row_ == 5) tell_rarely({notice_kind::udp_blocked, self_, {}, {}}, now);
    return;
  }
  const auto relayed = relays_.find(m.sequence);
  if (relayed == relays_.end() || relayed->second.target != m.source) return;
  const relay r = relayed->second;
  relays_.erase(relayed);
  post(r.origin, packet_with_rumours(r.version, encode(ack{r.origin_sequence, m.source})));
}

void swim::on(const nack& m, const arrival&, time_point) {
  if (probe_ && m.sequence == probe_->sequence && probe_->nacks_missing > 0) {
    --probe_->nacks_missing;
  }
}

}  // namespace gossamer::membership
