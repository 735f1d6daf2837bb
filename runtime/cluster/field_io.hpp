// Writes and reads the fields of messages: little-endian integers, and lengths before texts and
// lists.
//
// Only codec.cpp includes this. A reader checks each length and count against its limit and against
// the remaining bytes, before anything is allocated for it.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/bounds.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer::cluster {

/// Marks the byte order, in hellos, batches and as the first byte of each body.
inline constexpr char little_endian = 1;

class field_writer {
 public:
  template <class T>
  using argument = const T&;

  /// Replaces the content of `to`.
  field_writer(std::string& to, std::uint8_t version) : to_(to), version_(version) {
    to_.assign(1, little_endian);
  }

  [[nodiscard]] bool failed() const { return failed_; }
  [[nodiscard]] bool since(std::uint8_t version) const { return version_ >= version; }

  template <class T>
  void number(T value, std::uint64_t max = ~std::uint64_t{0}) {
    const auto plain = static_cast<std::uint64_t>(value);
    if (!check(plain <= max)) return;
    char text[sizeof value];
    for (std::size_t i = 0; i < sizeof value; ++i) text[i] = static_cast<char>(plain >> (8U * i));
    to_.append(text, sizeof value);
  }
  void flag(bool value) { number(static_cast<std::uint8_t>(value)); }
  void time(milliseconds value) {
    const auto kept = std::clamp(value, milliseconds(0), bounds::timeout_max);
    number(static_cast<std::uint32_t>(kept.count()));
  }
  void text(std::string_view value, std::size_t size_max) { sized(value, size_max); }
  void blob(const bytes& value, std::size_t size_max) { sized(value.view(), size_max); }
  void id(const short_id& value) {
    if (check(short_id::looks_like(value.text()))) to_ += value.text();
  }
  template <class T, class Each>
  void list(const std::vector<T>& all, std::size_t count_max, std::size_t, Each each) {
    if (!check(all.size() <= count_max)) return;
    number(static_cast<std::uint32_t>(all.size()));
    for (const auto& one : all) {
      if (failed_) return;
      each(one);
    }
  }

 private:
  bool check(bool holds) {
    failed_ = failed_ || !holds;
    return !failed_;
  }
  void sized(std::string_view value, std::size_t size_max) {
    if (!check(value.size() <= size_max)) return;
    number(static_cast<std::uint32_t>(value.size()));
    to_ += value;
  }

  std::string& to_;
  std::uint8_t version_;
  bool failed_ = false;
};

/// After the first bad field, later reads do not change their targets.
class field_reader {
 public:
  template <class T>
  using argument = T&;

  field_reader(std::string_view body, std::uint8_t version) : rest_(body), version_(version) {
    if (check(body.starts_with(little_endian))) rest_.remove_prefix(1);
  }

  [[nodiscard]] bool failed() const { return failed_; }
  [[nodiscard]] bool since(std::uint8_t version) const { return version_ >= version; }

  template <class T>
  void number(T& value, std::uint64_t max = ~std::uint64_t{0}) {
    std::uint64_t plain = 0;
    const std::string_view from = take(sizeof value);
    for (std::size_t i = from.size(); i-- > 0;) {
      plain = (plain << 8U) | static_cast<std::uint8_t>(from[i]);
    }
    if (check(plain <= max)) value = static_cast<T>(plain);
  }
  void flag(bool& value) {
    std::uint8_t plain = 0;
    number(plain, 1);
    value = plain == 1;
  }
  void time(milliseconds& value) {
    std::uint32_t plain = 0;
    number(plain, static_cast<std::uint64_t>(bounds::timeout_max.count()));
    value = milliseconds(plain);
  }
  void text(std::string& value, std::size_t size_max) { value = sized(size_max); }
  void blob(bytes& value, std::size_t size_max) { value = bytes(sized(size_max)); }
  template <class Id>
  void id(Id& value) {
    const auto parsed = Id::parse(take(Id::length));
    if (check(parsed.has_value())) value = *parsed;
  }
  /// `item_bytes_min` is the smallest size of an item. It prevents that a forged count causes a
  /// large allocation.
  template <class T, class Each>
  void list(std::vector<T>& all, std::size_t count_max, std::size_t item_bytes_min, Each each) {
    std::uint32_t count = 0;
    number(count, count_max);
    if (!check(count <= rest_.size() / item_bytes_min)) return;
    all.reserve(count);
    for (std::uint32_t i = 0; i < count && !failed_; ++i) each(all.emplace_back());
  }

 private:
  bool check(bool holds) {
    failed_ = failed_ || !holds;
    return !failed_;
  }
  std::string_view sized(std::size_t size_max) {
    std::uint32_t size = 0;
    number(size, size_max);
    return take(size);
  }
  /// Nothing if there are fewer bytes.
  std::string_view take(std::size_t size) {
    if (!check(size <= rest_.size())) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
  std::uint8_t version_;
  bool failed_ = false;
};

}  // namespace gossamer::cluster
