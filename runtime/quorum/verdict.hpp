// What the votes of hosts allow a node to do with things that have one owner, such as entities.
//
// A *voter* is a host on the cluster's list. Keeping something needs half of the voters, and taking
// it over needs more than half.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::quorum {

enum class share : std::uint8_t { minority, half, majority };

/// The names of the voters, sorted. While the list changes, it has the next voters too, and the
/// smaller of the two shares counts.
struct voter_list {
  std::vector<std::string> voters{};
  std::vector<std::string> next{};

  /// Returns the share of the voters for whose name `counts` is true.
  template <class Counts>
  [[nodiscard]] share share_of(const Counts& counts) const {
    const auto share_in = [&counts](const std::vector<std::string>& hosts) {
      const auto doubled = 2 * static_cast<std::size_t>(std::ranges::count_if(hosts, counts));
      if (doubled > hosts.size()) return share::majority;
      return doubled == hosts.size() && doubled != 0 ? share::half : share::minority;
    };
    return next.empty() ? share_in(voters) : std::min(share_in(voters), share_in(next));
  }
  bool operator==(const voter_list&) const = default;
};

/// From `keeping` on, a node has held its lease without a break.
enum class standing : std::uint8_t {
  searching,    // The node has no lease, but may get one soon. Calls wait.
  outnumbered,  // The node has no lease, and does not expect one. Calls are refused.
  keeping,      // The nodes of this side do not yet agree on who belongs to it.
  tied,         // They agree, but the absent nodes may have leases too.
  majority,     // They agree, and no absent node has a lease.
};

/// The default allows everything, as for a node without a cluster.
struct verdict {
  /// False while all sides serve, because a member does not vote.
  bool has_votes = false;
  standing side = standing::majority;
  /// True while an absent node may still return with state of which no other node has a copy.
  bool may_return = false;
  voter_list list{};

  /// True if this node may serve what it owns. Once this has been false, another node may have
  /// taken over, so the node must claim everything anew.
  [[nodiscard]] bool may_keep() const { return side >= standing::keeping; }
  /// True if half of the voters have answered since the last node went absent.
  [[nodiscard]] bool is_agreed() const { return side >= standing::tied; }
  /// True if this node may take over from the nodes that are not in its roster.
  [[nodiscard]] bool may_take() const { return side == standing::majority; }
  bool operator==(const verdict&) const = default;
};

}  // namespace gossamer::quorum
