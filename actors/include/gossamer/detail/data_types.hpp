// Registers the types of `socket.data<T>()` by name, with their JSON codecs, so that a recovered
// session can take its data to another node.
#pragma once

#include "gossamer/json_codec.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace gossamer::detail {

/// Returns a different address for each type. The address identifies typed data without RTTI.
template <class T>
[[nodiscard]] const void* type_key() {
  static const char key = 0;
  return &key;
}

template <class T, class... Outer>
constexpr bool survives_json();

template <class T, class... Outer, template <class...> class List, class... Members>
constexpr bool members_survive_json(List<Members...>) {
  return (survives_json<std::remove_reference_t<decltype(std::declval<T&>().*Members::pointer)>, T,
                        Outer...>() &&
          ...);
}

/// The types that a standard type consists of.
template <class T>
struct json_parts {};
template <class T>
struct json_parts<std::optional<T>> : std::type_identity<std::tuple<T>> {};
template <class... Ts>
struct json_parts<std::variant<Ts...>> : std::type_identity<std::tuple<Ts...>> {};
template <class... Ts>
struct json_parts<std::tuple<Ts...>> : std::type_identity<std::tuple<Ts...>> {};
template <class A, class B>
struct json_parts<std::pair<A, B>> : std::type_identity<std::tuple<A, B>> {};
template <class T, std::size_t N>
struct json_parts<std::array<T, N>> : std::type_identity<std::tuple<T>> {};
template <class Rep, class Period>
struct json_parts<std::chrono::duration<Rep, Period>> : std::type_identity<std::tuple<Rep>> {};

template <class T, class... Of>
inline constexpr bool is_one_of = (std::is_same_v<T, Of> || ...);

template <class... Outer, class... Parts>
constexpr bool parts_survive_json(std::tuple<Parts...>*) {
  return (survives_json<Parts, Outer...>() && ...);
}

/// True if gossamer's own codecs can write a T and read it again. Unlike `json_codec<T>`, it
/// compiles for every type. `Outer` are the structs that contain the T.
template <class T, class... Outer>
constexpr bool survives_json() {
  if constexpr (is_one_of<T, bool, std::string, bytes, std::vector<std::byte>, std::monostate,
                          boost::json::value, boost::json::object, boost::json::array, Outer...> ||
                socketio::json_integer<std::conditional_t<std::is_const_v<T>, void, T>> ||
                is_one_of<T, float, double>) {
    return true;
  } else if constexpr (std::is_const_v<T> || !std::is_default_constructible_v<T> ||
                       !std::is_move_assignable_v<T>) {  // NOLINT(bugprone-branch-clone)
    return false;
  } else if constexpr (socketio::described_enum<T>) {
    return requires { json_codec<T>::uses_description; };
  } else if constexpr (socketio::described_struct<T>) {
    if constexpr (std::is_aggregate_v<T> && requires { json_codec<T>::uses_description; }) {
      return members_survive_json<T, Outer...>(socketio::members_of<T>());
    }
    return false;
  } else if constexpr (requires { typename json_parts<T>::type; }) {
    return parts_survive_json<Outer...>(static_cast<typename json_parts<T>::type*>(nullptr));
  } else if constexpr (socketio::text_map<T>) {
    return survives_json<typename T::mapped_type, Outer...>();
  } else if constexpr (socketio::value_list<T>) {
    return survives_json<typename T::value_type, Outer...>();
  } else {
    return false;
  }
}

/// True for types such as an actor's handle, whose `json_codec` works only in an actor's message.
template <class T>
inline constexpr bool is_only_for_messages = false;

/// Returns true if a T holds such a type. `Outer` are the structs that contain the T.
template <class T, class... Outer>
constexpr bool needs_message() {
  if constexpr (is_one_of<T, Outer...>) {
    return false;
  } else if constexpr (socketio::described_struct<T>) {
    return []<template <class...> class List, class... Members>(List<Members...>) {
      return requires { json_codec<T>::uses_description; } &&
             (needs_message<std::remove_cvref_t<decltype(std::declval<T&>().*Members::pointer)>, T,
                            Outer...>() ||
              ...);
    }(socketio::members_of<T>());
  } else if constexpr (requires { typename json_parts<T>::type; }) {
    return []<class... Parts>(std::tuple<Parts...>*) {
      return (needs_message<std::remove_const_t<Parts>, Outer...>() || ...);
    }(static_cast<json_parts<T>::type*>(nullptr));
  } else if constexpr (socketio::text_map<T> || socketio::value_list<T>) {
    return needs_message<typename T::value_type, T, Outer...>();
  } else {
    return is_only_for_messages<T>;
  }
}

struct data_type {
  const void* key = nullptr;
  std::string_view signature;  // The signature of a function, which contains the type's name.
  // Both functions are null if the type cannot move to another node. `read` returns null if the
  // JSON does not fit the type.
  std::string (*write)(const void* value, std::vector<bytes>& attachments) = nullptr;
  std::shared_ptr<void> (*read)(std::string_view json, std::span<const bytes>) = nullptr;
};
/// Registers a type. Always returns true, so that the call can initialise a static variable.
/// Runs on: any thread, also before `main`.
bool add_data_type(const data_type& type);
/// Notes that `nsp::attach` makes the objects of this type for each connection, so that they need
/// not move to another node.
/// Runs on: any thread.
void set_attached(const void* key);

template <class T>
[[nodiscard]] data_type describe_data() {
  data_type description{type_key<T>(), __PRETTY_FUNCTION__};
  if constexpr (survives_json<T>()) {
    description.write = [](const void* value, std::vector<bytes>& attachments) {
      return to_json(*static_cast<const T*>(value), &attachments);
    };
    description.read = [](std::string_view json,
                          std::span<const bytes> attachments) -> std::shared_ptr<void> {
      auto value = from_json<T>(json, attachments);
      return value ? std::make_shared<T>(std::move(*value)) : nullptr;
    };
  }
  return description;
}
template <class T>
inline const bool is_data_type = add_data_type(describe_data<T>());

/// Returns the `type_key` for data of a socket. Using this function also registers T before `main`,
/// because a session may arrive from another node before any client has connected here.
template <class T>
[[nodiscard]] const void* data_key() {
  static_cast<void>(&is_data_type<T>);
  return type_key<T>();
}

}  // namespace gossamer::detail
