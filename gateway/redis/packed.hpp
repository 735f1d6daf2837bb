// Values in msgpack or JSON, as emitters of all ages write them.
//
// Pure. Only packed.cpp sees msgpack-cxx.
#pragma once

#include "gossamer/bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::redis {

/// A value inside a message, which must outlive it.
class packed_value {
 public:
  packed_value() = default;
  explicit packed_value(const void* object) : object_(object) {}
  /// A text, or a number as text: rooms may have numbers as names.
  [[nodiscard]] std::optional<std::string> text() const;
  [[nodiscard]] const void* object() const { return object_; }

 private:
  const void* object_ = nullptr;  // a msgpack::object
};

/// In msgpack, nothing that has items begins like this.
[[nodiscard]] inline bool is_json_message(std::string_view message) {
  return message.starts_with('{') || message.starts_with('[');
}

/// A message in msgpack or JSON. It must outlive this.
class packed {
 public:
  explicit packed(std::string_view message);
  ~packed();
  packed(const packed&) = delete;
  packed& operator=(const packed&) = delete;
  /// Nothing if it is not msgpack.
  [[nodiscard]] packed_value top() const;
  /// The items if it is an array.
  [[nodiscard]] std::vector<packed_value> items() const;

 private:
  struct storage;
  std::unique_ptr<storage> storage_;
};

/// A map with text keys. Anything else is an empty one.
class packed_map {
 public:
  packed_map() = default;
  explicit packed_map(packed_value element) : map_(element) {}
  [[nodiscard]] bool has(std::string_view key) const { return find(key).object() != nullptr; }
  [[nodiscard]] bool has_map(std::string_view key) const;
  [[nodiscard]] packed_value find(std::string_view key) const;
  [[nodiscard]] packed_map map(std::string_view key) const { return packed_map(find(key)); }
  [[nodiscard]] std::optional<std::string> text(std::string_view key) const;
  [[nodiscard]] std::optional<std::int64_t> number(std::string_view key) const;
  [[nodiscard]] std::optional<bool> flag(std::string_view key) const;
  [[nodiscard]] std::vector<packed_value> items(std::string_view key) const;
  /// The texts in a list or a map, without repetitions in a row; one text is a list of itself.
  /// Anything else, as "" or null, is an empty one. An item that is no text becomes `no_text`:
  /// without it, nobody could mean everybody. The text of a number begins with `number_prefix`.
  [[nodiscard]] std::vector<std::string> texts(std::string_view key,
                                               std::string_view number_prefix = {}) const;
  static constexpr std::string_view no_text = "\xff";  // no client can name a room so

 private:
  packed_value map_;
};

/// A value as handlers get it: JSON with placeholders for binaries.
struct json_values {
  std::string json;
  std::vector<bytes> attachments;
};
[[nodiscard]] std::optional<json_values> values_in(const packed_map& map, std::string_view key);
/// The same without binaries.
[[nodiscard]] std::optional<std::string> json_in(const packed_map& map, std::string_view key);

/// The other way. Empty if the values are too deep.
[[nodiscard]] std::string packed_values(std::string_view json,
                                        const std::vector<bytes>& attachments);
/// A packed array or map as JSON.stringify writes it: a binary is `{"type":"Buffer","data":[...]}`.
/// Empty if it is too deep, or has too many binaries.
[[nodiscard]] std::string json_of_packed(std::string_view message);
/// JavaScript's number whose text this is; empty if it would print differently.
[[nodiscard]] std::optional<double> number_named(std::string_view text);
/// The first item of an array, or null.
[[nodiscard]] std::string first_of(std::string_view packed_array);

class packed_writer {
 public:
  void array(std::size_t size) { head(size, 0x90, 0xdc); }
  void map(std::size_t size) { head(size, 0x80, 0xde); }
  void text(std::string_view value);
  /// Names that are numbers are written twice, as text and as number: in Node, `join(42)` and
  /// `join("42")` are two rooms.
  void rooms(const std::vector<std::string>& names);
  void number(std::int64_t value);
  void flag(bool value) { output_ += static_cast<char>(value ? 0xc3 : 0xc2); }
  /// A value that is packed already.
  void raw(std::string_view packed) { output_ += packed; }
  [[nodiscard]] std::string take() { return std::move(output_); }

 private:
  void head(std::size_t size, unsigned small, unsigned large);
  std::string output_;
};

}  // namespace gossamer::redis
