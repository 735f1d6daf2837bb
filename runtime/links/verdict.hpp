// The last message of a handshake: whether the acceptor wants the link.
//
// Errors: `errc::malformed`.
#pragma once

#include "runtime/links/errc.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::links {

/// Why a node does not want a link. The numbers are those on the wire.
enum class link_refusal : std::uint8_t {
  other = 1,      // also a reason that this version does not know
  same_node = 2,  // the node has dialled itself
  clock = 3,      // the clocks of the two nodes differ too much
  versions = 4,   // there is no version of the messages that both know
  duplicate = 5,  // the two nodes have another link
  replaced = 6,   // a later boot has taken the dialler's place
};
[[nodiscard]] std::string_view text_of(link_refusal reason);

/// The acceptor's decision.
struct verdict {
  static constexpr std::size_t text_bytes_max = 200;

  std::optional<link_refusal> refusal;
  std::string text;  // details for the log
};
/// Cuts the text at its limit.
[[nodiscard]] std::string encode(const verdict& decision);
[[nodiscard]] result<verdict> decode_verdict(std::string_view body);

/// Text of a peer for a log line: control characters become `?`.
[[nodiscard]] std::string printable(std::string_view text);

}  // namespace gossamer::links
