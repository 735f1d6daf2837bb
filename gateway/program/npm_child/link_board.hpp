// The *board*: a little memory that a Node application and its child share, so that each can tell
// the other something without a system call. gateway/npm_package/lib/child/board.cjs is the other
// side, and docs/internals/wire/node.md has the format.
//
// The application *posts* the beginning of its next part (link_codec.hpp) here, and later writes
// the whole part to the link. It posts only while all earlier parts are in the kernel.
//
// Runs on: the child's only lane, except where marked.
// Limits: the application must be fewer than 2^17 parts ahead, which the socket's buffer ensures.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <string>

namespace gossamer::npm_child {

struct link_board {
  static constexpr unsigned size_bits = 14;
  static constexpr std::uint32_t size_mask = (1U << size_bits) - 1;

  /// A copy of what the application has posted. It is empty if there is nothing.
  struct post {
    std::uint32_t label = 0;
    std::string messages{};
    /// Returns true if these messages begin the part that follows the first `part_count` parts.
    [[nodiscard]] bool follows(std::uint64_t part_count) const {
      return parts_ahead(label, part_count) == 0;
    }
  };

  /// Returns true from a post until `retire` has seen its part. Runs on: any thread.
  [[nodiscard]] bool has_post() const { return label != 0; }

  /// The copy is also empty if the application has begun another post meanwhile. The part of the
  /// earlier post is then in the kernel.
  [[nodiscard]] post read() {
    post copy{label};
    copy.messages.assign(messages.data(),
                         std::min<std::size_t>(copy.label & size_mask, messages.size()));
    const std::uint32_t later_label = label.fetch_add(0);  // A load could overtake the copy.
    return later_label != 0 && copy.follows(later_label >> size_bits) ? copy : post{};
  }

  /// Removes the post if it belongs to one of the first `part_count` parts.
  void retire(std::uint64_t part_count) {
    std::uint32_t old_label = label;
    if (old_label != 0 && parts_ahead(old_label, part_count) < 0)
      (void)label.compare_exchange_strong(old_label, 0);
  }

  /// The number of the posted part, and below it `size_bits` for the size of the post.
  std::atomic<std::uint32_t> label{0};
  /// True while there is no other node to ask. Only the service lane writes it.
  std::atomic<bool> is_alone{false};
  alignas(8) std::array<char, (1U << size_bits) - 8> messages{};

 private:
  [[nodiscard]] static std::int32_t parts_ahead(std::uint32_t label, std::uint64_t part_count) {
    return static_cast<std::int32_t>((label & ~size_mask) - (part_count << size_bits));
  }
};

static_assert(sizeof(link_board) == 1U << link_board::size_bits);

}  // namespace gossamer::npm_child
