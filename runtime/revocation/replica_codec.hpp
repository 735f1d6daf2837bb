// The messages with which nodes exchange a list of revocations, and the list's file. replica.hpp
// describes the protocol, and docs/internals/wire/revocations.md the bytes.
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

/// The sender's own revocations, up to the call with this number. With the number 0, the entries
/// are revocations that the sender has extended to a later token.
struct push {
  std::uint64_t number = 0;
  std::vector<entry> entries{};
};
struct push_ack {
  std::uint64_t number = 0;
};
/// Asks for the buckets of the list whose digests differ. The digests begin at `first_bucket`, and
/// wrap around after the last bucket.
struct pull {
  std::uint64_t number = 0;
  std::uint8_t first_bucket = 0;
  std::vector<std::uint64_t> digests{};
};
struct pull_answer {
  std::uint64_t number = 0;
  std::uint16_t bucket_count = 0;  // How many of the pull's digests the answer covers.
  bool has_list = false;           // The sender has had the cluster's whole list at some time.
  std::vector<entry> entries{};
};
/// Tells a leaving node that the sender has pulled all buckets since that node began to leave.
struct pull_done {};
using message = std::variant<push, push_ack, pull, pull_answer, pull_done>;

[[nodiscard]] bytes encode(const message& outgoing);
/// Returns nothing if the input is malformed, or of an unknown kind.
[[nodiscard]] std::optional<message> decode(std::string_view input);

[[nodiscard]] std::string encode_file(const std::vector<entry>& entries);
/// Returns nothing if the file is cut off, or of another format.
[[nodiscard]] std::optional<std::vector<entry>> decode_file(std::string_view content);

}  // namespace gossamer::revocation
