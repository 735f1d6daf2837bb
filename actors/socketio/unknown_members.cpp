// Walks the text that was read, the *source*, beside the new text, and copies the unknown members
// from one to the other. It enters only those values of the source that hold unknown members.
#include "gossamer/unknown_members.hpp"

#include "gossamer/json_string.hpp"
#include "gossamer/placeholders.hpp"

#include <boost/container_hash/hash.hpp>

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

namespace gossamer::socketio {
namespace {

/// A member of an object, or an item of an array, whose name is empty.
struct json_part {
  std::string name;
  std::string_view value;
};

std::vector<json_part> parts_of(std::string_view container) {
  std::vector<json_part> parts;
  json_reader reader(container);
  const auto add = [&](std::string_view name) {
    parts.push_back({std::string(name), reader.take()});
    return true;
  };
  if (container.starts_with('{')) reader.each_member(add);
  if (container.starts_with('[')) reader.each_item([&](std::size_t) { return add({}); });
  return parts;
}

}  // namespace

struct unknown_members::source {
  std::string json;
  std::vector<bytes> attachments;
  std::vector<json_reader::mark> unknown;  // Where the unknown values begin in `json`, in order.
  /// The attachments of the unknown values under their old numbers, with empty ones between them.
  std::vector<bytes> kept_attachments;
};

class unknown_members::merger {
 public:
  merger(const source& kept, std::span<const bytes> attachments, std::string_view json)
      : source_(kept), attachments_(attachments), rest_(json) {}

  [[nodiscard]] std::string run() && {
    merge(json_reader(source_.json).take(), rest_);
    return std::move(output_ += rest_);
  }

 private:
  /// Takes a value of the source, and the value of the new text that has its place.
  void merge(std::string_view before, std::string_view after) {
    const auto first = std::ranges::upper_bound(source_.unknown, before.data());
    if (first == source_.unknown.end() || *first >= before.data() + before.size() ||
        !after.starts_with(before.front()))
      return;
    if (before.starts_with('{')) return merge_object(before, after);
    merge_list(parts_of(before), parts_of(after));
  }

  void merge_object(std::string_view before, std::string_view after) {
    std::map<std::string, std::string_view> absent;
    for (json_part& member : parts_of(before)) absent[std::move(member.name)] = member.value;
    for (const json_part& member : parts_of(after)) {
      if (const auto earlier = absent.extract(member.name)) merge(earlier.mapped(), member.value);
    }
    const auto up_to_brace = static_cast<std::size_t>(&after.back() - rest_.data());
    output_ += rest_.substr(0, up_to_brace);
    rest_.remove_prefix(up_to_brace);
    for (const auto& [name, value] : absent) {
      if (!is_unknown(value)) continue;
      if (output_.back() != '{') output_ += ',';
      append_json_string(output_, name);
      output_ += ':';
      // A text without attachments has not marked what only looks like a placeholder.
      if (source_.attachments.empty()) {
        append_without_placeholders(output_, value);
      } else {
        output_ += value;
      }
    }
  }

  void merge_list(const std::vector<json_part>& before, const std::vector<json_part>& after) {
    std::vector<std::size_t> hashes;
    hashes.reserve(after.size());
    for (const json_part& item : after) hashes.push_back(hash_of(item.value, attachments_));
    std::vector<std::string_view> origins(after.size());
    std::multimap<std::size_t, std::size_t> displaced;  // Indexes in `before`, by their hashes.
    for (std::size_t i = 0; i < before.size(); ++i) {
      const std::size_t hash = hash_of(before[i].value, source_.attachments);
      if (i < after.size() && hashes[i] == hash) {
        origins[i] = before[i].value;
      } else {
        displaced.emplace(hash, i);
      }
    }
    for (std::size_t i = 0; i < after.size(); ++i) {
      const auto moved = displaced.lower_bound(hashes[i]);
      if (origins[i].empty() && moved != displaced.end() && moved->first == hashes[i])
        origins[i] = before[displaced.extract(moved).mapped()].value;
    }
    for (const std::size_t i : displaced | std::views::values) {
      if (i < after.size() && origins[i].empty() && begins_alike(before[i].value, after[i].value))
        origins[i] = before[i].value;
    }
    for (std::size_t i = 0; i < after.size(); ++i) {
      if (!origins[i].empty()) merge(origins[i], after[i].value);
    }
  }

  [[nodiscard]] bool begins_alike(std::string_view before, std::string_view after) const {
    const auto earlier = parts_of(before);
    const auto later = parts_of(after);
    if (later.empty()) return false;
    const auto first = std::ranges::find(earlier, later.front().name, &json_part::name);
    return first != earlier.end() &&
           hash_of(first->value, source_.attachments) == hash_of(later.front().value, attachments_);
  }

  /// Hashes the known parts of a value. The order of members does not count, because the other
  /// program or a database may have another one.
  [[nodiscard]] std::size_t hash_of(std::string_view value,
                                    std::span<const bytes> attachments) const {
    constexpr std::hash<std::string_view> hash_text;
    if (bytes content;
        value.starts_with(R"({"_placeholder":)") && json_reader(value, attachments).binary(content))
      return hash_text(content.view());
    const bool is_object = value.starts_with('{');
    if (!is_object && !value.starts_with('[')) return hash_text(value);
    std::size_t sum = 0;
    for (const json_part& part : parts_of(value)) {
      if (is_unknown(part.value)) continue;
      std::size_t hash = is_object ? hash_text(part.name) : sum;
      boost::hash_combine(hash, hash_of(part.value, attachments));
      sum += hash;
    }
    return sum;
  }

  [[nodiscard]] bool is_unknown(std::string_view value) const {
    return std::ranges::binary_search(source_.unknown, value.data());
  }

  const source& source_;
  const std::span<const bytes> attachments_;
  std::string_view rest_;  // The end of the new text, which is not in `output_` yet.
  std::string output_;
};

converted<void> unknown_members::read(std::string_view json, std::span<const bytes> attachments,
                                      void* output, const value_reader& type) {
  if (!is_json(json)) return conversion_error({}, "expected JSON, got something else");
  std::vector<std::string_view> skipped;
  json_reader reader(json, attachments);
  reader.note_unknown_in(skipped);
  if (!type.read(reader, output)) return reader.take_error();
  if (skipped.empty()) return {};
  const auto kept = std::make_shared<source>();
  kept->json = json;
  kept->attachments.assign_range(attachments);
  for (const std::string_view value : skipped) {
    kept->unknown.push_back(kept->json.data() + (value.data() - json.data()));
    for (const placeholder& reference : find_placeholders(value)) {
      if (!reference.num || *reference.num >= attachments.size()) continue;
      kept->kept_attachments.resize(std::max(kept->kept_attachments.size(), *reference.num + 1));
      kept->kept_attachments[*reference.num] = attachments[*reference.num];
    }
  }
  source_ = kept;
  return {};
}

std::string unknown_members::write(const void* input, const value_writer& type,
                                   std::vector<bytes>& attachments) const {
  if (source_ != nullptr) attachments = source_->kept_attachments;
  std::string json;
  json_writer writer(json, attachments);
  type.write(writer, input);
  if (source_ == nullptr) return json;
  return merger(*source_, attachments, json).run();
}

}  // namespace gossamer::socketio
