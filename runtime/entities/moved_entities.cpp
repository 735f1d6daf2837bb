#include "runtime/entities/moved_entities.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::entities {

// Release 0.3 ignores what follows the list, so the newer fields come there.
bytes write_entities(const std::vector<moved_entity>& entities) {
  wire::field_writer writer;
  writer(entities.size());
  for (const auto& entity : entities)
    writer(entity.key, entity.copy.fence, entity.copy.unsaved_calls != 0, entity.json,
           entity.attachments);
  for (const auto& entity : entities) writer(entity.copy.created_in, entity.copy.unsaved_calls);
  for (const auto& entity : entities) writer(entity.timers, entity.stamp);
  return bytes(writer.text);
}

std::optional<std::vector<moved_entity>> read_entities(std::string_view part) {
  wire::field_reader reader(part);
  std::vector<moved_entity> entities;
  std::size_t count = 0;
  for (reader(count); entities.size() < count && !reader.failed();) {
    moved_entity& entity = entities.emplace_back();
    reader(entity.key, entity.copy.fence, entity.copy.unsaved_calls, entity.json,
           entity.attachments);
    entity.copy.created_in = entity.copy.fence;
  }
  if (!reader.is_at_end()) {
    for (auto& entity : entities) reader(entity.copy.created_in, entity.copy.unsaved_calls);
    for (auto& entity : entities) reader(entity.timers, entity.stamp);
  }
  if (reader.failed()) return std::nullopt;
  return entities;
}

}  // namespace gossamer::entities
