// The messages between the replicas of a list, and its file. docs/internals/wire/revocations.md has
// their bytes.
//
// Pure.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/revocation/entry_table.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::revocation {

/// The sender's own calls, up to the one with this number. With 0, entries that it has extended.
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
/// Tells a node that leaves that the sender has pulled all its buckets since.
struct pull_done {};
using message = std::variant<push, push_ack, pull, pull_answer, pull_done>;

[[nodiscard]] bytes encode(const message& outgoing);
/// Empty if the input is malformed, or of an unknown kind.
[[nodiscard]] std::optional<message> decode(std::string_view input);

[[nodiscard]] std::string encode_file(const std::vector<entry>& entries);
/// Empty if the file is cut off, or of another format.
[[nodiscard]] std::optional<std::vector<entry>> decode_file(std::string_view content);

}  // namespace gossamer::revocation
