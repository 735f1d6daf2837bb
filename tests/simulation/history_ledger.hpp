// What the publishers and readers of room history have seen, and the checks of it.
//
// In each run: a position has one entry and one predecessor. A reader gets the successor of its
// position or a reset, and no entry twice. No log has an entry twice. `history_promises` has the
// checks that depend on the run.
#pragma once

#include "runtime/history/memory/reader_table.hpp"
#include "tests/simulation/world.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

struct history_promises {
  room_history::log_limits limits;
  /// A room has one branch with all answered entries. No call fails, and each reset has a cause.
  bool is_lossless = false;
  /// No process ends, so no answered entry is lost, and each `forget` holds.
  bool keeps_processes = false;
  /// A reader without a start gets all that is published after its join.
  bool has_true_clocks = false;
  bool trims = false;   // Rooms reach their size.
  bool evicts = false;  // Nodes reach their bound of bytes, or entries their age.
};

struct history_reader : room_history::reader_table::reader {
  std::size_t number = 0;
  std::string room;
  std::optional<std::size_t> machine;
  std::size_t lane = 0;
  time_point returns_at;
  time_point slow_until;
  /// What its client knows.
  struct progress {
    time_point joined_at{};
    std::optional<std::uint64_t> last{};  // until that replay has ended
    std::optional<room_history::position> at{};
    std::set<std::uint64_t> ids{};  // since its last reset
    std::optional<time_point> live_since{};
  } got;
};

class history_ledger {
 public:
  using position = room_history::position;
  struct write {
    std::string room;
    bool is_keyed = false;
    bool forgets = false;
    std::optional<std::size_t> side{};  // from a single partition on
    time_point called_at{};
    std::optional<time_point> answered_at{};
    std::optional<position> at{};
    room_history::wall_time born = 0;  // of the log that has answered it
    std::uint64_t first_offset = 0;    // in that log
  };

  history_ledger(world& w, const history_promises& promised,
                 std::function<void(const std::string&)> on_wrong)
      : wrong(std::move(on_wrong)), world_(w), promised_(promised) {}

  const std::function<void(const std::string&)> wrong;
  // Between these times, each side of a single partition has served all shards.
  time_point apart_at;
  time_point healed_at;
  [[nodiscard]] const history_promises& promised() const { return promised_; }
  [[nodiscard]] std::size_t delivered_count() const { return delivered_count_; }

  /// Returns the id for its entry, whose content must begin with that number.
  [[nodiscard]] std::uint64_t called(write what);
  void answered(std::uint64_t id, const room_history::reply& answer);
  /// An owner has sent these entries, of which the last has this offset.
  void saw(const std::string& room, const room_history::log_slice& what, std::uint64_t last);

  void delivered(history_reader& who, const room_history::reader_table::cached_entry& what);
  void reset(history_reader& who, room_history::reply_status why);
  void settled(history_reader& who, room_history::reply_status how);

  // At the end, with all that is left of the room.
  /// Returns the number of answered publishes that only a merge can have removed.
  [[nodiscard]] std::size_t check_log(const std::string& room, const room_history::log_slice& log);
  void check_branches(const std::string& room, const room_history::log_slice& log,
                      time_point split_at);
  void check_end(const history_reader& who, const room_history::log_head& head);

 private:
  using wall_time = room_history::wall_time;
  struct known_entry {
    std::uint64_t id = 0;
    wall_time time = 0;
    position before;
  };
  struct room_record {
    std::map<std::pair<std::uint64_t, std::uint64_t>, known_entry> entries;  // by offset and epoch
    std::map<wall_time, position> by_time;
    std::vector<std::uint64_t> ids;
    /// Readers have passed from the first time up to the second without an entry.
    std::set<std::pair<wall_time, wall_time>> skipped;
    /// Of the readers that got a reset, one had been live since this time.
    time_point reset_live_since = time_point::max();
    std::uint64_t end = 0;
    std::uint64_t base = 0;
  };

  [[nodiscard]] const known_entry* find(const std::string& room, const position& at);
  [[nodiscard]] bool may_repeat(std::uint64_t id) const;
  [[nodiscard]] bool may_be_forgotten(const write& what);
  void continue_from(history_reader& who, const position& from);
  void check_single_branch(const std::string& room, const room_history::log_slice& log);
  void wrong_for(const history_reader& who, const std::string& what) const;

  world& world_;
  const history_promises promised_;
  std::map<std::uint64_t, write> writes_;
  std::map<std::string, room_record> rooms_;
  std::size_t delivered_count_ = 0;
};

}  // namespace gossamer::simulation
