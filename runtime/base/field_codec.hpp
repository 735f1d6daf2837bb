// Writes and reads the messages that services, such as entities, exchange between nodes. One
// function lists a message's fields for both directions:
//
//     template <class Io> void fields(Io& io, find& message) { io(message.number, message.nsp); }
//
// Integers are varints, texts and lists have their length in front, and a message begins with its
// place in its variant. Bytes after the known fields are ignored, so later releases can add fields
// at the end.
//
// Limits: a reader allocates only for items that it has read. A std::string_view refers to its
// input.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/wire.hpp"

#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::wire {

class field_writer {
 public:
  template <class... Ts>
  void operator()(const Ts&... values) {
    (put(values), ...);
  }
  std::string text;

 private:
  template <class T>
  void put(const T& value) {
    if constexpr (std::integral<T> || std::is_enum_v<T>) {
      put_varint(text, static_cast<std::uint64_t>(value));
    } else if constexpr (std::same_as<T, std::string> || std::same_as<T, std::string_view>) {
      put_text(text, value);
    } else if constexpr (std::same_as<T, bytes>) {
      put_text(text, value.view());
    } else if constexpr (std::derived_from<T, short_id>) {
      text += value.text();
    } else if constexpr (std::same_as<T, node_id>) {
      (*this)(value.high, value.low);
    } else if constexpr (requires { value.size(); }) {
      put(value.size());
      for (const auto& item : value) put(item);
    } else {
      fields(*this, const_cast<T&>(value));  // The cast is safe, because a writer changes nothing.
    }
  }
};

class field_reader {
 public:
  explicit field_reader(std::string_view input) : reader_(input) {}
  template <class... Ts>
  void operator()(Ts&... values) {
    (get(values), ...);
  }
  [[nodiscard]] bool failed() const { return reader_.failed(); }
  [[nodiscard]] bool is_at_end() const { return reader_.left() == 0; }

 private:
  template <class T>
  void get(T& value) {
    if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(reader_.varint(std::numeric_limits<std::underlying_type_t<T>>::max()));
    } else if constexpr (std::integral<T>) {
      value = static_cast<T>(reader_.varint(std::numeric_limits<T>::max()));
    } else if constexpr (std::same_as<T, std::string> || std::same_as<T, std::string_view> ||
                         std::same_as<T, bytes>) {
      value = T(reader_.text(reader_.left()));
    } else if constexpr (std::derived_from<T, short_id>) {
      const auto parsed = T::parse(reader_.take(short_id::length));
      if (!parsed) reader_.fail();
      value = parsed.value_or(T());
    } else if constexpr (std::same_as<T, node_id>) {
      (*this)(value.high, value.low);
    } else if constexpr (requires { value.size(); }) {
      for (auto left = reader_.varint(reader_.left()); left != 0 && !failed(); --left) {
        get(value.emplace_back());
      }
    } else {
      fields(*this, value);
    }
  }
  reader reader_;
};

/// Reads or writes the last fields of a message or a stored record, which may be missing.
template <class Io, class... Ts>
void later_fields(Io& io, Ts&... values) {
  if constexpr (std::same_as<Io, field_reader>) {
    if (io.is_at_end()) return;
  }
  io(values...);
}

template <class T>
[[nodiscard]] bytes write_fields(const T& value) {
  field_writer writer;
  writer(value);
  return bytes(writer.text);
}

/// Reads the fields of a T. Returns nothing if the input is malformed.
template <class T>
[[nodiscard]] std::optional<T> read_fields(std::string_view input) {
  field_reader reader(input);
  T value{};
  reader(value);
  return reader.failed() ? std::nullopt : std::optional(std::move(value));
}

template <class... Ts>
[[nodiscard]] bytes write_message(const std::variant<Ts...>& message) {
  field_writer writer;
  std::visit([&](const auto& content) { writer(message.index(), content); }, message);
  return bytes(writer.text);
}

/// Reads the alternative of Variant whose index is the input's first byte. Returns nothing if the
/// input is malformed, or the index is unknown.
template <class Variant, std::size_t Index = 0>
[[nodiscard]] std::optional<Variant> read_message(std::string_view input) {
  if constexpr (Index == std::variant_size_v<Variant>) {
    return std::nullopt;
  } else {
    if (!input.starts_with(static_cast<char>(Index)))
      return read_message<Variant, Index + 1>(input);
    auto content = read_fields<std::variant_alternative_t<Index, Variant>>(input.substr(1));
    return content ? std::optional<Variant>(std::move(*content)) : std::nullopt;
  }
}

}  // namespace gossamer::wire
