// The requests and replies of room history, and the messages between nodes that keep a history in
// memory. docs/internals/wire/history.md describes the messages.
//
// Pure. Errors: a decoder's result is empty for malformed input, and for an inconsistent slice.
#pragma once

#include "runtime/history/log_head.hpp"
#include "runtime/shards/messages.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::room_history {

using shards::shard_count;
using shards::shard_index;

enum class operation : std::uint8_t {
  append,  // Adds an entry. An entry without content is a `forget` of all earlier entries.
  find,    // Only looks for the entry with the id of `new_entry`.
  read_last,
  read_since,
  read_before,
  fetch,  // Reads for a lane's readers. The lane then gets the room's new entries as pushes.
  // Only a history in a store has the remaining operations, so no node sends them.
  read_at,
  resume,    // Fetches for readers that have had the entries up to `read_position`.
  catch_up,  // Like `resume`, but without delay: the readers have just had or missed an entry.
};

/// True if the request is queued with the writes of its room, and gets a receipt as its reply.
[[nodiscard]] constexpr bool is_write(operation op) {
  switch (op) {
    case operation::append:
    case operation::find: return true;
    case operation::read_last:
    case operation::read_since:
    case operation::read_before:
    case operation::fetch:
    case operation::read_at:
    case operation::resume:
    case operation::catch_up: return false;
  }
  return false;
}

/// True if the request fetches for readers that already have a cursor in the room.
[[nodiscard]] constexpr bool continues_readers(operation op) {
  switch (op) {
    case operation::resume:
    case operation::catch_up: return true;
    case operation::append:
    case operation::find:
    case operation::read_last:
    case operation::read_since:
    case operation::read_before:
    case operation::fetch:
    case operation::read_at: return false;
  }
  return false;
}

struct request {
  static constexpr std::uint64_t none = ~std::uint64_t{0};

  operation op = operation::append;
  std::string room{};
  entry new_entry{};
  // A fetch gets the entries after `read_position`, the last `count` entries, and the entries since
  // `from_time`. With a store, a fetch uses only one of the three fields.
  position read_position{};
  std::uint64_t count = 0;
  wall_time from_time = 0;
  wall_time asked_at = 0;  // The time of the fetch, by the same clock as `from_time`.
  std::uint8_t lane = 0;
  // `call_router` sets the next four fields.
  std::uint64_t number = 0;
  std::uint64_t term = 0;
  std::uint64_t repeated_after = 0;  // Microseconds since the call, or 0 in the first attempt.
  /// The time of the call, in microseconds of the caller's steady clock.
  std::uint64_t began = 0;
  // The caller sets the last two fields, and only for a store. They are never sent to a node.
  position replaces{};       // The entry that an append replaces. The offset 0 means none.
  bool is_deletion = false;  // The replacement deletes that entry.
};

enum class reply_status : std::uint8_t {
  ok,
  repeated,
  key_reused,
  not_found,
  entries_removed,
  unknown_position,
  provisional,  // The shard began empty, and nodes that may have its rooms may return.
  overloaded,
  unavailable,
  outcome_unknown,
  already_replaced,
};

/// True if the reply to a write names its entry, which was either added now or found.
[[nodiscard]] constexpr bool has_receipt(reply_status status) {
  switch (status) {
    case reply_status::ok:
    case reply_status::repeated: return true;
    case reply_status::key_reused:
    case reply_status::not_found:
    case reply_status::entries_removed:
    case reply_status::unknown_position:
    case reply_status::provisional:
    case reply_status::overloaded:
    case reply_status::unavailable:
    case reply_status::outcome_unknown:
    case reply_status::already_replaced: return false;
  }
  return false;
}

/// True if the call was not served, so that the reply to a fetch says nothing about its room.
[[nodiscard]] constexpr bool is_unserved(reply_status status) {
  switch (status) {
    case reply_status::overloaded:
    case reply_status::unavailable:
    case reply_status::outcome_unknown:
    case reply_status::already_replaced: return true;
    case reply_status::ok:
    case reply_status::repeated:
    case reply_status::key_reused:
    case reply_status::not_found:
    case reply_status::entries_removed:
    case reply_status::unknown_position:
    case reply_status::provisional: return false;
  }
  return true;  // A later release has sent a status that this release does not know.
}

struct stored_page;

struct reply {
  reply_status status = reply_status::ok;
  log_slice slice{};
  std::uint64_t last = 0;  // The offset of the last entry in `slice`.
  wall_time lag = 0;       // How far at least the owner's clock is behind the request's `asked_at`.
  std::uint64_t number = 0;
  shard_index shard = 0;
  // With a store, a reply stays in its node, and has the next two fields in place of `slice`.
  std::shared_ptr<const stored_page> page{};
  const char* cause = nullptr;  // A constant text that says why the call has failed, or null.
};

/// Takes the reply to a request. It must not call back into the object that has taken the request.
using reply_handler = std::function<void(reply)>;

/// The newest entry of a room, for the lanes that watch it.
struct push {
  std::string room;
  std::uint64_t term = 0;
  std::uint64_t lanes = 0;  // One bit for each lane that watches the room.
  log_slice slice;
  [[nodiscard]] std::size_t cost_bytes() const;
};

struct unwatch {
  std::string room;
  std::uint8_t lane = 0;
};

/// Confirms that the sender has taken this many further bytes of pushes.
struct push_credit {
  std::uint64_t size_bytes = 0;
};

/// Tells a slow node that the sender has left pushes out, so that its lanes must fetch again.
struct pushes_skipped {};

/// The receiver has got the pushes of all entries of the shard up to this time.
struct shard_progress {
  shard_index shard = 0;
  std::uint64_t term = 0;
  wall_time time = 0;
};
struct progress {
  std::vector<shard_progress> shards;
};

/// The members of `log_limits` that should be equal on all nodes.
struct shared_limits {
  std::uint64_t size = 0;
  wall_time age = 0;
  std::uint64_t bytes_max = 0;
  std::uint64_t copies = 0;
  std::uint64_t rules = 0;  // The result of `log_limits::digest_of_rules`.
  bool operator==(const shared_limits&) const = default;
};

using message = shards::messages_with<request, reply, push, unwatch, push_credit, pushes_skipped,
                                      progress, shared_limits>;

[[nodiscard]] bytes encode(const message& outgoing);
[[nodiscard]] std::optional<message> decode(std::string_view input);

/// The times that tell, for a room without a log in the shard, whether it may have had entries.
struct shard_times {
  wall_time origin = 0;   // When the shard began, or 0 until this copy is complete.
  wall_time evicted = 0;  // Logs that ended by this time are gone.
  wall_time newest = 0;
  time_point began_at = no_time;  // The steady time of `origin`, or of the loss.
  bool is_lost = false;           // The shard began empty because its copies were lost.
};

struct named_slice {
  std::string room;
  log_slice log;
};

/// The data that one copy of a shard sends to another: a page of whole logs, or one write.
struct shard_data {
  shard_times times;
  bool has_whole_logs = false;
  std::vector<named_slice> rooms{};
};

/// The clocks of a node that receives `shard_data`.
struct local_clocks {
  time_point now{};
  wall_time wall = 0;
  /// Converts a time of the sender, as `service_channel::to_local` does. The function may be empty.
  std::function<time_point(time_point)> to_local{};
};

[[nodiscard]] bytes encode(const shard_data& data, time_point now = {});
/// Decodes the data, and converts its ages to times of this node's steady clock.
[[nodiscard]] std::optional<shard_data> decode_shard_data(std::string_view input,
                                                          const local_clocks& clocks = {});

/// The content of an entry.
struct stored_event {
  bytes json;  // An array of the event's name and arguments.
  std::vector<bytes> attachments;
  std::string except;  // The id of a socket that does not get the event.
};

[[nodiscard]] bytes encode(const stored_event& event);
[[nodiscard]] std::optional<stored_event> decode_event(std::string_view input);

}  // namespace gossamer::room_history
