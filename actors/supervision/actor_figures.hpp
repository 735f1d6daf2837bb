// What `gossamer actors` and the metrics show of one singleton, pool or entity type on one node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace gossamer::detail {

struct actor_figures {
  std::string kind;  // It is `singleton`, `pool` or `entity`.
  std::string name;
  std::size_t running = 0;
  /// The messages that wait in a supervisor's queue, or the calls that entities have not answered.
  std::size_t backlog = 0;
  std::uint64_t restarts = 0;
};

}  // namespace gossamer::detail
