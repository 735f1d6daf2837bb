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

void replica::note_early_token(std::string_view user, wall_time iat, wall_time date) {
  const auto [known, is_new] = early_tokens_.try_emplace(std::string(user));
  if (iat > known->second.iat) known->second = {iat, date};
  if (is_new) early_order_.push_back(known);
  if (early_order_.size() <= early_tokens_max) return;
  early_tokens_.erase(early_order_.front());
  early_order_.pop_front();
}

bool replica::extend(entry& one, bool is_fresh, wall_time date) {
  const auto found = early_tokens_.find(kind_.user_of(one.user));
  if (found == early_tokens_.end() || one.until <= date) return false;
  const auto [iat, accepted_at] = found->second;
  if (iat <= one.at || (!is_fresh && accepted_at > one.at)) return false;
  one.at = iat;
  return table_.merge(one, date);
}

bool replica::revoke(std::string user, wall_time until, time_point now, wall_time date,
                     wall_time at_min) {
  auto made = table_.set(std::move(user), until, date, at_min);
  if (!made) return false;
  extend(*made, true, date);
  if (until > date) todo_.revoked.push_back(made->user);
  calls_.push_back({++last_call_, std::move(*made), now + call_time_max});
  return true;
}

void replica::begin_pull(peer& from) {
  from.pull_number = ++last_pull_;
  from.buckets_left = entry_table::bucket_count;
  from.next_pull = {};
}

void replica::set_roster(const cluster::roster& members, time_point now) {
  // A peer that goes in the middle of a pull may have given the rest to one that has answered
  // before.
  const bool is_cut_short = !is_current_ && std::ranges::any_of(peers_, [&](const auto& one) {
    return one.second.buckets_left != 0 && !may_serve(members.find(one.first));
  });
  const bool may_lack = is_cut_short || members.merges != roster_.merges ||
                        members.self != roster_.self || members.has_joined != roster_.has_joined;
  was_paused_ = was_paused_ || members.pauses != roster_.pauses;
  roster_ = members;
  is_current_ = is_current_ && !may_lack;
  auto before = std::exchange(peers_, {});
  for (const auto& member : members.peers) {
    if (!may_serve(&member)) continue;
    const auto known = before.find(member.id);
    // Pulls from different peers begin at different buckets, so most buckets come only once.
    peer& one = peers_[member.id] =
        known != before.end() ? known->second
                              : peer{.next_bucket = static_cast<std::uint8_t>(member.id.low)};
    const bool was_leaving = std::exchange(one.is_leaving, member.state == service_state::leaving);
    if (known != before.end() && !may_lack && was_leaving == one.is_leaving) continue;
    begin_pull(one);
    one.heard_at = now;
  }
}

void replica::lost(const node_id& who) {
  const auto found = peers_.find(who);
  if (found == peers_.end()) return;
  found->second.next_push = {};
  begin_pull(found->second);
}

// Extended entries go to all peers before the caller gets its ack. Pulls repair a loss of them.
void replica::merge(const std::vector<entry>& entries, bool are_fresh, wall_time date) {
  push extended;
  for (entry one : entries) {
    if (!table_.merge(one, date) || one.until <= date) continue;
    todo_.revoked.push_back(one.user);
    if (extend(one, are_fresh, date)) extended.entries.push_back(std::move(one));
  }
  if (extended.entries.empty()) return;
  for (const auto& member : roster_.peers) {
    if (member.serves()) todo_.messages.emplace_back(member.id, extended);
  }
}

pull_answer replica::answer(const pull& asked) const {
  pull_answer made{asked.number, 0, has_list_};
  const std::size_t count = std::min(asked.digests.size(), entry_table::bucket_count);
  for (; made.bucket_count < count && made.entries.size() < batch_entries_max;
       ++made.bucket_count) {
    const std::size_t index =
        (std::size_t{asked.first_bucket} + made.bucket_count) % entry_table::bucket_count;
    if (table_.digests().at(index) != asked.digests[made.bucket_count])
      table_.append_bucket(index, made.entries);
  }
  return made;
}

void replica::receive(const node_id& from, const message& what, time_point now, wall_time date) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  peer& sender = found->second;
  if (const auto* const pushed = std::get_if<push>(&what)) {
    merge(pushed->entries, pushed->number != 0, date);
    todo_.messages.emplace_back(from, push_ack{pushed->number});
  } else if (const auto* const ack = std::get_if<push_ack>(&what)) {
    if (ack->number <= sender.acked || ack->number > last_call_) return;
    sender.acked = ack->number;
    sender.next_push = {};
  } else if (const auto* const asked = std::get_if<pull>(&what)) {
    todo_.messages.emplace_back(from, answer(*asked));
  } else if (std::holds_alternative<pull_done>(what)) {
    sender.has_copy = true;
  } else {
    const auto& got = std::get<pull_answer>(what);
    merge(got.entries, date);
    if (got.number != sender.pull_number || got.bucket_count > sender.buckets_left) return;
    sender.pull_number = ++last_pull_;
    sender.next_bucket = static_cast<std::uint8_t>(sender.next_bucket + got.bucket_count);
    sender.buckets_left -= got.bucket_count;
    sender.next_pull = {};
    sender.heard_at = now;
    has_list_ |= sender.buckets_left == 0 && got.has_list;
    if (sender.buckets_left == 0 && sender.is_leaving)
      todo_.messages.emplace_back(from, pull_done{});
  }
}

void replica::send_requests(const node_id& id, peer& to, time_point now) {
  const auto first = std::ranges::upper_bound(calls_, to.acked, {}, &call::number);
  if (first != calls_.end() && to.next_push.fires(now)) {
    push made;
    for (auto at = first; at != calls_.end() && made.entries.size() < batch_entries_max; ++at) {
      made.number = at->number;
      made.entries.push_back(at->what);
    }
    todo_.messages.emplace_back(id, std::move(made));
  }
  if (first != calls_.end()) wake_ = std::min(wake_, to.next_push.due);
  if (to.buckets_left == 0) return;
  if (to.next_pull.fires(now)) {
    pull made{to.pull_number, to.next_bucket};
    for (std::size_t i = 0; i < to.buckets_left; ++i)
      made.digests.push_back(table_.digests().at((to.next_bucket + i) % entry_table::bucket_count));
    todo_.messages.emplace_back(id, std::move(made));
  }
  wake_ = std::min(wake_, to.next_pull.due);
}

// A member without the service enforces nothing, so it is named at once.
void replica::end_calls(time_point now) {
  for (; !calls_.empty(); calls_.pop_front()) {
    const call& oldest = calls_.front();
    std::vector<node_id> missing;
    for (const auto& member : roster_.peers) {
      const auto found = peers_.find(member.id);
      if (found != peers_.end() && found->second.acked >= oldest.number) continue;
      if (found != peers_.end() && now < oldest.until) {
        wake_ = std::min(wake_, oldest.until);
        return;
      }
      missing.push_back(member.id);
    }
    todo_.ended_calls.push_back(std::move(missing));
  }
}

// A new node has nothing to go by, so it waits for silent peers as long as they are members, unless
// another member has answered for the cluster.
void replica::check_current(time_point now) {
  if (is_current_ || !roster_.has_joined || lacks_stored_list()) return;
  for (const auto& [id, one] : peers_) {
    if (one.buckets_left == 0) continue;
    if (!has_list_ && !roster_.any(service_state::absent)) return;
    const time_point until = one.heard_at + (was_paused_ ? silence_after_pause_max : silence_max);
    if (now >= until) continue;
    wake_ = std::min(wake_, until);
    return;
  }
  is_current_ = has_list_ = true;
  was_paused_ = false;
}

replica::effects replica::tick(time_point now, wall_time date) {
  table_.expire(date);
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
  return std::exchange(todo_, {});
}

bool replica::is_handed_over() const {
  return table_.size() == 0 || std::ranges::any_of(peers_, [this](const auto& each) {
           const peer& one = each.second;
           return one.has_copy && !one.is_leaving && (calls_.empty() || one.acked == last_call_);
         });
}

bool replica::may_leave() const {
  return is_handed_over() ||
         std::ranges::all_of(peers_, [](const auto& one) { return one.second.is_leaving; });
}

}  // namespace gossamer::revocation
