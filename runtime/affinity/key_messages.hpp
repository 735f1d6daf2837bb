// What a key table (key_table.hpp) exchanges with its application and with the tables of other
// nodes, in the format of field_codec.hpp. A node speaks only of its own claims, keys and votes,
// and of orphans.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::affinity {

/// Describes one node's hold on a key. It stays with the key through restarts and handovers.
struct tenure {
  /// The time at which the claim began, or once it has won, the time of that, in microseconds since
  /// 1970. It is later than that of every claim which the node knew, even if its clock is behind.
  std::uint64_t since_us = 0;
  std::uint32_t generation = 0;  // Grows with each handover, and each restart of the node.
  std::uint64_t account = 0;     // The hash of the user or address that is charged for the key.
  bool is_used = false;          // True once the application may have state for the key.
  friend void fields(auto& io, tenure& self) {
    io(self.since_us, self.generation, self.account, self.is_used);
  }
};

/// Says what a lookup does if its key has no holder.
enum class lookup_mode : std::uint8_t {
  spread,  // Claims the key, or names a node that has taken fewer keys.
  claim,   // Claims the key, unless this node is stopping.
  make,    // Claims it as a used key, because the application has just made its state.
};

enum class lookup_result : std::uint8_t {
  held,         // The named node, which may be this node, holds the key.
  offered,      // The key is free, and the named node should claim it.
  over_limit,   // The account may have no further key.
  unavailable,  // There is no quorum, no node that stays, or no decision in time.
  outnumbered,  // This node reaches at most half of the voting hosts.
};

enum class change_kind : std::uint8_t {
  claim,      // The sender asks for votes.
  grant,      // The sender votes for the receiver's claim with this `since_us`.
  defer,      // The sender knows a rival of that claim, and votes when the rival has gone.
  hold,       // The sender holds the key.
  release,    // The sender neither claims nor holds the key.
  challenge,  // The sender will give its tenure up if the receiver still holds the key.
  confirm,    // Answers the challenge with this `since_us`: the sender still holds the key.
  orphan,     // An absent node has held or claimed the key, and may return with it.
};

struct key_change {
  change_kind kind{};
  std::string key{};
  tenure terms{};
  friend void fields(auto& io, key_change& self) { io(self.kind, self.key, self.terms); }
};

enum class node_phase : std::uint8_t {
  starting,  // The application may still name keys that it held before this node started.
  serving,
  stopping,  // The node takes no new keys.
};

struct key_update {
  node_phase phase{};
  bool is_snapshot = false;  // True if the sender has no claims and keys beyond these changes.
  bool wants_snapshot = false;
  std::vector<key_change> changes{};
  friend void fields(auto& io, key_update& self) {
    io(self.phase, self.is_snapshot, self.wants_snapshot, self.changes);
  }
};

}  // namespace gossamer::affinity
