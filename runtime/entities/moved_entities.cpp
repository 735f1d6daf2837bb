#include "runtime/entities/moved_entities.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::entities {

// Release 0.3 ignores what follows the list, so the newer fields come there.
bytes write_entities(const std::vector<moved_entity>& all) {
  wire::field_writer out;
  out(all.size());
  for (const auto& one : all)
    out(one.key, one.copy.fence, one.copy.unsaved_calls != 0, one.json, one.attachments);
  for (const auto& one : all) out(one.copy.created_in, one.copy.unsaved_calls);
  for (const auto& one : all) out(one.timers, one.stamp);
  return bytes(out.text);
}

std::optional<std::vector<moved_entity>> read_entities(std::string_view part) {
  wire::field_reader in(part);
  std::vector<moved_entity> all;
  std::size_t count = 0;
  for (in(count); all.size() < count && !in.failed();) {
    moved_entity& one = all.emplace_back();
    in(one.key, one.copy.fence, one.copy.unsaved_calls, one.json, one.attachments);
    one.copy.created_in = one.copy.fence;
  }
  if (!in.is_at_end()) {
    for (auto& one : all) in(one.copy.created_in, one.copy.unsaved_calls);
    for (auto& one : all) in(one.timers, one.stamp);
  }
  if (in.failed()) return std::nullopt;
  return all;
}

}  // namespace gossamer::entities
