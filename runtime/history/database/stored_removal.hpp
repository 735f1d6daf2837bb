// Decides when to delete which entries of room history from the database: those that are forgotten,
// or beyond their room's size or age. Reads already hide such entries before they are deleted.
//
// A node visits a room soon after it has written to it, and then when the room's oldest entry is
// due. A *pass* visits all rooms that have entries, and so finds those that no node has scheduled.
//
// Pure.
#pragma once

#include "runtime/history/database/stored_rules.hpp"
#include "runtime/store/log_rows.hpp"

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::room_history {

/// Every entry stays at least this long, because its key shows that a request is a repeat.
inline constexpr wall_time stored_time_min = 300 * wall_second;
/// A room that is written to, or that loses entries, is visited again after this time.
inline constexpr seconds visit_pause{10};

struct removal_plan {
  std::vector<storage::log_removal> removals;
  /// The rooms that have nothing to delete yet, each with the time until its oldest entry is due.
  std::vector<std::pair<std::string, duration>> later_rooms;
};

/// Returns one batch of deletions, in the order of the rooms.
[[nodiscard]] removal_plan plan_removals(std::span<const storage::room_summary> rooms,
                                         const stored_rules& rules);

/// Limits: the schedule has `bytes_max`. Beyond that it forgets the latest visits, and a pass
/// begins at the time of the first one.
class removal_schedule {
 public:
  /// A batch has at most this many scheduled rooms, and as many rooms of a pass.
  static constexpr std::size_t batch_size = 500;
  static constexpr std::size_t bytes_max = std::size_t{16} << 20U;

  /// Schedules a visit, unless the room has an earlier one.
  void add(const std::string& room, time_point due);
  /// Removes and returns one batch of the rooms that are due.
  [[nodiscard]] std::vector<std::string> take_due(time_point now);

  /// Only the first node of a cluster makes regular passes. Their pause grows with the rooms, so
  /// that they cost the same for any number of them. Each call asks such a node for a pass at once.
  void set_first_node(bool is_first_node);
  /// Returns the id after which the pass continues, or nothing if no pass is under way or due.
  [[nodiscard]] std::optional<std::uint64_t> pass_position(time_point now);
  /// Notes the `room_page::last_id` of a page of the pass.
  void advance_pass(std::uint64_t last_id, time_point now);

  /// Returns when the next batch is due.
  [[nodiscard]] time_point wake() const;

 private:
  void erase(std::map<std::string, time_point, std::less<>>::iterator visit);

  std::map<std::string, time_point, std::less<>> visits_;
  std::set<std::pair<time_point, std::string_view>> order_;  // The names are those of `visits_`.
  std::size_t size_bytes_ = 0;
  bool is_first_node_ = false;
  std::optional<std::uint64_t> position_;
  std::size_t page_count_ = 0;
  time_point pass_at_ = time_point::max();
  time_point rests_until_{};  // No pass begins before this time.
};

}  // namespace gossamer::room_history
