// Spreads revocations of tokens: a node *pushes* its own at once, and *pulls* the buckets of the
// list that differ at a peer. The list is *current* once this node has caught up.
#include "runtime/revocation/replica.hpp"

#include <algorithm>

namespace gossamer::revocation {

using cluster::service_state;

namespace {

bool may_serve(const cluster::roster::peer* member) {
  return member != nullptr && (member->serves() || member->state == service_state::unknown);
}

}  // namespace

bool replica::retry_timer::fires(time_point now) {
  constexpr seconds pause_max{8};
  if (now < due) return false;
  due = now + std::exchange(pause, std::min<duration>(2 * pause, pause_max));
  return true;
}

void replica::note_early_token(std::string_view user, wall_time iat, wall_time wall) {
  const auto [token, is_new] = early_tokens_.try_emplace(std::string(user));
  if (iat > token->second.iat) token->second = {iat, wall};
  if (is_new) early_order_.push_back(token);
  if (early_order_.size() <= early_tokens_max) return;
  early_tokens_.erase(early_order_.front());
  early_order_.pop_front();
}

bool replica::extend(entry& revoked, bool is_fresh, wall_time wall) {
  const auto token = early_tokens_.find(kind_.user_of(revoked.user));
  if (token == early_tokens_.end() || revoked.until <= wall) return false;
  const auto [iat, accepted_at] = token->second;
  if (iat <= revoked.called_at || (!is_fresh && accepted_at > revoked.called_at)) return false;
  if (revoked.follows_token_life()) revoked.until += iat - revoked.called_at;
  revoked.called_at = iat;
  return table_.merge(revoked, wall);
}

bool replica::lengthen(entry& revoked) const {
  if (!revoked.follows_token_life()) return false;
  const wall_time end = revoked.called_at + table_.token_life();
  if (end <= revoked.until) return false;
  revoked.until = end;
  return true;
}

bool replica::merge_token_life(const entry& life, wall_time wall) {
  if (!table_.merge(life, wall)) return false;
  for (std::size_t index = 0; index < entry_table::bucket_count; ++index) {
    std::vector<entry> bucket;
    table_.append_bucket(index, bucket);
    for (entry& revoked : bucket) {
      if (lengthen(revoked)) table_.merge(revoked, wall);
    }
  }
  return true;
}

bool replica::note_token_life(wall_time life, wall_time wall) {
  if (life <= table_.token_life()) return false;
  const entry longer_life = token_life_entry(life);
  if (!merge_token_life(longer_life, wall)) return false;
  send_to_all({0, {longer_life}});
  return true;
}

// Nothing repeats such a push, because pulls repair its loss.
void replica::send_to_all(const push& request) {
  for (const auto& member : roster_.peers) {
    if (member.serves()) effects_.messages.emplace_back(member.id, request);
  }
}

bool replica::revoke(std::string user, std::optional<wall_time> until, time_point now,
                     wall_time wall, wall_time time_min) {
  auto new_entry = table_.set(std::move(user), until, wall, time_min);
  if (!new_entry) return false;
  extend(*new_entry, /*is_fresh=*/true, wall);
  if (new_entry->until > wall) effects_.revoked.push_back(new_entry->user);
  calls_.push_back({++last_call_, std::move(*new_entry), now + call_time_max});
  return true;
}

void replica::begin_pull(peer& peer_state) {
  peer_state.pull_number = ++last_pull_;
  peer_state.buckets_left = entry_table::bucket_count;
  peer_state.next_pull = {};
}

// Takes the current members. This node may have missed revocations if it has a new id, has just
// joined, or is back from a partition or a pause, which `members.merges` counts.
void replica::set_roster(const cluster::roster& members, time_point now) {
  // If a peer goes in the middle of a pull, all pulls begin again. That peer may have given its
  // remaining entries to a peer from which this node has already pulled.
  const bool is_cut_short =
      !is_current_ && std::ranges::any_of(peers_, [&](const auto& peer_entry) {
        return peer_entry.second.buckets_left != 0 && !may_serve(members.find(peer_entry.first));
      });
  const bool may_lack = is_cut_short || members.merges != roster_.merges ||
                        members.self != roster_.self || members.has_joined != roster_.has_joined;
  was_paused_ = was_paused_ || members.pauses != roster_.pauses;
  roster_ = members;
  is_current_ = is_current_ && !may_lack;
  auto old_peers = std::exchange(peers_, {});
  for (const auto& member : members.peers) {
    if (!may_serve(&member)) continue;
    const auto old_entry = old_peers.find(member.id);
    // Pulls from different peers begin at different buckets, so most buckets come only once.
    peer& peer_state = peers_[member.id] =
        old_entry != old_peers.end()
            ? old_entry->second
            : peer{.next_bucket = static_cast<std::uint8_t>(member.id.low)};
    const bool was_leaving =
        std::exchange(peer_state.is_leaving, member.state == service_state::leaving);
    if (old_entry != old_peers.end() && !may_lack && was_leaving == peer_state.is_leaving) continue;
    begin_pull(peer_state);
    peer_state.heard_at = now;
  }
}

void replica::lost(const node_id& peer_id) {
  const auto peer_entry = peers_.find(peer_id);
  if (peer_entry == peers_.end()) return;
  peer_entry->second.next_push = {};
  begin_pull(peer_entry->second);
}

// An entry that this node extends to a token with a later `iat` goes to all peers before the
// entry's sender gets its ack.
void replica::merge(const std::vector<entry>& entries, bool are_fresh, wall_time wall) {
  push extended;
  for (entry revoked : entries) {
    if (revoked.user == token_life_key) {
      merge_token_life(revoked, wall);
      continue;
    }
    lengthen(revoked);
    if (!table_.merge(revoked, wall) || revoked.until <= wall) continue;
    effects_.revoked.push_back(revoked.user);
    if (extend(revoked, are_fresh, wall)) extended.entries.push_back(std::move(revoked));
  }
  if (!extended.entries.empty()) send_to_all(extended);
}

pull_answer replica::answer(const pull& request) const {
  pull_answer response{request.number, 0, has_list_};
  const std::size_t count = std::min(request.digests.size(), entry_table::bucket_count);
  for (; response.bucket_count < count && response.entries.size() < batch_entries_max;
       ++response.bucket_count) {
    const std::size_t index =
        (std::size_t{request.first_bucket} + response.bucket_count) % entry_table::bucket_count;
    if (table_.digests().at(index) != request.digests[response.bucket_count])
      table_.append_bucket(index, response.entries);
  }
  return response;
}

void replica::receive(const node_id& sender, const message& incoming, time_point now,
                      wall_time wall) {
  const auto peer_entry = peers_.find(sender);
  if (peer_entry == peers_.end()) return;
  peer& peer_state = peer_entry->second;
  if (const auto* const pushed = std::get_if<push>(&incoming)) {
    merge(pushed->entries, pushed->number != 0, wall);
    effects_.messages.emplace_back(sender, push_ack{pushed->number});
  } else if (const auto* const ack = std::get_if<push_ack>(&incoming)) {
    if (ack->number <= peer_state.acked || ack->number > last_call_) return;
    peer_state.acked = ack->number;
    peer_state.next_push = {};
  } else if (const auto* const request = std::get_if<pull>(&incoming)) {
    effects_.messages.emplace_back(sender, answer(*request));
  } else if (std::holds_alternative<pull_done>(incoming)) {
    peer_state.has_copy = true;
  } else {
    const auto& response = std::get<pull_answer>(incoming);
    merge(response.entries, wall);
    if (response.number != peer_state.pull_number ||
        response.bucket_count > peer_state.buckets_left)
      return;
    peer_state.pull_number = ++last_pull_;
    peer_state.next_bucket =
        static_cast<std::uint8_t>(peer_state.next_bucket + response.bucket_count);
    peer_state.buckets_left -= response.bucket_count;
    peer_state.next_pull = {};
    peer_state.heard_at = now;
    has_list_ |= peer_state.buckets_left == 0 && response.has_list;
    if (peer_state.buckets_left == 0 && peer_state.is_leaving)
      effects_.messages.emplace_back(sender, pull_done{});
  }
}

void replica::send_requests(const node_id& id, peer& peer_state, time_point now) {
  const auto first = std::ranges::upper_bound(calls_, peer_state.acked, {}, &call::number);
  if (first != calls_.end() && peer_state.next_push.fires(now)) {
    push request;
    for (auto next = first; next != calls_.end() && request.entries.size() < batch_entries_max;
         ++next) {
      request.number = next->number;
      request.entries.push_back(next->change);
    }
    effects_.messages.emplace_back(id, std::move(request));
  }
  if (first != calls_.end()) wake_ = std::min(wake_, peer_state.next_push.due);
  if (peer_state.buckets_left == 0) return;
  if (peer_state.next_pull.fires(now)) {
    pull request{peer_state.pull_number, peer_state.next_bucket};
    for (std::size_t i = 0; i < peer_state.buckets_left; ++i)
      request.digests.push_back(
          table_.digests().at((peer_state.next_bucket + i) % entry_table::bucket_count));
    effects_.messages.emplace_back(id, std::move(request));
  }
  wake_ = std::min(wake_, peer_state.next_pull.due);
}

// Ends the calls that all peers have confirmed, or that have timed out. A member without this
// service enforces nothing, so it is reported as missing without a wait.
void replica::end_calls(time_point now) {
  for (; !calls_.empty(); calls_.pop_front()) {
    const call& oldest = calls_.front();
    std::vector<node_id> missing;
    for (const auto& member : roster_.peers) {
      const auto peer_entry = peers_.find(member.id);
      if (peer_entry != peers_.end() && peer_entry->second.acked >= oldest.number) continue;
      if (peer_entry != peers_.end() && now < oldest.until) {
        wake_ = std::min(wake_, oldest.until);
        return;
      }
      missing.push_back(member.id);
    }
    effects_.ended_calls.push_back(std::move(missing));
  }
}

// Marks the list as current once each peer has been pulled or has stayed silent. A new node has no
// list to go by, so it waits for silent peers as long as they are members, unless another member
// has answered for the cluster.
void replica::check_current(time_point now) {
  if (is_current_ || !roster_.has_joined || lacks_stored_list()) return;
  for (const auto& [id, peer_state] : peers_) {
    if (peer_state.buckets_left == 0) continue;
    if (!has_list_ && !roster_.any(service_state::absent)) return;
    const time_point until =
        peer_state.heard_at + (was_paused_ ? silence_after_pause_max : silence_max);
    if (now >= until) continue;
    wake_ = std::min(wake_, until);
    return;
  }
  is_current_ = has_list_ = true;
  was_paused_ = false;
}

replica::effects replica::tick(time_point now, wall_time wall) {
  table_.expire(wall);
  if (now >= next_pull_) {
    next_pull_ = now + pull_interval;
    auto next = peers_.upper_bound(last_pulled_);
    if (next == peers_.end()) next = peers_.begin();
    if (next != peers_.end() && (is_current_ || lacks_stored_list())) {
      last_pulled_ = next->first;
      if (next->second.buckets_left == 0) begin_pull(next->second);
    }
  }
  wake_ = peers_.empty() && table_.size() == 0 ? time_point::max() : next_pull_;
  for (const auto& member : roster_.peers) {
    if (member.serves()) send_requests(member.id, peers_.at(member.id), now);
  }
  end_calls(now);
  check_current(now);
  return std::exchange(effects_, {});
}

bool replica::is_pulling() const {
  return !roster_.has_joined || std::ranges::any_of(peers_, [](const auto& peer_entry) {
    return peer_entry.second.buckets_left != 0;
  });
}

bool replica::is_handed_over() const {
  return table_.size() == 0 || std::ranges::any_of(peers_, [this](const auto& peer_entry) {
           const peer& peer_state = peer_entry.second;
           return peer_state.has_copy && !peer_state.is_leaving &&
                  (calls_.empty() || peer_state.acked == last_call_);
         });
}

bool replica::may_leave() const {
  return is_handed_over() || std::ranges::all_of(peers_, [](const auto& peer_entry) {
           return peer_entry.second.is_leaving;
         });
}

}  // namespace gossamer::revocation
