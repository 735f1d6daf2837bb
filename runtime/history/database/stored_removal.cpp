// Finds the entries of room history that are due for deletion, and keeps the times at which the
// other rooms need a visit.
#include "runtime/history/database/stored_removal.hpp"

#include <algorithm>

namespace gossamer::room_history {
namespace {

constexpr std::size_t removal_entries_max = 2000;
constexpr std::size_t visit_cost_bytes = 144;

}  // namespace

removal_plan plan_removals(std::span<const storage::room_summary> rooms,
                           const stored_rules& rules) {
  removal_plan plan;
  for (const auto& [room, head, oldest] : rooms) {
    const retention limits = rules.kept_in(room);
    const std::uint64_t hidden_ordinal = head.ordinal - std::min(head.ordinal, limits.size);
    const bool is_hidden = oldest.id.offset <= head.forgotten || oldest.ordinal <= hidden_ordinal;
    const wall_time due = oldest.id.time + std::max(is_hidden ? 0 : limits.age, stored_time_min);
    if (due <= head.now) {
      plan.removals.push_back({room, oldest.id.offset, hidden_ordinal,
                               head.now - std::min(head.now, limits.age),
                               head.now - stored_time_min, oldest.id.offset});
    } else if (due < unlimited) {
      plan.later_rooms.emplace_back(room, bounded_microseconds(due - head.now));
    }
  }
  for (auto& removal : plan.removals) removal.end += removal_entries_max / plan.removals.size();
  return plan;
}

void removal_schedule::add(const std::string& room, time_point due) {
  if (const auto known = visits_.find(room); known != visits_.end()) {
    if (known->second <= due) return;
    erase(known);
  }
  order_.emplace(due, visits_.emplace(room, due).first->first);
  size_bytes_ += visit_cost_bytes + room.size();
  while (size_bytes_ > bytes_max) {
    pass_at_ = std::min(pass_at_, order_.rbegin()->first);
    erase(visits_.find(order_.rbegin()->second));
  }
}

void removal_schedule::erase(std::map<std::string, time_point, std::less<>>::iterator visit) {
  size_bytes_ -= visit_cost_bytes + visit->first.size();
  order_.erase({visit->second, visit->first});
  visits_.erase(visit);
}

std::vector<std::string> removal_schedule::take_due(time_point now) {
  std::vector<std::string> rooms;
  while (rooms.size() < batch_size && !order_.empty() && order_.begin()->first <= now)
    erase(visits_.find(rooms.emplace_back(order_.begin()->second)));
  return rooms;
}

void removal_schedule::set_first_node(bool is_first_node) {
  is_first_node_ = is_first_node;
  if (is_first_node) pass_at_ = {};
}

std::optional<std::uint64_t> removal_schedule::pass_position(time_point now) {
  if (!position_ && now >= std::max(pass_at_, rests_until_)) {
    position_ = 0;
    page_count_ = 0;
    pass_at_ = time_point::max();
  }
  return position_;
}

void removal_schedule::advance_pass(std::uint64_t last_id, time_point now) {
  position_ = last_id;
  ++page_count_;
  if (last_id != 0) return;
  position_.reset();
  rests_until_ = now + visit_pause;
  if (is_first_node_)
    pass_at_ = std::min(pass_at_, now + visit_pause * static_cast<std::int64_t>(page_count_));
}

time_point removal_schedule::wake() const {
  if (position_) return {};
  return std::min(std::max(pass_at_, rests_until_),
                  order_.empty() ? time_point::max() : order_.begin()->first);
}

}  // namespace gossamer::room_history
