// Encodes and decodes the messages between nodes.
//
// A batch is a version byte, its position in the link session, and records. A record is a type, a
// size and the message's fields. A hello is the only batch without a version, so that any two nodes
// can read it. The decoder skips and counts unknown types, and ignores bytes after the known
// fields. So later versions can add types, and fields at the end.
//
// Limits: bounds.hpp; every length and count is checked before anything is allocated for it.
// Errors: `errc::malformed`, `errc::too_large`, `errc::wrong_version`. Nothing throws.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/cluster/bounds.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

/// The versions that this build can use. Between two nodes it uses the newest that both know.
inline constexpr std::uint8_t version_min = 7;
inline constexpr std::uint8_t version_max = 7;

/// The versions that a node can read and write.
struct known_versions {
  std::uint8_t oldest = version_min;
  std::uint8_t newest = version_max;
  bool operator==(const known_versions&) const = default;
  [[nodiscard]] bool has(std::uint8_t version) const {
    return oldest <= version && version <= newest;
  }
};
/// Returns the newest version that both nodes know, or nothing if there is none.
[[nodiscard]] std::optional<std::uint8_t> common_version(const known_versions& a,
                                                         const known_versions& b);

/// What a node tells a peer when they meet: what it can read, and how much. Its format never
/// changes.
struct hello {
  known_versions versions;
  std::uint64_t window_bytes = 0;
  /// True if the sender lacks the receiver's hello. It sends nothing else until it has that hello.
  bool asks = false;
  /// True if the sender had been running for a while when it first learnt of the receiver.
  bool was_apart = false;
  bool operator==(const hello&) const = default;
};
[[nodiscard]] bytes encode_hello(const hello& greeting);
[[nodiscard]] bool is_hello(std::string_view bytes_of_a_batch);
[[nodiscard]] result<hello> decode_hello(std::string_view bytes_of_a_batch);

/// Messages with this type byte or a higher one belong to the link itself, and are not numbered.
inline constexpr std::uint8_t link_types_begin = 240;

/// Returns the type byte of a message; `docs/internals/wire/cluster.md` lists them.
[[nodiscard]] std::uint8_t type_of(const message& content);

/// Encodes a message as a record of that version. The same record can go into the batches of many
/// links.
[[nodiscard]] result<bytes> encode(const message& content, std::uint8_t version);

/// The position of a batch: the number of its first message in this link session, and the bytes of
/// all messages before it.
struct batch_head {
  std::uint8_t version = version_max;
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  std::uint64_t bytes_before = 0;
  bool operator==(const batch_head&) const = default;
};
inline constexpr std::size_t batch_head_bytes = 30;
/// The message numbers and byte counts of one link session stay below this limit.
inline constexpr std::uint64_t position_max = 1ULL << 62U;

/// Encodes the head of a batch with `count` records, which is at most batch_messages_max.
[[nodiscard]] bytes encode_head(const batch_head& head, std::size_t count);

struct numbered_message {
  std::uint64_t sequence = 0;
  std::size_t size_bytes = 0;
  message content;
  std::uint64_t head = 0;  // The `change` of the last `directory_head` before this message.
};

struct batch {
  batch_head head;
  /// How many numbers the messages of this batch use, including those of unknown types.
  std::uint64_t count = 0;
  /// The size of the numbered messages, including those of unknown types.
  std::uint64_t size_bytes = 0;
  std::vector<numbered_message> messages;
  /// The messages of the link itself: credit, heartbeat and directory_head.
  std::vector<message> of_the_link;
  std::size_t skipped_count = 0;  // The number of messages of unknown type.
};

[[nodiscard]] result<batch> decode(std::string_view bytes_of_a_batch);

}  // namespace gossamer::cluster
