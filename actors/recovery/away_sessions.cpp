#include "actors/recovery/away_sessions.hpp"

#include <utility>

namespace gossamer::detail {

template <class Change>
void away_sessions::change_account(account_id account, Change change) {
  account_sessions& own = by_account_[account];
  const auto rank = [&] {
    return account_rank(-static_cast<std::ptrdiff_t>(own.weight), own.by_age.begin()->first,
                        account);
  };
  if (!own.by_age.empty()) ranks_.erase(rank());
  total_weight_ -= own.weight;
  change(own);
  total_weight_ += own.weight;
  own.by_age.empty() ? (void)by_account_.erase(account) : (void)ranks_.insert(rank());
}

void away_sessions::put(session_ptr session, const void* nsp, std::span<const void* const> rooms,
                        std::size_t weight) {
  recovery_session& added = *session;
  const auto at = by_age_.emplace(added.until, entry{std::move(session), {}, weight});
  auto& groups = at->second.groups;
  groups.reserve(rooms.size() + 1);
  groups.push_back({nsp});
  for (const void* room : rooms) groups.push_back({room});
  for (membership& one : groups) {
    auto& members = by_group_[one.group];
    one.place = members.size();
    members.push_back({&added, &one});
  }
  change_account(added.tail.account, [&](account_sessions& own) {
    at->second.in_account = own.by_age.emplace(added.until, &added);
    own.weight += weight;
  });
  by_pid_[added.pid] = at;
  by_id_[added.id] = &at->second;
}

recovery_session* away_sessions::find(const session_id& pid) const {
  const auto found = by_pid_.find(pid);
  return found == by_pid_.end() ? nullptr : found->second->second.session.get();
}

session_ptr away_sessions::take(const session_id& pid) {
  const auto found = by_pid_.find(pid);
  if (found == by_pid_.end()) return nullptr;
  const auto gone = by_age_.extract(found->second);
  by_pid_.erase(found);
  for (const membership& one : gone.mapped().groups) {
    auto& members = by_group_.at(one.group);
    members[one.place] = members.back();
    members.back().of->place = one.place;
    members.pop_back();
    if (members.empty()) by_group_.erase(one.group);
  }
  change_account(gone.mapped().session->tail.account, [&](account_sessions& own) {
    own.by_age.erase(gone.mapped().in_account);
    own.weight -= gone.mapped().weight;
  });
  by_id_.erase(gone.mapped().session->id);
  return std::move(gone.mapped().session);
}

recovery_session* away_sessions::oldest() const {
  return by_age_.empty() ? nullptr : by_age_.begin()->second.session.get();
}

recovery_session* away_sessions::next_to_evict(
    const std::function<bool(const recovery_session&)>& may_go) const {
  for (const account_rank& rank : ranks_) {
    for (const auto& [until, session] : by_account_.at(std::get<account_id>(rank)).by_age) {
      if (may_go(*session)) return session;
    }
  }
  return nullptr;
}

void away_sessions::each(const std::function<bool(recovery_session&)>& visit) const {
  for (const auto& [until, one] : by_age_) {
    if (!visit(*one.session)) return;
  }
}

}  // namespace gossamer::detail
