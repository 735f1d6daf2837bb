// The messages of the directory, as values. `docs/internals/wire/directory.md` describes their
// bytes.
//
// Each node is the only *writer* of a *stream*: the numbered changes of its rooms and counts. Its
// peers are the *readers*. A reader that cannot catch up by changes gets a *sync*, a copy of the
// buckets that differ. `update`, `part` and `digest` go from the writer to a reader, and
// `change_request` and `ack` go back. `epoch` is always the boot epoch of the writer, and `round`
// numbers a reader's requests.
#pragma once

#include "runtime/directory/digest.hpp"
#include "runtime/directory/op.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

namespace gossamer::directory {

/// The changes `first`, `first + 1`, ... of the stream.
struct update {
  std::uint64_t epoch = 0;
  /// The round of the `change_request` that this answers, or 0.
  std::uint32_t round = 0;
  std::uint64_t first = 1;
  /// More changes follow, in the next update or after further acks. Until then the writer counts as
  /// interested in everything.
  bool more = false;
  /// The reader must acknowledge at once.
  bool ask = false;
  std::vector<op> ops;
  /// The writer understands `change_request::is_unfiltered`.
  bool can_defer = false;
  bool operator==(const update&) const = default;
};

/// All or some of the entries of a bucket.
struct section {
  std::uint32_t bucket = 0;
  /// True if this replaces the bucket, false if it continues the previous section.
  bool fresh = true;
  std::vector<op> ops;  // All entries are `room_on`, or `count` in the extras bucket.
  bool operator==(const section&) const = default;
};

/// A piece of a sync: the state of some buckets after the change `seq`.
struct part {
  std::uint64_t epoch = 0;
  std::uint32_t round = 0;
  std::uint32_t index = 0;
  std::uint64_t seq = 0;
  bool last = false;
  std::vector<section> sections;
  bool operator==(const part&) const = default;
};

/// The digest of the writer's state after the change `seq`.
struct digest {
  std::uint64_t epoch = 0;
  std::uint64_t seq = 0;
  std::uint64_t root = 0;
  bool operator==(const digest&) const = default;
};

/// A reader asks for the changes after `seq`. If the writer no longer has them, or if the reader's
/// table is `damaged`, it gets all buckets whose digest differs from the given one.
/// The wire format calls this `want`.
struct change_request {
  std::uint64_t epoch = 0;
  std::uint32_t round = 0;
  std::uint64_t seq = 0;
  bool damaged = false;
  /// The digests of the reader's table, or nothing if the table is empty.
  std::optional<bucket_digests::numbers> digests;
  /// The reader sends the writer all broadcasts, until a later request without this flag is
  /// answered. So the writer may *defer* its joins: they wait for another write, and nobody waits
  /// for them.
  bool is_unfiltered = false;
  /// The writer's counts of namespaces may wait for another write.
  bool counts_may_wait = false;
  bool operator==(const change_request&) const = default;
};

/// Confirms that the reader has applied all changes up to `seq`, and the first `parts` parts of the
/// sync that answers `round`.
struct ack {
  std::uint64_t epoch = 0;
  std::uint64_t seq = 0;
  std::uint32_t round = 0;
  std::uint32_t parts = 0;
  bool operator==(const ack&) const = default;
};

using message = std::variant<update, part, digest, change_request, ack>;

}  // namespace gossamer::directory
