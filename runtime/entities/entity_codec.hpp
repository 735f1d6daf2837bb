// The messages with which nodes call entities and move them. shard_ownership.hpp and
// entity_calls.hpp describe the protocols.
//
// `sharding::driver` is the calling code, which does the I/O.
//
// Pure.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/shards/shard.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::entities {

using shards::shard_count;
using shards::shard_index;
using shards::shard_of;

/// The sender wants to serve these shards. `digest` stands for the nodes that it knows.
struct shard_claim {
  std::uint64_t round = 0;
  std::uint64_t digest = 0;
  std::vector<shard_index> shards;
  bool operator==(const shard_claim&) const = default;
};
/// The answer to a claim. The sender holds the shards in `held`, and the claim must wait for those
/// in `busy`.
struct claim_answer {
  std::uint64_t round = 0;
  std::uint64_t clock = 0;  // A number above all terms that the sender has heard of.
  std::vector<shard_index> held{};
  std::vector<shard_index> busy{};
  bool operator==(const claim_answer&) const = default;
};
/// Asks a node to stop a shard that it has, and to send its entities.
struct shard_pull {
  shard_index shard = 0;
  bool operator==(const shard_pull&) const = default;
};
/// Some entities of a shard, as `sharding::driver` has encoded them.
struct shard_part {
  shard_index shard = 0;
  bytes entities;
  bool operator==(const shard_part&) const = default;
};
/// Ends the answer to a pull. Without `is_given` the sender may still hold the shard.
struct pull_end {
  shard_index shard = 0;
  bool is_given = false;
  bool operator==(const pull_end&) const = default;
};
/// The sender accepts calls for these shards, if the calls name the shard's term.
struct shards_served {
  struct entry {
    shard_index shard = 0;
    std::uint64_t term = 0;
    bool operator==(const entry&) const = default;
  };
  std::vector<entry> shards;
  bool operator==(const shards_served&) const = default;
};
/// A leaving node sends this to each peer. The peer's answer follows the last call that the peer
/// sends to that node. The wire format calls this `farewell`.
struct leave_notice {
  bool is_answer = false;
  bool operator==(const leave_notice&) const = default;
};

struct entity_call {
  std::uint64_t number = 0;
  std::uint64_t term = 0;
  std::string key;
  bytes request;
  /// A *nested* call names the entity whose handler awaits it. A *probe* for a cycle has no
  /// request, and names the entities that wait for each other, in that order.
  std::vector<std::string> callers{};
  bool operator==(const entity_call&) const = default;
};

enum class call_status : std::uint8_t {
  done,
  wrong_term,     // The call was not applied, and the caller sends it again.
  unavailable,    // The call was not applied.
  overloaded,     // The call was not applied.
  no_handler,     // The call was not applied.
  bad_arguments,  // The call was not applied.
  failed,         // The handler threw.
  unknown,        // The call may have been applied. Any unknown value means the same.
  cycle,          // A nested call was not applied, and the answer lists the cycle.
  no_majority,    // The call was not applied, because too few hosts are reached.
  owner_absent,   // The call was not applied, because only absent nodes may have the state.
};
struct entity_reply {
  std::uint64_t number = 0;
  call_status status = call_status::done;
  bytes answer{};
  bool operator==(const entity_reply&) const = default;
};

using entity_message = std::variant<shard_claim, claim_answer, shard_pull, shard_part, pull_end,
                                    shards_served, leave_notice, entity_call, entity_reply>;

[[nodiscard]] bytes encode(const entity_message& message);
/// Returns nothing if the message is malformed or of an unknown kind.
[[nodiscard]] std::optional<entity_message> decode_entity_message(std::string_view input);

}  // namespace gossamer::entities
