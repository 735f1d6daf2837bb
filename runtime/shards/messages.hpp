// The messages with which nodes keep copies of shards, with their fields for
// runtime/base/field_codec.hpp. shard_replication.hpp describes the protocol.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/shards/shard.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::shards {

/// Copies of the same term differ only in the number of writes that they have. A term is random,
/// and 0 stands for no copy.
struct copy_version {
  std::uint64_t term = 0;
  std::uint64_t writes = 0;
  bool operator==(const copy_version&) const = default;
};

/// With a quorum, terms are even, and their upper half counts the takeovers that had the quorum.
[[nodiscard]] constexpr std::uint64_t generation_of(std::uint64_t term) {
  return term % 2 == 0 ? term >> 32U : 0;
}
/// True if a copy with this term shows that the shard's earlier content has survived. False for no
/// copy, for a copy whose first transfer has not ended, and for a copy that a node has begun alone.
[[nodiscard]] constexpr bool is_whole(std::uint64_t term) {
  return term % 2 == 1 || generation_of(term) != 0;
}

struct shard_version {
  shard_index shard = 0;
  copy_version version;
};

enum class survey_cause : std::uint8_t {
  repeat,
  change,  // The sender's roster has changed, so its earlier reports are void.
  loss,    // Like `change`, and messages between the two nodes may be lost.
};

/// Asks for the versions of the receiver's copies of the shards that the sender owns.
struct survey {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
  survey_cause cause = survey_cause::repeat;
};

struct report {
  std::uint64_t number = 0;
  std::vector<shard_version> copies{};
  bool has_joined = false;
  /// The shards that the sender knows were served, but of which it has no whole copy, or a
  /// doubted one.
  std::vector<shard_index> served_before{};
};

/// A part of a shard. `next` is the cursor of the next part, and empty in the last part.
struct shard_page {
  bytes data{};
  std::string next{};
};

// In the next four messages, `term` is the term in which the owner serves, or wants to serve.
struct pull {
  shard_index shard = 0;
  std::uint64_t term = 0;
  copy_version version;
  std::string cursor;
};

struct pulled {
  shard_index shard = 0;
  std::uint64_t term = 0;
  shard_page page;
};

/// Changes a copy that has the version `from`. Without a term in `to`, it removes the copy.
struct update {
  shard_index shard = 0;
  std::uint64_t term = 0;
  copy_version from;
  copy_version to;
  bytes data;
};

/// The version of a copy after an update. A version with the term 0 refuses the update or pull.
struct confirmation {
  shard_index shard = 0;
  std::uint64_t term = 0;
  copy_version version;
};

/// Names shards that the sender serves.
struct announcement {
  std::vector<shard_version> shards;
};

/// All messages of a service: those of replication, and then the service's `Own` messages.
template <class... Own>
using messages_with =
    std::variant<survey, report, pull, pulled, update, confirmation, announcement, Own...>;
using message = messages_with<>;

template <class Io>
void fields(Io& io, copy_version& value) {
  io(value.term, value.writes);
}

template <class Io>
void fields(Io& io, shard_version& value) {
  io(value.shard, value.version);
}

template <class Io>
void fields(Io& io, survey& value) {
  io(value.number, value.digest, value.cause);
}

template <class Io>
void fields(Io& io, report& value) {
  io(value.number, value.copies, value.has_joined, value.served_before);
}

template <class Io>
void fields(Io& io, pull& value) {
  io(value.shard, value.term, value.version, value.cursor);
}

template <class Io>
void fields(Io& io, pulled& value) {
  io(value.shard, value.term, value.page.data, value.page.next);
}

template <class Io>
void fields(Io& io, update& value) {
  io(value.shard, value.term, value.from, value.to, value.data);
}

template <class Io>
void fields(Io& io, confirmation& value) {
  io(value.shard, value.term, value.version);
}

template <class Io>
void fields(Io& io, announcement& value) {
  io(value.shards);
}

}  // namespace gossamer::shards
