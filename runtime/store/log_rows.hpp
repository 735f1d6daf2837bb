// What room history asks of a store, and what it gets.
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
  std::uint64_t number = 0;   // for the application
  std::uint64_t ordinal = 0;  // It counts the entries up to this one that replace none.
  entry_id replaces{};
  bytes content{};  // an encoded `room_history::stored_event`
  /// If the replaced entry has itself replaced one, this is the first of that chain.
  entry_id original{};
  bool is_deletion = false;  // Only a read sets it.

  [[nodiscard]] entry_id previous() const { return {previous_time, id.offset - 1}; }
};

struct log_write {
  std::string room;
  std::uint64_t key = 0;  // A room has at most one entry with it.
  std::uint64_t digest = 0;
  std::uint64_t call = 0;
  std::uint64_t number_min = 0;
  entry_id replaces{};
  bytes content{};  // Without it, the write forgets all earlier entries.
  /// If this is false and the key exists, the whole commit fails.
  bool may_repeat = false;
  bool only_finds = false;
  bool is_deletion = false;  // It marks a replacement that first pages leave out.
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
  /// The anchor is the entry at this offset, or the first one from this time on. It may be erased.
  std::uint64_t anchor_offset = 0;
  std::uint64_t anchor_time = 0;
  /// The rows are the first `count` from this offset on that are within `size` and `age`,
  std::uint64_t from_offset = 0;
  /// or the last `count` before this offset. Erased and forgotten entries are never among them.
  std::uint64_t before_offset = 0;
  std::uint64_t count = 0;
  std::uint64_t bytes_max = 0;  // The rows that follow so much content come without theirs.
  std::uint64_t size = 0;
  std::uint64_t age = 0;
  bool skips_deletions = false;  // It applies only together with `before`.
  auto operator<=>(const log_range&) const = default;
};

struct room_head {
  entry_id newest{};
  std::uint64_t ordinal = 0;
  std::uint64_t forgotten = 0;  // the offset of the latest `forget`
  std::uint64_t now = 0;
};

struct log_part {
  room_head head{};
  /// With `before`: the first offset that is not deleted.
  std::uint64_t oldest = 0;
  std::optional<log_row> anchor{};  // without its content
  std::vector<log_row> rows{};      // oldest first
  std::uint64_t anchor_time = 0;    // as the store has been asked
};

struct room_summary {
  std::string room;
  room_head head{};
  log_row oldest{};  // Its offset is 0 if all entries are deleted.
};

/// Deletes the entries before `end` that are forgotten, or at most at `ordinal` or `time`.
struct log_removal {
  std::string room;
  std::uint64_t end = 0;
  std::uint64_t ordinal = 0;
  std::uint64_t time = 0;
  std::uint64_t spared_after = 0;  // Entries after this time stay in any case.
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
