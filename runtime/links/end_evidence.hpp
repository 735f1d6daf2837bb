// Decides whether a dial shows that a member's process has ended, although its address still takes
// connections. That holds in two cases:
//
// - Another node, or a later boot, answers at the address.
// - The connection is *dropped*: closed without a byte, as a proxy does when the machine behind it
//   refuses. A proxy also drops connections for a silent node, after a timeout or a failed health
//   check. So a drop counts only if the member's last link was closed before it had fallen silent.
//
// Like a refusal, this is only evidence: a member that still answers probes has not ended.
//
// Pure.
// Limits: remembers the last `boots_max` boots whose link has closed. A drop says nothing about
// the others.
#pragma once

#include "runtime/links/peer_info.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>

namespace gossamer::links {

class end_evidence {
 public:
  static constexpr std::size_t boots_max = 16384;

  /// Call it for each new link.
  void met(const peer_info& peer) { std::erase(closed_promptly_, peer.id); }
  /// Call it for each link that closes without having timed out.
  void closed_promptly(const node_id& id) {
    if (closed_promptly_.size() == boots_max) closed_promptly_.pop_front();
    closed_promptly_.push_back(id);
  }

  [[nodiscard]] bool follows_from_drop(const membership::member_record& member) const {
    return std::ranges::contains(closed_promptly_, member.id);
  }

  /// `peer` has answered a dial to the address of `member`.
  [[nodiscard]] static bool follows_from_answer(const membership::member_record& member,
                                                const peer_info& peer) {
    return peer.id != member.id && (peer.endpoint != member.endpoint || peer.epoch > member.epoch);
  }

 private:
  std::deque<node_id> closed_promptly_;
};

}  // namespace gossamer::links
