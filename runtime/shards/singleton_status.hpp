// The one message of singleton_election.hpp, which explains its terms. The order of the fields is
// the wire format.
//
// Pure.
#pragma once

#include "runtime/base/field_codec.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::shards {

enum class node_stage : std::uint8_t {
  serving,
  leaving,  // The node closes its clients. Its actors get messages only if no other node has one.
  closing,  // The node's actors must get no further message.
};
enum class singleton_phase : std::uint8_t { idle, claiming, running, stopping };

/// What one node knows and does about one singleton.
struct singleton_state {
  std::string name;
  bool is_offered = false;
  singleton_phase phase = singleton_phase::idle;
  std::uint64_t fence = 0;          // The fence of the node's latest instance.
  std::uint64_t highest_fence = 0;  // The highest fence of any node's instance.
  std::uint32_t failure_count = 0;  // How often the node's supervisor has given up.
  bool operator==(const singleton_state&) const = default;
};

struct singleton_status {
  std::uint64_t number = 0;        // It grows with each change that needs an answer.
  std::uint64_t heard_number = 0;  // The number of the receiver's latest status.
  std::uint64_t digest = 0;        // A hash of the members that the sender knows.
  std::uint64_t clock = 0;         // Later fences must be higher than this number.
  bool wants_answer = false;
  node_stage stage = node_stage::serving;
  bool may_run = false;  // True if the sender has joined, and reaches its minimum of members.
  bool is_calling = false;
  std::vector<singleton_state> singletons{};  // They are sorted by name.
  /// The names whose supervisors on the sender have no running actor.
  std::vector<std::string> vacant_names{};
  bool operator==(const singleton_status&) const = default;
};

template <class Io>
void fields(Io& io, singleton_state& state) {
  io(state.name, state.is_offered, state.phase, state.fence, state.highest_fence,
     state.failure_count);
}

template <class Io>
void fields(Io& io, singleton_status& status) {
  io(status.number, status.heard_number, status.digest, status.clock, status.wants_answer,
     status.stage, status.may_run, status.is_calling, status.singletons, status.vacant_names);
}

}  // namespace gossamer::shards
