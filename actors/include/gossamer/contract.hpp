// Writes down for clients what a program's typed events are: as TypeScript types and as an AsyncAPI
// document. So both ends are checked from one place, the program's own `event`s.
//
//     int main() {
//       gossamer::contract trading("Trading", "1.0.0");
//       trading.from_clients(place, cancel).to_clients(filled);
//       std::cout << trading.typescript();
//     }
//
// Runs on: any thread, one at a time.
#pragma once

#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"

#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeindex>
#include <utility>
#include <vector>

namespace gossamer {

namespace detail {

/// Describes the JSON form of a C++ type.
struct json_shape {
  enum class kind : std::uint8_t {
    any,
    null,
    boolean,
    integer,
    number,
    string,
    binary,
    list,      // An array whose items have the shape parts[0].
    tuple,     // An array with one item for each of `parts`.
    map,       // An object whose values have the shape parts[0].
    choice,    // A value with any one of the shapes in `parts`.
    optional,  // A value with the shape parts[0], which may also be null or missing.
    named,     // A struct or an enum. `type` is its key in `named_shapes`.
  };
  kind what = kind::any;
  std::vector<json_shape> parts{};
  std::type_index type = typeid(void);
};

/// A struct or an enum that an event uses.
struct named_shape {
  std::string cpp_name;                                       // For example `trading::order`.
  std::vector<std::pair<std::string, json_shape>> members{};  // Only a struct has members.
  std::vector<std::string> enumerators{};                     // Only an enum has enumerators.
};
using named_shapes = std::map<std::type_index, named_shape>;
[[nodiscard]] std::string cpp_name_of(const std::type_info& type);

/// Returns the shape of the type Given, and adds the structs and enums in it to `registry`.
template <class Given>
json_shape shape_of(named_shapes& registry);

template <class... Ts>
std::vector<json_shape> shapes_of(named_shapes& registry, std::type_identity<std::tuple<Ts...>>) {
  return {shape_of<Ts>(registry)...};
}
template <class T>
struct parts_of {};
template <class... Ts>
struct parts_of<std::tuple<Ts...>> : std::type_identity<std::tuple<Ts...>> {};
template <class A, class B>
struct parts_of<std::pair<A, B>> : std::type_identity<std::tuple<A, B>> {};
template <class... Ts>
struct parts_of<std::variant<Ts...>> : std::type_identity<std::tuple<Ts...>> {};

template <class T>
struct is_variant : std::false_type {};
template <class... Ts>
struct is_variant<std::variant<Ts...>> : std::true_type {};
template <class T>
struct is_duration : std::false_type {};
template <class Rep, class Period>
struct is_duration<std::chrono::duration<Rep, Period>> : std::true_type {};
template <class T>
concept is_list = requires { typename T::value_type; } && !socketio::text_map<T> &&
                  (socketio::value_list<T> || requires(T container) {
                    std::tuple_size<T>::value;
                    container.begin();
                  });

template <class T>
json_shape struct_or_enum(named_shapes& registry) {
  json_shape reference{json_shape::kind::named, {}, typeid(T)};
  const auto [entry, is_new] = registry.emplace(typeid(T), named_shape{cpp_name_of(typeid(T))});
  if (!is_new) return reference;  // This ends the recursion for a struct that contains itself.
  if constexpr (std::is_enum_v<T>) {
    boost::mp11::mp_for_each<boost::describe::describe_enumerators<T>>(
        [&](auto enumerator) { registry.at(typeid(T)).enumerators.emplace_back(enumerator.name); });
  } else {
    boost::mp11::mp_for_each<socketio::members_of<T>>([&](auto field) {
      using type = std::remove_cvref_t<decltype(std::declval<T>().*field.pointer)>;
      auto shape = shape_of<type>(registry);
      registry.at(typeid(T)).members.emplace_back(field.name, std::move(shape));
    });
  }
  return reference;
}

template <class Given>
json_shape shape_of(named_shapes& registry) {
  using T = std::remove_cvref_t<Given>;
  using kind = json_shape::kind;
  if constexpr (std::is_same_v<T, bool>) {
    return {kind::boolean};
  } else if constexpr (socketio::json_integer<T>) {
    return {kind::integer};
  } else if constexpr (std::is_floating_point_v<T> || is_duration<T>::value) {
    return {kind::number};
  } else if constexpr (std::is_convertible_v<T, std::string_view>) {
    return {kind::string};
  } else if constexpr (std::is_same_v<T, std::nullptr_t> || std::is_same_v<T, std::monostate>) {
    return {kind::null};
  } else if constexpr (std::is_same_v<T, bytes> || std::is_same_v<T, std::vector<std::byte>> ||
                       std::is_same_v<T, std::vector<std::uint8_t>>) {
    return {kind::binary};
  } else if constexpr (std::is_same_v<T, boost::json::object>) {
    return {kind::map, {{kind::any}}};
  } else if constexpr (std::is_same_v<T, boost::json::array> || std::is_same_v<T, args>) {
    return {kind::list, {{kind::any}}};
  } else if constexpr (socketio::is_optional<T>::value) {
    return {kind::optional, {shape_of<typename T::value_type>(registry)}};
  } else if constexpr (is_variant<T>::value) {
    return {kind::choice, shapes_of(registry, parts_of<T>())};
  } else if constexpr (socketio::text_map<T>) {
    return {kind::map, {shape_of<typename T::mapped_type>(registry)}};
  } else if constexpr (is_list<T>) {
    return {kind::list, {shape_of<typename T::value_type>(registry)}};
  } else if constexpr (requires { typename parts_of<T>::type; }) {
    return {kind::tuple, shapes_of(registry, parts_of<T>())};
  } else if constexpr (requires { json_codec<T>::uses_description; }) {
    return struct_or_enum<T>(registry);
  } else {
    return {kind::any};  // T is boost::json::value, or has the program's own json_codec.
  }
}

struct described_event {
  std::string name;
  std::vector<json_shape> arguments;
  std::vector<json_shape> answer{};
  bool has_answer = false;
};

}  // namespace detail

class contract {
 public:
  /// `title` and `version` are for the AsyncAPI document. `nsp` is the namespace of the events.
  explicit contract(std::string title, std::string version = "1.0.0", std::string nsp = "/")
      : title_(std::move(title)), version_(std::move(version)), nsp_(std::move(nsp)) {}

  /// Adds events that clients send.
  template <class... Events>
  contract& from_clients(const Events&... events) {
    (from_clients_.push_back(describe(events)), ...);
    return *this;
  }
  /// Adds events that the server sends.
  template <class... Events>
  contract& to_clients(const Events&... events) {
    (to_clients_.push_back(describe(events)), ...);
    return *this;
  }

  /// Returns a TypeScript module for `io<ServerToClientEvents, ClientToServerEvents>()` of
  /// socket.io-client 4.
  [[nodiscard]] std::string typescript() const;
  /// Returns an AsyncAPI 3.0 document as JSON. A message's payload is the list of its arguments.
  [[nodiscard]] std::string asyncapi() const;

 private:
  template <class Answer, class... Arguments>
  detail::described_event describe(const typed_event<Answer, Arguments...>& definition) {
    detail::described_event description{std::string(definition.name),
                                        {detail::shape_of<Arguments>(types_)...}};
    description.has_answer = !std::is_void_v<Answer>;
    if constexpr (detail::is_values<Answer>::value) {
      description.answer = detail::shapes_of(types_, detail::parts_of<typename Answer::tuple>());
    } else if constexpr (!std::is_void_v<Answer>) {
      description.answer = {detail::shape_of<Answer>(types_)};
    }
    return description;
  }

  std::string title_, version_, nsp_;
  std::vector<detail::described_event> from_clients_, to_clients_;
  detail::named_shapes types_;
};

}  // namespace gossamer
