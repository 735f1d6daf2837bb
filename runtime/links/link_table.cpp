// Keeps exactly one link to each member: decides when to dial (connect), backs off after failures,
// and chooses between two connections when both nodes dial at once.
#include "runtime/links/link_table.hpp"

#include <algorithm>

namespace gossamer::links {

using membership::address;

void link_table::set_member(const address& endpoint, bool is_member, time_point now) {
  if (endpoint == own_address_) return;
  entry& peer_state = entries_[endpoint];
  if (peer_state.is_member == is_member) return;
  peer_state.is_member = is_member;
  peer_state.dial_at = own_address_ < endpoint ? now : now + timeout;
  if (!is_member) close(peer_state);
  wake_ = now;
}

void link_table::want(const address& endpoint, time_point now) {
  if (endpoint == own_address_) return;
  entry& peer_state = entries_[endpoint];
  if (peer_state.is_member || peer_state.is_wanted || find(endpoint)) return;
  peer_state.is_wanted = true;
  wake_ = now;
}

void link_table::failed(const address& endpoint, time_point now) {
  const auto position = entries_.find(endpoint);
  if (position == entries_.end()) return;
  position->second.dialling = position->second.is_wanted = false;
  postpone(position->second, now);
}

void link_table::identified(const address& dialled, const peer_info& peer, time_point now) {
  entry& dialled_state = entries_[dialled];
  dialled_state.dialling = dialled_state.is_wanted = false;
  if (dialled_state.is_member && dialled != peer.endpoint) postpone(dialled_state, now);
  wake_ = now;
}

void link_table::postpone(entry& peer_state, time_point now) {
  const duration pause = retry_min * (1U << std::min(peer_state.failures++, 4U));
  peer_state.dial_at = now + std::min(pause, peer_state.is_member ? member_retry_max : retry_max);
  wake_ = now;
}

link_table::judgement link_table::judge(const peer_info& peer, std::optional<address> dialled,
                                        time_point now) {
  wake_ = now;
  if (peer.transport == transport_) return {.reason = link_refusal::same_node};
  entry& peer_state = entries_[peer.endpoint];
  if (peer_state.current) {
    const bool other_boot = peer_state.current->transport != peer.transport;
    if (other_boot && peer.epoch < peer_state.current->epoch)
      return {.reason = link_refusal::replaced};
    const bool is_new = now - peer_state.current->since < timeout;
    const bool is_indirect = peer.dialled && *peer.dialled != own_address_;
    if (!other_boot && !dialled && !peer_state.current->closing && (is_new || is_indirect))
      return {.reason = link_refusal::duplicate};
    close(peer_state);
    return {.action = judgement::kind::wait};
  }
  if (!dialled && peer_state.dialling) {
    // Both nodes are dialling, and the smaller address wins. But after three failures this node
    // gives way, as it probably cannot reach the peer although the peer reaches it.
    if (own_address_ < peer.endpoint && peer_state.failures < 3)
      return {.reason = link_refusal::duplicate};
    commands_.give_up.push_back(peer.endpoint);
  }
  if (dialled) identified(*dialled, peer, now);
  return add_link(peer, peer_state, now);
}

link_table::judgement link_table::add_link(const peer_info& peer, entry& peer_state,
                                           time_point now) {
  peer_state.current = link{link_number{++last_number_}, peer.transport, peer.epoch, now};
  peer_state.dialling = peer_state.is_wanted = false;
  return {.action = judgement::kind::open, .number = peer_state.current->number};
}

void link_table::close(entry& peer_state) {
  if (peer_state.current && !std::exchange(peer_state.current->closing, true)) {
    commands_.close.push_back(peer_state.current->number);
  }
}

void link_table::closed(link_number link_id, time_point now) {
  const auto position =
      std::find_if(entries_.begin(), entries_.end(), [link_id](const auto& candidate) {
        return candidate.second.current && candidate.second.current->number == link_id;
      });
  if (position == entries_.end()) return;
  entry& peer_state = position->second;
  const bool lasted = now - peer_state.current->since > sound_after;
  peer_state.current.reset();
  if (lasted) {
    peer_state.failures = 0;
    peer_state.dial_at = wake_ = now;
  } else {
    // Without a back-off, two nodes that cannot keep a link would dial all the time.
    postpone(peer_state, now);
  }
  if (position->first < own_address_)
    peer_state.dial_at = std::max(peer_state.dial_at, now + redial_delay);
}

bool link_table::needs_link(const entry& peer_state) const {
  return !peer_state.current && !peer_state.dialling &&
         (peer_state.is_member || peer_state.is_wanted);
}

/// Returns when to dial this peer, or when to close its link because it has not become a member.
time_point link_table::due(const entry& peer_state) const {
  if (needs_link(peer_state)) return peer_state.dial_at;
  if (peer_state.current && !peer_state.is_member && !peer_state.current->closing)
    return peer_state.current->since + stranger_time;
  return time_point::max();
}

link_table::link_commands link_table::take(time_point now) {
  if (now < wake_) return std::exchange(commands_, {});
  wake_ = time_point::max();
  for (auto position = entries_.begin(); position != entries_.end();) {
    entry& peer_state = position->second;
    if (due(peer_state) <= now) {
      if (peer_state.current) {
        close(peer_state);
      } else {
        peer_state.dialling = true;
        commands_.dial.push_back(position->first);
      }
    }
    wake_ = std::min(wake_, due(peer_state));
    const bool unused = !peer_state.is_member && !peer_state.is_wanted && !peer_state.dialling &&
                        !peer_state.current;
    // An unused entry stays until its back-off is over, or `want` would dial again at once.
    if (unused && peer_state.dial_at > now) wake_ = std::min(wake_, peer_state.dial_at);
    position = unused && peer_state.dial_at <= now ? entries_.erase(position) : std::next(position);
  }
  return std::exchange(commands_, {});
}

time_point link_table::wake() const {
  const bool has_orders =
      !commands_.dial.empty() || !commands_.give_up.empty() || !commands_.close.empty();
  return has_orders ? time_point::min() : wake_;
}

std::optional<link_number> link_table::find(const address& endpoint) const {
  const auto position = entries_.find(endpoint);
  if (position == entries_.end() || !position->second.current || position->second.current->closing)
    return {};
  return position->second.current->number;
}

}  // namespace gossamer::links
