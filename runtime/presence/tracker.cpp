#include "runtime/presence/tracker.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>

namespace gossamer::room_presence {
namespace {

// What a user costs an update, also one that is passed over: it bounds the time of one turn.
constexpr std::size_t entry_bytes_min = 32;
constexpr std::size_t spare_changes = 1024;

std::size_t size_of(const user_entry& one) {
  return one.key.room.size() + one.key.user.size() + one.info.json.size();
}

}  // namespace

// -- this node's sockets --------------------------------------------------------------------------

void tracker::add_socket(const user_key& key, bytes info) {
  if (users_.add_socket(key, std::move(info))) changed(key);
}

void tracker::remove_socket(const user_key& key, time_point now) {
  if (users_.remove_socket(key, now)) changed(key);
}

void tracker::set_info(const user_key& key, bytes info) {
  if (users_.set_info(key, std::move(info))) changed(key);
}

void tracker::changed(const user_key& key) {
  for (auto& [id, one] : peers_) {
    one.out.changed.insert(key);
    if (one.out.changed.size() <= users_.size() + spare_changes) continue;
    const auto retry_at = one.out.retry_at;
    send_all(one.out);
    one.out.retry_at = retry_at;
  }
}

// -- other nodes ----------------------------------------------------------------------------------

void tracker::set_roster(const cluster::roster& members, time_point now) {
  const bool is_renewed = members.self != roster_.self;
  const auto is_gone = [&members](const auto& one) { return members.find(one.id) == nullptr; };
  // Its users linger on the other nodes, and it may have gone before it named them here.
  const bool asks_again = is_new_ && std::ranges::any_of(roster_.peers, is_gone);
  wants_others_ |= asks_again;
  roster_ = members;
  std::erase_if(peers_, [&](const auto& one) {
    const auto* const member = roster_.find(one.first);
    if (member != nullptr && member->serves()) return false;
    users_.withdraw_all(one.second.in.from, std::nullopt, now);
    return true;
  });
  for (const auto& member : roster_.peers) {
    if (!member.serves()) continue;
    const auto [at, is_new] = peers_.try_emplace(member.id);
    if (is_new) {
      at->second.in = {.from = source{++last_source_}, .ask_at = now + retry_interval};
      // The peer may still expect the numbers of an earlier meeting.
      at->second.out.number = static_cast<std::uint64_t>(now.time_since_epoch().count());
    }
    if (is_renewed) send_all(at->second.out);
    if (!asks_again) continue;
    at->second.in.ask_at = now;
    at->second.in.is_complete = false;
  }
}

void tracker::lost(const node_id& who) {
  const auto found = peers_.find(who);
  if (found != peers_.end()) send_all(found->second.out);
}

void tracker::receive(const node_id& from, presence_message message, time_point now) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  auto& [out, in] = found->second;
  if (auto* const changes = std::get_if<update>(&message))
    return take(in, std::move(*changes), now);
  const auto& got = std::get<receipt>(message);
  out.with_others |= got.wants_others;
  if (got.wants_all) return send_all(out);
  if (got.number == out.number) out.retry_at.reset();
}

void tracker::take(incoming_stream& in, update changes, time_point now) {
  if (changes.is_first) {
    in = {.from = in.from, .round = in.round + 1};
  } else if (in.ask_at || changes.number != in.number + 1) {
    if (!in.ask_at) in.ask_at = now;
    return;
  }
  in.number = changes.number;
  in.owes_receipt = true;
  for (auto& one : changes.entries) {
    if (one.state == user_state::present) {
      if (users_.report(in.from, in.round, one.key, std::move(one.info))) changed(one.key);
      continue;
    }
    users_.withdraw(in.from, one.key, now);
    // A node that has been here knows these users, or has seen them leave.
    if (one.state == user_state::lingering && is_new_) users_.adopt(one, now);
  }
  if (changes.is_complete && !std::exchange(in.is_complete, true) && in.round > 1) {
    users_.withdraw_all(in.from, in.round, now);
  }
}

std::optional<update> tracker::next_update(outgoing_stream& out, time_point now) const {
  if (out.retry_at) {
    if (*out.retry_at > now) return std::nullopt;
    out.retry_at = now + retry_interval;
    return update{++out.number};  // its number shows whether one is lost
  }
  if (!out.all_after && out.changed.empty()) return std::nullopt;
  update made{++out.number, std::exchange(out.is_first, false)};
  for (std::size_t size = 0; size < update_bytes_max; size += entry_bytes_min) {
    const bool is_change = !out.changed.empty();
    if (!is_change && out.all_after) out.all_after = users_.after(*out.all_after);
    if (!is_change && !out.all_after) break;
    auto one =
        users_.own_entry(is_change ? *out.changed.begin() : *out.all_after, out.with_others, now);
    if (is_change) out.changed.erase(out.changed.begin());
    if (!is_change && one.state == user_state::absent) continue;
    size += size_of(one);
    made.entries.push_back(std::move(one));
  }
  made.is_complete = !out.all_after;
  out.with_others &= !made.is_complete;
  out.retry_at = now + retry_interval;
  return made;
}

std::optional<receipt> tracker::next_receipt(incoming_stream& in, time_point now) const {
  if (std::exchange(in.owes_receipt, false) && !in.ask_at) return receipt{in.number};
  if (!in.ask_at || *in.ask_at > now) return std::nullopt;
  in.ask_at = now + retry_interval;
  return receipt{in.number, true, is_new_ && wants_others_};
}

// -- time -----------------------------------------------------------------------------------------

bool tracker::awaits_users() const {
  return roster_.any(cluster::service_state::unknown) ||
         std::ranges::any_of(peers_, [](const auto& one) { return !one.second.in.is_complete; });
}

time_point tracker::publication_due(time_point now) {
  const time_point changes_at = is_wanted_ ? now : users_.changes_at();
  if (changes_at > now) return changes_at;
  if (!pending_since_) pending_since_ = now;
  if (!is_new_) return next_publication_;
  return met_at_ ? *met_at_ + first_sync_max : *pending_since_ + retry_interval;
}

tracker::effects tracker::tick(time_point now) {
  if (!met_at_ && roster_.has_joined) met_at_ = now;
  if (is_new_ && met_at_) is_new_ = awaits_users() && now < *met_at_ + first_sync_max;
  effects orders;
  if (publication_due(now) <= now) {
    orders.published = users_.publish(now);
    is_wanted_ = false;
    pending_since_.reset();
    next_publication_ = now + publish_interval;
  }
  wake_ = publication_due(now);
  for (auto& [id, one] : peers_) {
    if (auto answer = next_receipt(one.in, now)) orders.messages.emplace_back(id, *answer);
    if (auto changes = next_update(one.out, now))
      orders.messages.emplace_back(id, std::move(*changes));
    wake_ = std::min({wake_, one.in.ask_at.value_or(wake_), one.out.retry_at.value_or(wake_)});
  }
  return orders;
}

void tracker::audit() const {
  users_.audit();
  for (const auto& [id, one] : peers_) {
    GOSSAMER_CHECK(roster_.find(id) != nullptr);
    GOSSAMER_CHECK(one.in.from != source::self && one.in.from <= source{last_source_});
  }
}

}  // namespace gossamer::room_presence
