// What is on a node, for `gossamer counts`, `gossamer rooms` and `gossamer explain`: tables for
// people, and JSON for programs.
//
// Pure.
#pragma once

#include "runtime/node/node_port.hpp"

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

struct nsp_entry {
  std::string name;
  std::size_t sockets = 0;    // on this node
  std::size_t elsewhere = 0;  // on the other nodes
  std::size_t rooms = 0;      // on this node
};
struct room_entry {
  std::string nsp;
  std::string name;
  std::size_t sockets = 0;         // on this node
  std::vector<std::size_t> lanes;  // that have some
};

/// One server of a node. Any thread.
struct inventory {
  std::function<std::vector<nsp_entry>()> namespaces;
  std::function<std::vector<room_entry>()> rooms;
};

inline constexpr std::size_t rooms_shown_max = 1000;

/// `self` is the name of this node.
[[nodiscard]] std::string counts_text(std::span<const nsp_entry> all, const std::string& self,
                                      bool json);
/// The rooms with the most sockets first, at most `rooms_shown_max`.
[[nodiscard]] std::string rooms_text(std::vector<room_entry> all, const std::string& self,
                                     bool json);

/// A broadcast, as `gossamer explain emit` describes it.
struct emitted {
  std::string nsp = "/";
  std::vector<std::string> to;
  std::vector<std::string> except;
};
/// Reads `{"nsp":"/","to":["a"],"except":[]}`. Empty if it is something else.
[[nodiscard]] std::optional<emitted> read_emitted(std::string_view json);
/// Which nodes get it, and why. `here` are the rooms of this node; a namespace has no name.
[[nodiscard]] std::string explain_emit(const emitted& what, const std::string& self,
                                       std::span<const room_entry> here,
                                       std::span<const links::node_port::explained> others,
                                       bool json);

}  // namespace gossamer::detail
