// Decides when a starting node is linked to the whole cluster, so that it serves no client while
// its broadcasts would miss a member.
#include "runtime/node/join_rule.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

void join_rule::address_named(time_point now) {
  if (search_until_) search_until_ = std::min(*search_until_, now + search_time_);
}

void join_rule::hear(const node_id& sender, cluster::member_list list) {
  if (!has_joined()) lists_[sender] = std::move(list);
}

void join_rule::update(const membership::swim& members, const cluster::exchange& links,
                       const std::set<node_id>& refusing, time_point now) {
  const bool may_join = !members.blocker();
  if (may_join) {
    if (has_joined()) return;
    if (!search_until_) search_until_ = now + search_time_;
    if (!has_met_member_ && !members.live().empty()) {
      has_met_member_ = true;
      search_until_ = std::max(*search_until_, now + search_time_ / 2);
    }
    if (now < *search_until_ && !is_linked_to_all(members, links, refusing)) return;
  }
  joined_at_ = may_join ? now : time_point::max();
  search_until_.reset();
  has_met_member_ = false;
  lists_.clear();
}

bool join_rule::is_linked_to_all(const membership::swim& members, const cluster::exchange& links,
                                 const std::set<node_id>& refusing) const {
  const auto is_known = [&members](const node_id& id) {
    return id == members.self().id || members.find(id) != nullptr;
  };
  bool has_joined_member = false;
  for (const auto* peer : members.live()) {
    const node_id& id = peer->record.id;
    if (refusing.contains(id)) continue;
    if (id == members.twin() || links.state_of(id) != cluster::link_state::working) return false;
    const auto list = lists_.find(id);
    if (list == lists_.end()) return false;
    has_joined_member |= list->second.has_joined;
  }
  // This check is quadratic in the number of members, so it comes last.
  return has_joined_member && std::ranges::all_of(lists_, [&](const auto& entry) {
           return refusing.contains(entry.first) || !links.is_up(entry.first) ||
                  std::ranges::all_of(entry.second.members, is_known);
         });
}

// The list omits members that leave or are suspect, which may be gone before the receiver hears of
// them.
cluster::member_list join_rule::own_list(const membership::swim& members) const {
  cluster::member_list list{has_joined(), {}};
  if (!has_joined()) return list;
  for (const auto* peer : members.live()) {
    if (peer->state == membership::status::alive && !peer->record.leaving)
      list.members.push_back(peer->record.id);
  }
  return list;
}

}  // namespace gossamer::node
