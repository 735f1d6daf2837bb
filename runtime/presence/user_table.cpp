#include "runtime/presence/user_table.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>

namespace gossamer::room_presence {

user_table::holder* user_table::user::held_by(source from) {
  const auto found = std::ranges::find(holders, from, &holder::from);
  return found == holders.end() ? nullptr : &*found;
}

user_table::holder& user_table::hold(place at, source from) {
  if (auto* const known = at->second.held_by(from)) return *known;
  if (at->second.holders.empty()) lingering_.erase(at);
  return at->second.holders.emplace_back(holder{from, 0, {}});
}

void user_table::release(place at, const holder& gone, time_point now) {
  auto& holders = at->second.holders;
  holders.erase(holders.begin() + (&gone - holders.data()));
  if (!holders.empty()) return choose_info(at);
  at->second.until = now + linger_;
  lingering_.insert(at);
}

void user_table::choose_info(place at) {
  user& one = at->second;
  GOSSAMER_CHECK(!one.holders.empty());
  const auto is_less = [](const holder& a, const holder& b) { return a.info < b.info; };
  one.info = std::max_element(one.holders.begin(), one.holders.end(), is_less)->info;
  if (one.listed != one.info.json) changed_.insert(at);
}

// -- this node's sockets --------------------------------------------------------------------------

bool user_table::add_socket(const user_key& key, bytes info) {
  const auto [at, is_new] = users_.try_emplace(key);
  holder& own = hold(at, source::self);
  if (own.round_or_sockets++ != 0) return false;
  own.info = is_new ? user_info{0, std::move(info)} : at->second.info;
  choose_info(at);
  return true;
}

bool user_table::remove_socket(const user_key& key, time_point now) {
  const auto at = users_.find(key);
  holder* const own = at == users_.end() ? nullptr : at->second.held_by(source::self);
  if (own == nullptr || --own->round_or_sockets != 0) return false;
  release(at, *own, now);
  return true;
}

bool user_table::set_info(const user_key& key, bytes info) {
  const auto at = users_.find(key);
  holder* const own = at == users_.end() ? nullptr : at->second.held_by(source::self);
  if (own == nullptr || own->info.json == info) return false;
  own->info = {at->second.info.version + 1, std::move(info)};
  choose_info(at);
  return true;
}

// -- other nodes ----------------------------------------------------------------------------------

bool user_table::report(source from, std::uint32_t round, const user_key& key, user_info info) {
  const auto at = users_.try_emplace(key).first;
  hold(at, from) = {from, round, std::move(info)};
  choose_info(at);
  // Or the old info would return when the other node's socket goes.
  holder* const own = at->second.held_by(source::self);
  if (own == nullptr || own->info == at->second.info) return false;
  own->info = at->second.info;
  return true;
}

void user_table::withdraw(source from, const user_key& key, time_point now) {
  const auto at = users_.find(key);
  const holder* const held = at == users_.end() ? nullptr : at->second.held_by(from);
  if (held != nullptr) release(at, *held, now);
}

void user_table::withdraw_all(source from, std::optional<std::uint32_t> round, time_point now) {
  for (auto at = users_.begin(); at != users_.end(); ++at) {
    const holder* const held = at->second.held_by(from);
    if (held != nullptr && held->round_or_sockets != round) release(at, *held, now);
  }
}

void user_table::adopt(const user_entry& lingering, time_point now) {
  const auto [at, is_new] = users_.try_emplace(lingering.key);
  if (!is_new) return;
  at->second.info = lingering.info;
  at->second.until = now + std::min<duration>(milliseconds(lingering.linger_ms), linger_);
  lingering_.insert(at);
  changed_.insert(at);
}

user_entry user_table::own_entry(const user_key& key, bool with_others, time_point now) const {
  const auto at = users_.find(key);
  if (at == users_.end()) return {key};
  const user& one = at->second;
  const auto own = std::ranges::find(one.holders, source::self, &holder::from);
  if (own != one.holders.end()) return {key, user_state::present, own->info};
  // A user that has just moved to another node still counts as lingering, because a new node may
  // have read that node's list before the move.
  if (one.until <= now && (one.holders.empty() || !with_others)) return {key};
  const auto left =
      std::chrono::ceil<milliseconds>(one.holders.empty() ? one.until - now : linger_);
  return {key, user_state::lingering, one.info, static_cast<std::uint32_t>(left.count())};
}

std::optional<user_key> user_table::after(const user_key& key) const {
  const auto at = users_.upper_bound(key);
  return at == users_.end() ? std::nullopt : std::optional(at->first);
}

// -- lists ----------------------------------------------------------------------------------------

time_point user_table::changes_at() const {
  if (!changed_.empty()) return time_point::min();
  return lingering_.empty() ? time_point::max() : (*lingering_.begin())->second.until;
}

std::vector<presence_change> user_table::publish(time_point now) {
  for (const place at : lingering_) {
    if (at->second.until > now) break;
    changed_.insert(at);
  }
  std::vector<presence_change> changes;
  for (const place at : std::exchange(changed_, {})) {
    if (changes.empty() || changes.back().room != at->first.room) {
      changes.emplace_back().room = at->first.room;
    }
    publish(at, now, changes.back());
  }
  std::erase_if(changes, [](const presence_change& one) {
    return one.joined.empty() && one.updated.empty() && one.left.empty();
  });
  for (auto& one : changes) {
    auto& count = counts_[one.room];
    GOSSAMER_CHECK(count >= one.left.size());
    one.count = count = count + one.joined.size() - one.left.size();
    if (one.count == 0) counts_.erase(one.room);
  }
  return changes;
}

void user_table::publish(place at, time_point now, presence_change& into) {
  user& one = at->second;
  if (one.holders.empty() && one.until <= now) {
    if (one.listed) into.left.push_back(at->first.user);
    lingering_.erase(at);
    users_.erase(at);
  } else if (one.listed != one.info.json) {
    auto& list = one.listed ? into.updated : into.joined;
    list.push_back({at->first.user, std::string(one.info.json.view())});
    one.listed = one.info.json;
  }
}

presence_list user_table::list(std::string_view room, std::size_t limit) const {
  presence_list made{std::string(room), 0, {}};
  const auto counted = counts_.find(room);
  if (counted == counts_.end()) return made;
  made.count = counted->second;
  const std::size_t wanted = std::min(limit, made.count);
  for (auto at = users_.lower_bound({made.room, ""}); made.users.size() < wanted; ++at) {
    GOSSAMER_CHECK(at != users_.end());
    const auto& listed = at->second.listed;
    if (listed) made.users.push_back({at->first.user, std::string(listed->view())});
  }
  return made;
}

void user_table::audit() const {
  decltype(counts_) listed;
  std::size_t lingering_count = 0;
  for (const auto& [key, one] : users_) {
    if (one.listed) ++listed[key.room];
    if (one.holders.empty()) ++lingering_count;
    for (const holder& each : one.holders) {
      GOSSAMER_CHECK(std::ranges::count(one.holders, each.from, &holder::from) == 1);
      GOSSAMER_CHECK(each.from != source::self || each.round_or_sockets != 0);
    }
  }
  GOSSAMER_CHECK(listed == counts_);
  GOSSAMER_CHECK(lingering_count == lingering_.size());
  for (const place at : lingering_) GOSSAMER_CHECK(at->second.holders.empty());
}

}  // namespace gossamer::room_presence
