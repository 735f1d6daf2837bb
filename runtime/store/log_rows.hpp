// The requests and results with which room history uses a database. An *erased* entry has lost its
// content, but keeps its row. A *forget* is an entry that hides all earlier entries of its room.
//
// The entries of a room have the offsets 1, 2, ..., and times that grow strictly. A restored backup
// gives an offset out again, but with a later time, so the two together identify an entry.
//
// Pure. Times are microseconds since 1970 by the database's clock.
#pragma once

#include "gossamer/bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::storage {

/// The bound of a room's name and an entity's key, which must fit into an index.
inline constexpr std::size_t name_bytes_max = 1024;

/// Both numbers are 0 before a room's first entry.
struct entry_id {
  std::uint64_t time = 0;
  std::uint64_t offset = 0;
  auto operator<=>(const entry_id&) const = default;
};

struct log_row {
  entry_id id{};
  std::uint64_t previous_time = 0;
  std::uint64_t number = 0;   // The sequence number that the application sees.
  std::uint64_t ordinal = 0;  // The count of the entries up to here, without replacements.
  entry_id replaces{};
  bytes content{};  // An encoded `room_history::stored_event`.
  /// If the replaced entry was itself a replacement, the first entry of that chain.
  entry_id original{};
  bool is_deletion = false;  // The entry deletes the one that it replaces. Only reads set this.

  [[nodiscard]] entry_id previous() const { return {previous_time, id.offset - 1}; }
};

struct log_write {
  std::string room;
  std::uint64_t key = 0;  // A room has at most one entry with this key.
  std::uint64_t digest = 0;
  std::uint64_t call = 0;
  std::uint64_t number_min = 0;
  entry_id replaces{};
  bytes content{};  // A write without content forgets all earlier entries.
  /// If this is false and the key exists, the whole commit fails.
  bool may_repeat = false;
  bool only_finds = false;
  bool is_deletion = false;  // Marks a replacement that pages of the latest entries leave out.
  bool was_locked = false;   // The room's last write has had the status `locked`.
};

/// After `locked`, the room's later writes in the same commit have that status too.
enum class write_status : std::uint8_t { added, found, not_found, already_replaced, locked };

/// The entry that was added or found, without its content.
struct log_receipt {
  write_status status = write_status::not_found;
  log_row row{};
  std::uint64_t digest = 0;
  std::uint64_t call = 0;
};

/// A part of one room. With the defaults it asks only for the head.
struct log_range {
  std::string room;
  /// The *anchor* is one further entry to look up: the entry at `anchor_offset`, or the first entry
  /// from `anchor_time` on. The anchor may be erased.
  std::uint64_t anchor_offset = 0;
  std::uint64_t anchor_time = 0;
  /// If not 0, asks for the first `count` rows from this offset on that are within `size` and
  /// `age`.
  std::uint64_t from_offset = 0;
  /// If not 0, asks for the last `count` rows before this offset. Neither direction returns erased
  /// or forgotten entries.
  std::uint64_t before_offset = 0;
  std::uint64_t count = 0;
  std::uint64_t bytes_max = 0;  // After this much content, further rows come without their content.
  std::uint64_t size = 0;
  std::uint64_t age = 0;
  bool skips_deletions = false;  // Applies only together with `before_offset`.
  auto operator<=>(const log_range&) const = default;
};

struct room_head {
  entry_id newest{};
  std::uint64_t ordinal = 0;
  std::uint64_t forgotten = 0;  // The offset of the latest `forget`.
  std::uint64_t now = 0;
};

struct log_part {
  room_head head{};
  /// The room's first offset that is not deleted. It is set only for a range with both
  /// `anchor_offset` and `before_offset`.
  std::uint64_t oldest = 0;
  std::optional<log_row> anchor{};  // The range's anchor, without its content.
  std::vector<log_row> rows{};      // The entries, oldest first.
  std::uint64_t anchor_time = 0;    // The range's `anchor_time`, as the store has got it.
};

struct room_summary {
  std::string room;
  room_head head{};
  log_row oldest{};  // The room's oldest entry.
};

struct room_page {
  std::vector<std::string> names;  // The visited rooms of the namespace.
  std::uint64_t last_id = 0;  // The next page begins after this id. It is 0 after the last room.
};

/// Deletes the entries before the offset `end` that are forgotten, or whose ordinal or time does
/// not exceed the value given here.
struct log_removal {
  std::string room;
  std::uint64_t end = 0;
  std::uint64_t ordinal = 0;
  std::uint64_t time = 0;
  std::uint64_t spared_after = 0;  // Entries after this time stay in any case.
  std::uint64_t begin = 0;         // The room has no entry before this offset.
};

/// A size and an age that a node was explicitly given for a pattern of rooms. 0 means no limit.
struct rule_row {
  std::string pattern;
  bool is_rule = false;  // False if the limits are the general options of the history.
  std::uint64_t size = 0;
  std::uint64_t age = 0;
  bool operator==(const rule_row&) const = default;
};

}  // namespace gossamer::storage
