// Finds the actors with a given name on all nodes. An actor is a number here, which is unique on
// its node.
//
// Pure. Two nodes send each other the names of all their actors when they meet, and then each
// change. So every node knows all names, and finds an actor without asking.
//
// Limits: `names_max` names of each node; `name_bytes_max`.
#pragma once

#include "gossamer/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// A name and its actor on one node. The actor 0 means that no actor of that node has the name.
struct named_actor {
  std::string name;
  std::uint64_t actor = 0;
  bool operator==(const named_actor&) const = default;
};

class actor_names {
 public:
  static constexpr std::size_t names_max = 65'536;
  static constexpr std::size_t name_bytes_max = 256;

  // -- the names on this node ---------------------------------------------------------------------

  /// Gives the name to `actor`, even if another actor had it. Returns false if there are too many
  /// names.
  [[nodiscard]] bool put(const std::string& name, std::uint64_t actor);
  /// Removes a name. Returns false if there is no such name.
  [[nodiscard]] bool remove(const std::string& name);
  /// Removes and returns all names of an actor that has ended.
  [[nodiscard]] std::vector<std::string> remove_all(std::uint64_t actor);
  [[nodiscard]] const std::map<std::string, std::uint64_t>& own() const { return own_names_; }

  // -- the names on other nodes -------------------------------------------------------------------

  /// Starts a new list of all names of `node`. Its old list stays valid until `complete`.
  void begin(const node_id& node) { incomplete_[node].clear(); }
  /// Applies one name or change of `node`: to its new list if one is begun, or else to its valid
  /// list.
  void hear(const node_id& node, named_actor update);
  /// Replaces the node's old list with its new list.
  void complete(const node_id& node);
  void forget(const node_id& node);

  struct holder {
    node_id node;
    std::uint64_t actor = 0;
    bool operator==(const holder&) const = default;
  };
  /// Returns the actors of other nodes that have this name, ordered by node.
  [[nodiscard]] std::vector<holder> find(const std::string& name) const;

 private:
  using names = std::map<std::string, std::uint64_t>;
  static void change(names& table, named_actor update);

  names own_names_;
  std::set<std::pair<std::uint64_t, std::string>> by_actor_;  // The inverse of `own_names_`.
  std::map<node_id, names> others_;
  std::map<node_id, names> incomplete_;  // The lists between `begin` and `complete`.
};

}  // namespace gossamer::detail
