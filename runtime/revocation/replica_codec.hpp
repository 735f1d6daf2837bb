// The messages between the replicas of a list. docs/internals/wire/revocations.md has their bytes.
//
// Pure.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/revocation/entry_table.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::revocation {

/// The sender's own calls, up to the one with this number.
struct push {
  std::uint64_t number = 0;
  std::vector<entry> entries{};
};
struct push_ack {
  std::uint64_t number = 0;
};
/// Asks for the buckets that differ. The digests are those from `first_bucket` on, which wrap
/// around.
struct pull {
  std::uint64_t number = 0;
  std::uint8_t first_bucket = 0;
  std::vector<std::uint64_t> digests{};
};
struct pull_answer {
  std::uint64_t number = 0;
  std::uint16_t bucket_count = 0;  // The answer covers so many of the digests.
  bool has_list = false;           // The sender has been current before.
  std::vector<entry> entries{};
};
using message = std::variant<push, push_ack, pull, pull_answer>;

[[nodiscard]] bytes encode(const message& what);
/// Empty if the input is malformed, or of an unknown kind.
[[nodiscard]] std::optional<message> decode(std::string_view input);

}  // namespace gossamer::revocation
