// Selects the sockets of a namespace for an operation. A selection consists of room names, so it
// means the same on every node.
#pragma once

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer {

/// One room or several.
struct room_names {
  room_names(std::string name) : names{std::move(name)} {}                     // NOLINT
  room_names(std::vector<std::string> several) : names(std::move(several)) {}  // NOLINT
  /// Accepts `{"a", "b"}`. The names may have different types, such as a string_view.
  template <std::convertible_to<std::string_view>... Names>
  room_names(const Names&... several) : names{std::string(several)...} {}  // NOLINT
  /// Accepts a variable whose type is an initializer_list.
  template <std::same_as<std::initializer_list<std::string>> List>
  room_names(const List& several) : names(several) {}  // NOLINT
  std::vector<std::string> names;
};

}  // namespace gossamer

namespace gossamer::cluster {

/// The members of any room in `rooms` (all sockets if it is empty) that are in no room of `except`.
/// A socket's id is also the name of one of its rooms.
struct selection {
  std::vector<std::string> rooms;
  std::vector<std::string> except;
  bool operator==(const selection&) const = default;
};

}  // namespace gossamer::cluster
