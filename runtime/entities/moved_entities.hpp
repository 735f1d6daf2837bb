// Encodes entities for their move to another node, as the content of a `shard_part`. Pure.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/entities/entity_merge.hpp"
#include "runtime/entities/entity_timers.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::entities {

/// An entity with its state as JSON: during a move, and until its first call on the new node.
struct moved_entity {
  std::string key;
  entity_copy copy;
  std::string json;
  std::vector<bytes> attachments;
  entity_timers timers{};
  std::uint64_t stamp = 0;  // The stamp of the entity's record (record_store.hpp), or 0 for none.
};

[[nodiscard]] bytes write_entities(const std::vector<moved_entity>& entities);
/// Decodes entities. Returns nothing if the input is malformed.
[[nodiscard]] std::optional<std::vector<moved_entity>> read_entities(std::string_view part);

}  // namespace gossamer::entities
