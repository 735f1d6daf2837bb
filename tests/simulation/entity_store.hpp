// The database of a run's entities. Every node reaches it, also in a partition.
#pragma once

#include "gossamer/ids.hpp"
#include "tests/simulation/entity_ledger.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace gossamer::simulation {

struct entity_store {
  struct row {
    entity_ledger::state calls;
    std::uint64_t fence = 0;
    node_id fenced_by;
  };

  [[nodiscard]] entity_ledger::state load(const std::string& key, std::uint64_t fence,
                                          const node_id& by) {
    row& one = rows[key];
    if (fence > one.fence) {
      one.fence = fence;
      one.fenced_by = by;
    }
    return one.calls;
  }

  /// False if a load has had a higher fence.
  [[nodiscard]] bool save(const std::string& key, const entity_ledger::state& calls,
                          std::uint64_t fence) {
    row& one = rows.at(key);
    if (fence < one.fence) return false;
    one.calls = calls;
    return true;
  }

  bool saves_before_answer = true;
  std::map<std::string, row> rows{};
};

}  // namespace gossamer::simulation
