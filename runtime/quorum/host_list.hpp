// The cluster's list of voters with its place in the order of all lists, and the text in which a
// host saves it. docs/internals/wire/votes.md describes that text.
//
// Pure.
#pragma once

#include "runtime/quorum/verdict.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::quorum {

/// A node's bid for the sole right to change the list, as in Paxos.
struct ballot {
  std::uint64_t number = 0;
  std::uint64_t node = 0;  // The lower half of the node's id.
  auto operator<=>(const ballot&) const = default;
};

/// Every node adopts the list with the highest stamp that it hears of.
struct list_stamp {
  std::uint64_t founded = 0;  // The wall time of the founding in microseconds, or 0 without a list.
  ballot author{};
  std::uint64_t step = 0;
  auto operator<=>(const list_stamp&) const = default;
};

struct host_list {
  ballot promise{};  // The highest ballot that this node has heard of.
  list_stamp stamp{};
  voter_list hosts{};
  [[nodiscard]] bool exists() const { return stamp.founded != 0; }
  bool operator==(const host_list&) const = default;
};

/// What a host keeps on disk.
struct saved_votes {
  std::string host;
  host_list list{};
  bool operator==(const saved_votes&) const = default;

  [[nodiscard]] std::string text() const;
  /// Reads the result of `text()`. Returns nothing if the text is damaged or incomplete.
  [[nodiscard]] static std::optional<saved_votes> parse(std::string_view text);
};

/// Makes a host's name from any text: one word of at most 64 visible ASCII characters.
[[nodiscard]] std::string host_name(std::string_view text);

}  // namespace gossamer::quorum
