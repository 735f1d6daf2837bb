// cereal archives over a span of bytes: little-endian integers, and a length before each text and
// list. Unlike cereal's own archives they need no stream and never throw.
//
// Only codec.cpp includes this.
// Limits: a reader checks each length and count against its limit and against the remaining bytes
// before it allocates anything. Both archives stop at the first field that exceeds its limit.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/bounds.hpp"

#include <algorithm>
#include <bit>
#include <cereal/cereal.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

static_assert(std::endian::native == std::endian::little);

/// What both archives know: whether a field was invalid.
class archive_state {
 public:
  [[nodiscard]] bool failed() const { return has_failed_; }
  /// Makes the archive fail unless the condition holds. Returns false once any check has failed.
  bool check(bool holds) {
    has_failed_ = has_failed_ || !holds;
    return !has_failed_;
  }

 private:
  bool has_failed_ = false;
};

/// A writer that only counts bytes until `write_to` is called. So a first pass finds the size of a
/// record, and a second pass writes it into memory of that size.
class span_writer : public cereal::OutputArchive<span_writer, cereal::AllowEmptyClassElision>,
                    public archive_state {
 public:
  span_writer() : OutputArchive(this) {}

  /// Starts again at `output`, which must have space for all that follows.
  void write_to(char* output) {
    output_ = output;
    size_ = 0;
  }
  void put(const void* data, std::size_t size) {
    if (output_ != nullptr && size != 0) std::memcpy(output_ + size_, data, size);
    size_ += size;
  }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  char* output_ = nullptr;
  std::size_t size_ = 0;
};

class span_reader : public cereal::InputArchive<span_reader, cereal::AllowEmptyClassElision>,
                    public archive_state {
 public:
  explicit span_reader(std::string_view input) : InputArchive(this), rest_(input) {}

  /// Continues with other bytes.
  void read_from(std::string_view input) { rest_ = input; }
  /// Takes the next `size` bytes. If fewer are left, the reader fails and the result is empty.
  std::string_view take(std::size_t size) {
    if (!check(size <= rest_.size())) return {};
    const std::string_view front = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return front;
  }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }

 private:
  std::string_view rest_;
};

}  // namespace gossamer::cluster

CEREAL_SETUP_ARCHIVE_TRAITS(gossamer::cluster::span_reader, gossamer::cluster::span_writer);

namespace gossamer::cluster {

// -- integers, flags, timeouts and ids ------------------------------------------------------------

template <std::integral T>
void save(span_writer& writer, const T& value) {
  writer.put(&value, sizeof value);
}

template <std::integral T>
void load(span_reader& reader, T& value) {
  const std::string_view input = reader.take(sizeof value);
  if (input.empty()) return;
  if (reader.check(!std::same_as<T, bool> || static_cast<std::uint8_t>(input[0]) <= 1)) {
    std::memcpy(&value, input.data(), sizeof value);
  }
}

/// Milliseconds in four bytes. A writer cuts them at `bounds::timeout_max`.
struct timeout_field {
  milliseconds& value;
};

inline void save(span_writer& writer, const timeout_field& field) {
  const auto timeout = std::clamp(field.value, milliseconds(0), bounds::timeout_max);
  writer(static_cast<std::uint32_t>(timeout.count()));
}

inline void load(span_reader& reader, timeout_field& field) {
  std::uint32_t count = 0;
  reader(count);
  if (reader.check(count <= bounds::timeout_max.count())) field.value = milliseconds(count);
}

/// Microseconds of a steady clock in eight bytes.
struct time_field {
  time_point& value;
};

inline void save(span_writer& writer, const time_field& field) {
  using std::chrono::microseconds;
  writer(std::int64_t{std::chrono::floor<microseconds>(field.value.time_since_epoch()).count()});
}

inline void load(span_reader& reader, time_field& field) {
  std::int64_t count = 0;
  reader(count);
  const std::chrono::microseconds time(count);
  if (reader.check(-bounds::time_max <= time && time <= bounds::time_max))
    field.value = time_point(time);
}

template <std::derived_from<short_id> Id>
void save(span_writer& writer, const Id& id) {
  if (writer.check(short_id::looks_like(id.text()))) writer.put(id.text().data(), short_id::length);
}

template <std::derived_from<short_id> Id>
void load(span_reader& reader, Id& id) {
  const auto parsed = Id::parse(reader.take(short_id::length));
  if (reader.check(parsed.has_value())) id = *parsed;
}

// -- texts and lists ------------------------------------------------------------------------------

/// A `std::string` or `bytes` of at most `size_max` bytes, written after its length.
template <class Text>
struct text_field {
  Text& value;
  std::size_t size_max;
};

template <class Text>
void save(span_writer& writer, const text_field<Text>& field) {
  if (!writer.check(field.value.size() <= field.size_max)) return;
  writer(static_cast<std::uint32_t>(field.value.size()));
  writer.put(field.value.data(), field.value.size());
}

template <class Text>
void load(span_reader& reader, text_field<Text>& field) {
  std::uint32_t size = 0;
  reader(size);
  if (reader.check(size <= field.size_max)) field.value = Text(reader.take(size));
}

/// A list, written after its count. `field_of(item)` is what the archive gets for an item.
/// `item_bytes_min` is the smallest size of an item, so that a forged count cannot cause a large
/// allocation.
template <class Item, class FieldOf>
struct list_field {
  std::vector<Item>& items;
  std::size_t count_max;
  std::size_t item_bytes_min;
  FieldOf field_of;
};

template <class Item, class FieldOf>
void save(span_writer& writer, const list_field<Item, FieldOf>& field) {
  if (!writer.check(field.items.size() <= field.count_max)) return;
  writer(static_cast<std::uint32_t>(field.items.size()));
  for (Item& item : field.items) writer(field.field_of(item));
}

template <class Item, class FieldOf>
void load(span_reader& reader, list_field<Item, FieldOf>& field) {
  std::uint32_t count = 0;
  reader(count);
  if (!reader.check(count <= field.count_max && count <= reader.left() / field.item_bytes_min))
    return;
  field.items.reserve(count);
  while (count-- != 0 && !reader.failed()) reader(field.field_of(field.items.emplace_back()));
}

}  // namespace gossamer::cluster
