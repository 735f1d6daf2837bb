// A hash table in 256 buckets, for millions of small values under 64-bit hashes.
//
//     hash:  [ bucket, 8 bits ][ ... ][ place in the bucket, 32 bits ]
//
// Each bucket is a separate open-addressed array that grows by a third when it is four fifths full.
// So a bucket that has grown is at least 59 % full, growing moves one 256th of the table, and the
// entries of one digest bucket (digest.hpp) are together.
//
// Limits: key 0 is not allowed; 2^32 entries in a bucket.
#pragma once

#include "runtime/base/check.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace gossamer::directory {

inline constexpr std::size_t bucket_count = 256;

[[nodiscard]] inline std::size_t bucket_of(std::uint64_t key) {
  return static_cast<std::size_t>(key >> 56U);
}

template <class Value>
class bucket_table {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t size(std::size_t bucket) const { return buckets_[bucket].size; }

  /// Returns the value for `key`, or null. The pointer is valid until the next insert or erase.
  [[nodiscard]] Value* find(std::uint64_t key) {
    return const_cast<Value*>(std::as_const(*this).find(key));
  }
  [[nodiscard]] const Value* find(std::uint64_t key) const {
    const bucket& table = buckets_[bucket_of(key)];
    if (table.size == 0) return nullptr;
    for (std::uint32_t i = table.home(key);; i = table.after(i)) {
      if (table.entries[i].key == key) return &table.entries[i].value;
      if (table.entries[i].key == 0) return nullptr;
    }
  }

  /// The value for `key`, which is created if there is none.
  Value& insert(std::uint64_t key) {
    GOSSAMER_CHECK(key != 0);
    if (Value* existing = find(key)) return *existing;
    bucket& table = buckets_[bucket_of(key)];
    if (5ULL * (table.size + 1) > 4ULL * table.capacity)
      resize(table, table.capacity + table.capacity * 7 / 20 + 4);
    ++size_;
    return table.place(key).value;
  }

  void erase(std::uint64_t key) {
    bucket& table = buckets_[bucket_of(key)];
    if (table.size == 0) return;
    std::uint32_t i = table.home(key);
    for (; table.entries[i].key != key; i = table.after(i)) {
      if (table.entries[i].key == 0) return;
    }
    table.close_gap(i);
    --table.size;
    --size_;
    if (4ULL * table.size < table.capacity)
      resize(table, table.size == 0 ? 0 : table.size * 3 / 2 + 4);
  }

  /// Calls `visit(key, value&)` for all entries of one bucket. It must not insert or erase.
  template <class Visit>
  void for_each(std::size_t bucket_number, Visit&& visit) const {
    const bucket& table = buckets_[bucket_number];
    for (std::uint32_t i = 0; i < table.capacity; ++i) {
      if (table.entries[i].key != 0) visit(table.entries[i].key, table.entries[i].value);
    }
  }

  /// Calls `keep(key, value&)` for all entries of one bucket, and erases those for which it returns
  /// false.
  template <class Keep>
  void retain(std::size_t bucket_number, Keep&& keep) {
    bucket& table = buckets_[bucket_number];
    bucket survivors;
    for (std::uint32_t i = 0; i < table.capacity; ++i) {
      entry& item = table.entries[i];
      if (item.key != 0 && !keep(item.key, item.value)) item.key = 0;
      if (item.key != 0) ++survivors.size;
    }
    if (survivors.size == table.size) return;
    size_ -= table.size - survivors.size;
    table.size = survivors.size;
    resize(table, table.size == 0 ? 0 : table.size * 3 / 2 + 4);
  }

 private:
  struct entry {
    std::uint64_t key = 0;
    Value value{};
  };

  struct bucket {
    std::unique_ptr<entry[]> entries;
    std::uint32_t capacity = 0;
    std::uint32_t size = 0;

    [[nodiscard]] std::uint32_t home(std::uint64_t key) const {
      return static_cast<std::uint32_t>(((key & 0xffffffffU) * capacity) >> 32U);
    }
    [[nodiscard]] std::uint32_t after(std::uint32_t i) const {
      return i + 1 == capacity ? 0 : i + 1;
    }
    entry& place(std::uint64_t key) {
      std::uint32_t i = home(key);
      while (entries[i].key != 0) i = after(i);
      entries[i].key = key;
      ++size;
      return entries[i];
    }
    /// Moves later entries back into `gap` where their hash allows it.
    void close_gap(std::uint32_t gap) {
      for (std::uint32_t i = after(gap); entries[i].key != 0; i = after(i)) {
        const std::uint32_t home_index = home(entries[i].key);
        const bool is_between =
            gap < i ? gap < home_index && home_index <= i : gap < home_index || home_index <= i;
        if (is_between) continue;
        entries[gap] = std::move(entries[i]);
        gap = i;
      }
      entries[gap] = entry{};
    }
  };

  static void resize(bucket& table, std::uint32_t capacity) {
    bucket larger;
    larger.capacity = capacity;
    if (capacity != 0) larger.entries = std::make_unique<entry[]>(capacity);
    for (std::uint32_t i = 0; i < table.capacity; ++i) {
      if (table.entries[i].key == 0) continue;
      larger.place(table.entries[i].key).value = std::move(table.entries[i].value);
    }
    table = std::move(larger);
  }

  bucket buckets_[bucket_count];
  std::size_t size_ = 0;
};

}  // namespace gossamer::directory
