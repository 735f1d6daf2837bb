// The one message of the votes, which is heartbeat, grant and acknowledgement at once.
// host_votes.hpp describes the protocol.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/quorum/host_list.hpp"

#include <cstdint>
#include <vector>

namespace gossamer::quorum {

/// What a node tells all peers alike. It does so at once when this changes.
struct vote_state {
  /// Stands for the sender, and for all nodes that it reaches or that hold a grant from it.
  std::uint64_t digest = 0;
  standing side = standing::searching;
  share presence = share::minority;  // The share of the voters that the sender reaches.
  ballot promise{};
  list_stamp stamp{};
  bool is_saved = false;     // The promise and the stamp would survive a restart, if anything does.
  bool is_trusted = false;   // The sender knows the list, and the grants of its host.
  bool is_seasoned = false;  // The sender has been a member long enough for its host to vote.
  bool is_leaving = false;
  bool may_found = false;        // The sender's seeds allow a new list.
  bool may_return = false;       // See `verdict`.
  std::vector<node_id> ended{};  // The absent nodes whose end is proven.
  bool operator==(const vote_state&) const = default;
};

struct vote_status {
  node_id sender;
  std::uint64_t serial = 0;
  std::uint64_t sent_at = 0;  // In nanoseconds of the sender's steady clock.
  /// The `serial` and `sent_at` of the receiver's latest status. The echo is the grant.
  std::uint64_t echo_serial = 0;
  std::uint64_t echo_sent_at = 0;
  /// Changes whenever the receiver has been missing from the sender's digest.
  std::uint64_t grant_number = 0;
  /// For how many milliseconds the sender relies on an echo of this status. 0 asks for no grant.
  std::uint32_t lease_ms = 0;
  bool wants_answer = false;
  vote_state state{};
  voter_list hosts{};  // Empty if the receiver is known to have the list.
};

template <class Io>
void fields(Io& io, ballot& value) {
  io(value.number, value.node);
}

template <class Io>
void fields(Io& io, vote_status& value) {
  auto& state = value.state;
  io(value.sender, value.serial, value.sent_at, value.echo_serial, value.echo_sent_at,
     value.grant_number, value.lease_ms, value.wants_answer, state.digest, state.side,
     state.presence, state.promise, state.stamp.founded, state.stamp.author, state.stamp.step,
     state.is_saved, state.is_trusted, state.is_seasoned, state.is_leaving, state.may_found,
     state.may_return, state.ended, value.hosts.voters, value.hosts.next);
}

}  // namespace gossamer::quorum
