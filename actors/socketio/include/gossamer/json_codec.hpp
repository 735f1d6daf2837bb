// Defines how C++ types are read from and written as JSON, so that handlers and emits can use them.
//
// These types convert: bool, integers (range-checked), floating point, std::string, std::optional
// (may be missing or null), the standard containers (maps with string keys), tuple, pair, variant
// (the first alternative that fits), durations (as milliseconds), boost::json::value, bytes and
// vectors of std::byte and std::uint8_t (an attachment), args, nullptr, and structs and enums that
// Boost.Describe describes (json_composites.hpp). std::string_view, std::span, character arrays,
// `const char*` and args_view can only be written. Other types do not compile. Specialise
// `json_codec` for your own types:
//
//     template <> struct gossamer::json_codec<price> {
//       static std::string expects() { return "price"; }
//       // Returns false after reader.expected(...).
//       static bool read(json_reader& reader, price& output);
//       // Writes exactly one value.
//       static void write(json_writer& writer, const price& input);
//     };
#pragma once

#include "gossamer/json.hpp"

#include <array>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer {

namespace socketio {

template <class T>
concept json_integer = std::integral<T> && !std::same_as<T, bool> && !std::same_as<T, char> &&
                       !std::same_as<T, wchar_t> && !std::same_as<T, char8_t> &&
                       !std::same_as<T, char16_t> && !std::same_as<T, char32_t>;

template <class T>
struct is_optional : std::false_type {};
template <class T>
struct is_optional<std::optional<T>> : std::true_type {};

/// These two convert a JSON number that `is_integral` accepts. They return false if it does not
/// fit.
[[nodiscard]] bool parse_signed(std::string_view raw, std::int64_t& output);
[[nodiscard]] bool parse_unsigned(std::string_view raw, std::uint64_t& output);
/// True if a JSON number has no fraction, as with `3`, `3.0` and `3e0`.
[[nodiscard]] bool is_integral(std::string_view raw);
/// Converts `number` to an integer. Returns false if it does not fit, or has a fraction beyond a
/// rounding error.
[[nodiscard]] bool whole_number(double number, std::int64_t& output);

/// Notes in the reader that a value of `expected_type` is missing, and returns false.
bool missing(json_reader& reader, std::string_view expected_type);

template <class T>
concept function_like =
    std::is_function_v<std::remove_pointer_t<T>> || requires { &T::operator(); };

/// The base of codecs that can only write, such as those of views. Reading does not compile,
/// because a view would outlive the text that it shows.
struct only_written {
  static std::string expects() { return {}; }
  template <class T>
  static bool read(json_reader&, T&) {
    static_assert(!std::is_same_v<T, T>,
                  "gossamer: a value cannot be read into a view (std::string_view, const char*, "
                  "args_view): take std::string or gossamer::args");
    return false;
  }
};

}  // namespace socketio

/// The primary template reports a type without a codec. Its members only suppress further messages
/// of the compiler.
template <class T>
struct json_codec {
  static_assert(!socketio::function_like<T>,
                "gossamer: a function is no value of an event: only the last argument may be one, "
                "which takes the answer: gossamer::result<gossamer::args>, after a broadcast "
                "gossamer::broadcast_answers");
  static_assert(socketio::function_like<T>,
                "gossamer: this type has no JSON form: describe it with BOOST_DESCRIBE_STRUCT or "
                "BOOST_DESCRIBE_ENUM, or specialise gossamer::json_codec for it");
  static std::string expects();
  static bool read(json_reader& reader, T& output);
  static void write(json_writer& writer, const T& input);
};

/// Reads one value from any text. Text that is not exactly one JSON value is an error.
template <class T>
[[nodiscard]] converted<T> from_json(std::string_view text,
                                     std::span<const bytes> attachments = {});
/// Returns one value as JSON text, and appends its binary parts to `attachments`.
template <class T>
[[nodiscard]] std::string to_json(const T& value, std::vector<bytes>* attachments = nullptr);

template <>
struct json_codec<bool> {
  static std::string expects() { return "boolean"; }
  static bool read(json_reader& reader, bool& output) { return reader.boolean(output); }
  static void write(json_writer& writer, bool input) { writer.boolean(input); }
};

template <socketio::json_integer T>
struct json_codec<T> {
  static std::string expects() { return "integer"; }
  static bool read(json_reader& reader, T& output) {
    std::string_view raw;
    if (!reader.number(raw, "integer")) return false;
    if (!socketio::is_integral(raw)) return reader.fail("expected integer, got fraction");
    std::conditional_t<std::signed_integral<T>, std::int64_t, std::uint64_t> wide = 0;
    bool fits = false;
    if constexpr (std::signed_integral<T>) {
      fits = socketio::parse_signed(raw, wide);
    } else {
      fits = socketio::parse_unsigned(raw, wide);
    }
    if (!fits || !std::in_range<T>(wide)) return reader.fail(range_problem());
    output = static_cast<T>(wide);
    return true;
  }
  static void write(json_writer& writer, T input) {
    if constexpr (std::signed_integral<T>) {
      writer.integer(input);
    } else {
      writer.unsigned_integer(input);
    }
  }

 private:
  static std::string range_problem() {
    using limits = std::numeric_limits<T>;
    return "expected integer from " + std::to_string(limits::min()) + " to " +
           std::to_string(limits::max()) + ", got another number";
  }
};

template <std::floating_point T>
struct json_codec<T> {
  static std::string expects() { return "number"; }
  static bool read(json_reader& reader, T& output) {
    double wide = 0;
    [[maybe_unused]] const bool is_decimal = reader.next() == json_kind::number;
    if (!reader.number(wide)) return false;
    if constexpr (std::same_as<T, float>) {
      /// The least double that rounds to an infinite float.
      constexpr double too_large = 0x1.ffffffp127;
      if (is_decimal && (wide >= too_large || wide <= -too_large)) {
        return reader.fail("expected a number that fits a float, got a larger one");
      }
    }
    output = static_cast<T>(wide);
    return true;
  }
  static void write(json_writer& writer, T input) {
    if constexpr (std::same_as<T, float>) {
      writer.number(input);
    } else {
      writer.number(static_cast<double>(input));
    }
  }
};

template <>
struct json_codec<std::string> {
  static std::string expects() { return "string"; }
  static bool read(json_reader& reader, std::string& output) { return reader.string(output); }
  static void write(json_writer& writer, const std::string& input) { writer.string(input); }
};

template <>
struct json_codec<std::string_view> : socketio::only_written {
  static void write(json_writer& writer, std::string_view input) { writer.string(input); }
};
template <>
struct json_codec<const char*> : json_codec<std::string_view> {};
template <>
struct json_codec<char*> : json_codec<std::string_view> {};
template <std::size_t N>
struct json_codec<char[N]> : json_codec<std::string_view> {};

template <>
struct json_codec<bytes> {
  static std::string expects() { return "binary"; }
  static bool read(json_reader& reader, bytes& output) { return reader.binary(output); }
  static void write(json_writer& writer, const bytes& input) { writer.binary(input); }
};

template <>
struct json_codec<boost::json::value> {
  static std::string expects() { return "value"; }
  static bool read(json_reader& reader, boost::json::value& output) { return reader.json(output); }
  static void write(json_writer& writer, const boost::json::value& input) { writer.json(input); }
};
template <>
struct json_codec<boost::json::object> {
  static std::string expects() { return "object"; }
  static bool read(json_reader& reader, boost::json::object& output);
  static void write(json_writer& writer, const boost::json::object& input) {
    writer.json(boost::json::value(input));
  }
};
template <>
struct json_codec<boost::json::array> {
  static std::string expects() { return "array"; }
  static bool read(json_reader& reader, boost::json::array& output);
  static void write(json_writer& writer, const boost::json::array& input) {
    writer.json(boost::json::value(input));
  }
};

/// Inside a value, `args` is an array. In an argument list, its items are added to the list.
template <>
struct json_codec<args_view> : socketio::only_written {
  static void write(json_writer& writer, const args_view& input) {
    writer.begin_array();
    writer.splice(input);
    writer.end_array();
  }
};
template <>
struct json_codec<args> {
  static std::string expects() { return "array"; }
  static bool read(json_reader& reader, args& output);
  static void write(json_writer& writer, const args& input) {
    json_codec<args_view>::write(writer, input.view());
  }
};

template <>
struct json_codec<std::nullptr_t> {
  static std::string expects() { return "null"; }
  static bool read(json_reader& reader, std::nullptr_t& output);
  static void write(json_writer& writer, std::nullptr_t) { writer.null(); }
};
template <>
struct json_codec<std::nullopt_t> : socketio::only_written {
  static void write(json_writer& writer, std::nullopt_t) { writer.null(); }
};
template <>
struct json_codec<std::monostate> {
  static std::string expects() { return "null"; }
  static bool read(json_reader& reader, std::monostate&) {
    std::nullptr_t none = nullptr;
    return json_codec<std::nullptr_t>::read(reader, none);
  }
  static void write(json_writer& writer, std::monostate) { writer.null(); }
};

template <class T>
struct json_codec<std::optional<T>> {
  static std::string expects() { return json_codec<T>::expects() + " or null"; }
  static bool read(json_reader& reader, std::optional<T>& output) {
    output.reset();
    if (reader.next() == json_kind::none) return true;
    if (reader.next() == json_kind::null) {
      reader.take();
      return true;
    }
    return reader.value(output.emplace());
  }
  static void write(json_writer& writer, const std::optional<T>& input) {
    if (!input) return writer.null();
    writer.value(*input);
  }
};

}  // namespace gossamer

#include "gossamer/json_composites.hpp"  // IWYU pragma: export

namespace gossamer {

template <class T>
converted<T> from_json(std::string_view text, std::span<const bytes> attachments) {
  if (!is_json(text)) return conversion_error({}, "expected JSON, got something else");
  json_reader reader(text, attachments);
  T output{};
  if (!reader.value(output)) return reader.take_error();
  return output;
}

template <class T>
std::string to_json(const T& value, std::vector<bytes>* attachments) {
  std::string text;
  std::vector<bytes> unused;
  json_writer writer(text, attachments != nullptr ? *attachments : unused);
  writer.value(value);
  return text;
}

}  // namespace gossamer
