// The JSON codecs of the standard containers, and of types that Boost.Describe describes. Do not
// include this header directly, but include json_codec.hpp.
//
//     struct place_order { std::string symbol; int quantity; std::optional<double> limit; };
//     BOOST_DESCRIBE_STRUCT(place_order, (), (symbol, quantity, limit))
//
// A struct becomes an object. When it is read, unknown members are ignored and a missing member is
// an error unless it is std::optional. An empty optional is not written. An enum becomes the name
// of its enumerator.
#pragma once

#include "gossamer/json_codec.hpp"

#include <boost/describe/bases.hpp>
#include <boost/describe/enumerators.hpp>
#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>
#include <boost/mp11/list.hpp>

namespace gossamer {

namespace socketio {

/// Matches std::map, std::unordered_map and similar types, with strings as keys.
template <class T>
concept text_map = std::same_as<typename T::key_type, std::string> &&
                   requires(T& container, typename T::mapped_type value) {
                     container.insert_or_assign(std::string(), std::move(value));
                   };

template <class T>
concept any_map = requires { typename T::mapped_type; };

/// Matches std::vector, deque, list, set, unordered_set and similar types.
template <class T>
concept value_list = !any_map<T> && requires(T& container, typename T::value_type item) {
  container.clear();
  container.insert(container.end(), std::move(item));
};

template <class T>
concept byte_like = std::same_as<T, std::byte> || std::same_as<T, std::uint8_t>;

template <class List>
void write_list(json_writer& writer, const List& input) {
  writer.begin_array();
  for (const auto& item : input) {
    // The cast is for std::vector<bool>, whose items are proxies.
    writer.value(static_cast<const typename List::value_type&>(item));
  }
  writer.end_array();
}

}  // namespace socketio

template <socketio::value_list T>
struct json_codec<T> {
  static std::string expects() { return "array"; }
  static bool read(json_reader& reader, T& output) {
    output.clear();
    return reader.each_item([&](std::size_t) {
      typename T::value_type item{};
      if (!reader.value(item)) return false;
      output.insert(output.end(), std::move(item));
      return true;
    });
  }
  static void write(json_writer& writer, const T& input) { socketio::write_list(writer, input); }
};

/// A vector of bytes is an attachment, like gossamer::bytes.
template <socketio::byte_like T>
struct json_codec<std::vector<T>> {
  static std::string expects() { return "binary"; }
  static bool read(json_reader& reader, std::vector<T>& output) {
    bytes attachment;
    if (!reader.binary(attachment)) return false;
    const auto* const begin = reinterpret_cast<const T*>(attachment.data());
    output.assign(begin, begin + attachment.size());
    return true;
  }
  static void write(json_writer& writer, const std::vector<T>& input) {
    writer.binary(bytes(input.data(), input.size()));
  }
};

template <class T, std::size_t Extent>
struct json_codec<std::span<T, Extent>> : socketio::only_written {
  static void write(json_writer& writer, const std::span<T, Extent>& input) {
    if constexpr (socketio::byte_like<std::remove_const_t<T>>) {
      writer.binary(bytes(input.data(), input.size()));
    } else {
      socketio::write_list(writer, input);
    }
  }
};

/// A duration is a number of milliseconds, as JavaScript's timers take it.
template <class Rep, class Period>
struct json_codec<std::chrono::duration<Rep, Period>> {
  using type = std::chrono::duration<Rep, Period>;
  using exact_milliseconds = std::chrono::duration<double, std::milli>;
  static std::string expects() { return "milliseconds"; }
  static bool read(json_reader& reader, type& output) {
    double count_ms = 0;
    if (!reader.number(count_ms)) return false;
    const double ticks =
        std::chrono::duration<double, Period>(exact_milliseconds(count_ms)).count();
    if constexpr (std::floating_point<Rep>) {
      output = type(static_cast<Rep>(ticks));
    } else {
      std::int64_t whole_ticks = 0;
      if (!socketio::whole_number(ticks, whole_ticks) || !std::in_range<Rep>(whole_ticks)) {
        const bool is_in_range = ticks > static_cast<double>(type::min().count()) &&
                                 ticks < static_cast<double>(type::max().count());
        if (!is_in_range) return reader.fail("expected milliseconds, got a number out of range");
        return reader.fail("expected a multiple of " + to_json(type(1)) +
                           " milliseconds, got another number");
      }
      output = type(static_cast<Rep>(whole_ticks));
    }
    return true;
  }
  static void write(json_writer& writer, const type& input) {
    writer.number(exact_milliseconds(input).count());
  }
};

namespace socketio {

// Converts a tuple, pair or std::array to and from a JSON array with a fixed number of items.
template <class Tuple>
struct tuple_codec {
  static constexpr std::size_t size = std::tuple_size_v<Tuple>;
  static std::string expects() { return "array of " + std::to_string(size) + " items"; }
  static bool read(json_reader& reader, Tuple& output) {
    std::size_t count = 0;
    const auto read_item = [&](std::size_t index) {
      if (index >= size)
        return reader.fail("expected " + std::to_string(size) + " items, got more");
      count = index + 1;
      return read_at(reader, output, index, std::make_index_sequence<size>());
    };
    if (!reader.each_item(read_item, expects())) return false;
    return rest_may_be_missing(reader, count, std::make_index_sequence<size>());
  }
  static void write(json_writer& writer, const Tuple& input) {
    writer.begin_array();
    std::apply([&](const auto&... item) { (writer.value(item), ...); }, input);
    writer.end_array();
  }

 private:
  template <std::size_t... I>
  static bool read_at(json_reader& reader, Tuple& output, std::size_t index,
                      std::index_sequence<I...>) {
    return ((I == index && reader.value(std::get<I>(output))) || ...);
  }
  template <std::size_t... I>
  static bool rest_may_be_missing(json_reader& reader, std::size_t count,
                                  std::index_sequence<I...>) {
    return (here_or_optional<I>(reader, count) && ...);
  }
  template <std::size_t I>
  static bool here_or_optional(json_reader& reader, std::size_t count) {
    using item = std::tuple_element_t<I, Tuple>;
    if (I < count || is_optional<item>::value) return true;
    missing(reader, json_codec<item>::expects());
    return reader.inside_item(I);
  }
};

// Converts a map to and from a JSON object whose member names are the keys.
template <class Map>
struct map_codec {
  static std::string expects() { return "object"; }
  static bool read(json_reader& reader, Map& output) {
    output.clear();
    return reader.each_member([&](std::string_view key) {
      return reader.value(
          output.insert_or_assign(std::string(key), typename Map::mapped_type{}).first->second);
    });
  }
  static void write(json_writer& writer, const Map& input) {
    writer.begin_object();
    for (const auto& [key, value] : input) {
      writer.key(key);
      writer.value(value);
    }
    writer.end_object();
  }
};

}  // namespace socketio

template <class... Ts>
struct json_codec<std::tuple<Ts...>> : socketio::tuple_codec<std::tuple<Ts...>> {};
template <class A, class B>
struct json_codec<std::pair<A, B>> : socketio::tuple_codec<std::pair<A, B>> {};
template <class T, std::size_t N>
struct json_codec<std::array<T, N>> : socketio::tuple_codec<std::array<T, N>> {};

template <socketio::text_map T>
struct json_codec<T> : socketio::map_codec<T> {};

template <class... Ts>
struct json_codec<std::variant<Ts...>> {
  static std::string expects() {
    std::string text;
    ((text += (text.empty() ? "" : " or ") + json_codec<Ts>::expects()), ...);
    return text;
  }
  static bool read(json_reader& reader, std::variant<Ts...>& output) {
    if (reader.is_in_message()) return read_indexed(reader, output);
    reader.next();
    const auto start = reader.position();
    attempt furthest{start, {}};
    // For `null`, floating-point alternatives are tried last. In a lossless_scope they would read
    // it as NaN, although another alternative has written it.
    if (reader.next() == json_kind::null &&
        ((!std::is_floating_point_v<Ts> && fits<Ts>(reader, start, output, furthest)) || ...)) {
      return true;
    }
    if ((fits<Ts>(reader, start, output, furthest) || ...)) return true;
    // No alternative fits. The sender has probably meant the alternative that could read the most,
    // so its error is reported.
    reader.rewind(furthest.end);
    return furthest.end == start ? reader.expected(expects())
                                 : reader.fail(std::move(furthest.error));
  }
  static void write(json_writer& writer, const std::variant<Ts...>& input) {
    if (writer.is_in_message()) {
      writer.begin_array();
      writer.value(input.index());
    }
    std::visit([&](const auto& alternative) { writer.value(alternative); }, input);
    if (writer.is_in_message()) writer.end_array();
  }

 private:
  /// Reads `[index, value]`, which tells alternatives with the same members apart.
  static bool read_indexed(json_reader& reader, std::variant<Ts...>& output) {
    std::size_t index = 0;
    bool has_value = false;
    const auto read_item = [&](std::size_t position) {
      if (position == 0) return reader.value(index);
      if (index >= sizeof...(Ts)) return reader.fail("expected a known alternative, got another");
      return has_value = boost::mp11::mp_with_index<sizeof...(Ts)>(index, [&](auto known) {
               return reader.value(output.template emplace<decltype(known)::value>());
             });
    };
    return reader.each_item(read_item) && (has_value || socketio::missing(reader, expects()));
  }

  struct attempt {
    json_reader::mark end;
    conversion_error error;
  };
  /// Tries to read the value at `start` as a T. `furthest` keeps the failure that has read most.
  template <class T>
  static bool fits(json_reader& reader, json_reader::mark start, std::variant<Ts...>& output,
                   attempt& furthest) {
    reader.rewind(start);
    T value{};
    if (!reader.value(value)) {
      if (reader.position() > furthest.end) furthest = {reader.position(), reader.take_error()};
      return false;
    }
    output = std::move(value);
    return true;
  }
};

namespace socketio {

template <class T>
using members_of = boost::describe::describe_members<T, boost::describe::mod_public |
                                                            boost::describe::mod_inherited>;

template <class T>
concept described_struct = std::is_class_v<T> && boost::describe::has_describe_members<T>::value;
template <class T>
concept described_enum = std::is_enum_v<T> && boost::describe::has_describe_enumerators<T>::value;

/// The functions that read one type, for code that is not a template. `reader_of<T>` is the
/// instance for T.
struct value_reader {
  bool (*read)(json_reader& reader, void* output);
  std::string (*expects)();
  bool may_be_missing;
};
template <class T>
inline constexpr value_reader reader_of{
    [](json_reader& reader, void* output) { return reader.value(*static_cast<T*>(output)); },
    &json_codec<T>::expects, is_optional<T>::value};

/// The functions that write one type. They are apart from `value_reader`, because some types can
/// only be written.
struct value_writer {
  void (*write)(json_writer& writer, const void* input);
  bool (*has_value)(const void* input);  // Null unless the type is a std::optional.
};
template <class T>
inline constexpr value_writer writer_of{
    [](json_writer& writer, const void* input) { writer.value(*static_cast<const T*>(input)); },
    nullptr};
template <class T>
inline constexpr value_writer writer_of<std::optional<T>>{
    [](json_writer& writer, const void* input) {
      writer.value(*static_cast<const std::optional<T>*>(input));
    },
    [](const void* input) { return static_cast<const std::optional<T>*>(input)->has_value(); }};

template <class Type>
struct described_member {
  const char* name;
  const Type* type;
};
/// Reads a JSON object into a struct. `places[i]` is the address of the member `members[i]`.
bool read_members(json_reader& reader, std::span<const described_member<value_reader>> members,
                  void* const* places);
void write_members(json_writer& writer, std::span<const described_member<value_writer>> members,
                   const void* const* places);

template <class T, class Members>
struct struct_codec;
template <class T, template <class...> class List, class... Members>
struct struct_codec<T, List<Members...>> {
  static constexpr std::size_t count = sizeof...(Members);
  template <class Member>
  using type_of = std::remove_cvref_t<decltype(std::declval<T&>().*Member::pointer)>;

  static bool read(json_reader& reader, T& output) {
    static constexpr std::array<described_member<value_reader>, count> members{
        {{Members::name, &reader_of<type_of<Members>>}...}};
    const std::array<void*, count + 1> places{std::addressof(output.*Members::pointer)..., nullptr};
    return read_members(reader, members, places.data());
  }
  static void write(json_writer& writer, const T& input) {
    static constexpr std::array<described_member<value_writer>, count> members{
        {{Members::name, &writer_of<type_of<Members>>}...}};
    const std::array<const void*, count + 1> places{std::addressof(input.*Members::pointer)...,
                                                    nullptr};
    write_members(writer, members, places.data());
  }
};

}  // namespace socketio

/// The codec of a described struct. Functions that are not templates do most of the work, so that
/// each struct compiles quickly.
template <socketio::described_struct T>
struct json_codec<T> {
  static constexpr bool uses_description = true;
  static std::string expects() { return "object"; }
  static bool read(json_reader& reader, T& output) { return codec::read(reader, output); }
  static void write(json_writer& writer, const T& input) { codec::write(writer, input); }

 private:
  using codec = socketio::struct_codec<T, socketio::members_of<T>>;
};

template <socketio::described_enum T>
struct json_codec<T> {
  static constexpr bool uses_description = true;
  static std::string expects() {
    std::string text;
    boost::mp11::mp_for_each<enumerators>([&](auto enumerator) {
      text += text.empty() ? "one of " : ", ";
      text += enumerator.name;
    });
    return text;
  }
  static bool read(json_reader& reader, T& output) {
    if (reader.next() == json_kind::number && socketio::lossless_scope::is_active()) {
      std::int64_t number = 0;
      if (!reader.value(number)) return false;
      output = static_cast<T>(number);
      return true;
    }
    if (reader.next() != json_kind::string) return reader.expected(expects());
    std::string name;
    reader.string(name);
    bool is_known = false;
    boost::mp11::mp_for_each<enumerators>([&](auto enumerator) {
      if (is_known || name != enumerator.name) return;
      output = enumerator.value;
      is_known = true;
    });
    return is_known || reader.fail("expected " + expects() + ", got another string");
  }
  /// A value without a name is written as its number.
  static void write(json_writer& writer, T input) {
    const char* name = nullptr;
    boost::mp11::mp_for_each<enumerators>([&](auto enumerator) {
      if (input == enumerator.value) name = enumerator.name;
    });
    if (name != nullptr) return writer.string(name);
    writer.integer(static_cast<std::int64_t>(input));
  }

 private:
  using enumerators = boost::describe::describe_enumerators<T>;
};

template <class T>
converted<T> args_view::get(std::size_t index) const {
  T output{};
  if (auto error = read(index, &output, socketio::reader_of<T>)) return std::move(*error);
  return output;
}

}  // namespace gossamer
