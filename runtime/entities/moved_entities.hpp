// The entities in a `shard_part`, and their bytes. Pure.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/entities/entity_merge.hpp"
#include "runtime/entities/entity_timers.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::entities {

/// An entity between two nodes, and until its first call on the second one.
struct moved_entity {
  std::string key;
  entity_copy copy;
  std::string json;
  std::vector<bytes> attachments;
  entity_timers timers{};
  std::uint64_t stamp = 0;  // of its record in record_store.hpp; 0: it has none
};

[[nodiscard]] bytes write_entities(const std::vector<moved_entity>& entities);
/// Also reads the parts of release 0.3. Empty if the input is malformed.
[[nodiscard]] std::optional<std::vector<moved_entity>> read_entities(std::string_view part);

}  // namespace gossamer::entities
