// The names of actors on all nodes.
//
// Pure. Each node tells the others all names of its actors when they meet, and then each change. So
// every node knows all names, and finds one without asking.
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

/// The actor has the name. 0: no actor of that node has it.
struct named_actor {
  std::string name;
  std::uint64_t actor = 0;
  bool operator==(const named_actor&) const = default;
};

class actor_names {
 public:
  static constexpr std::size_t names_max = 65'536;
  static constexpr std::size_t name_bytes_max = 256;

  // -- of this node -------------------------------------------------------------------------------

  /// Takes the name from the actor that had it. False if there are too many names.
  [[nodiscard]] bool put(const std::string& name, std::uint64_t actor);
  /// False if there is no such name.
  [[nodiscard]] bool remove(const std::string& name);
  /// The actor has ended. Returns the names that it had.
  [[nodiscard]] std::vector<std::string> remove_all(std::uint64_t actor);
  [[nodiscard]] const std::map<std::string, std::uint64_t>& own() const { return own_names_; }

  // -- of others ----------------------------------------------------------------------------------

  /// The node begins to tell all its names.
  void begin(const node_id& node) { incomplete_[node].clear(); }
  /// The node tells a name, or a change.
  void hear(const node_id& node, named_actor update);
  /// The node has told all. What it did not repeat is forgotten.
  void complete(const node_id& node);
  void forget(const node_id& node);

  struct holder {
    node_id node;
    std::uint64_t actor = 0;
    bool operator==(const holder&) const = default;
  };
  /// The actors of other nodes with this name, by node.
  [[nodiscard]] std::vector<holder> find(const std::string& name) const;

 private:
  using names = std::map<std::string, std::uint64_t>;
  static void change(names& table, named_actor update);

  names own_names_;
  std::set<std::pair<std::uint64_t, std::string>> by_actor_;  // the same pairs
  std::map<node_id, names> others_;
  std::map<node_id, names> incomplete_;  // not complete yet
};

}  // namespace gossamer::detail
