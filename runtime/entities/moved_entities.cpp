#include "runtime/entities/moved_entities.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::entities {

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
    bool is_unsaved = false;  // The number of unsaved calls follows the list.
    reader(entity.key, entity.copy.fence, is_unsaved, entity.json, entity.attachments);
  }
  for (auto& entity : entities) reader(entity.copy.created_in, entity.copy.unsaved_calls);
  for (auto& entity : entities) reader(entity.timers, entity.stamp);
  if (reader.failed()) return std::nullopt;
  return entities;
}

}  // namespace gossamer::entities
