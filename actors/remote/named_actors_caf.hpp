// The actors that have names, on this node and on others.
//
// Joins what `actor_names` knows by numbers to CAF: the handles of this node's actors, which a name
// keeps alive, and the actor system of each member.
//
// Runs on: any thread.
#pragma once

#include "actors/remote/actor_names.hpp"
#include "gossamer/ids.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/node_id.hpp>

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::detail {

class named_actors {
 public:
  /// Tells the members of a change here. The changes come in order. It must not call this object.
  using teller = std::function<void(const named_actor& changed)>;
  explicit named_actors(teller announce) : announce_(std::move(announce)) {}

  // -- of this node -------------------------------------------------------------------------------

  /// True if the actor had no name before.
  /// Errors: throws std::invalid_argument if there are too many names.
  bool add(const std::string& name, const caf::strong_actor_ptr& actor);
  void remove(const std::string& name);
  /// The actor has ended.
  void remove_all(caf::actor_id actor);
  /// All of them, without telling anybody.
  void release_all();
  void each(const std::function<void(const named_actor&)>& visit) const;

  // -- of all nodes -------------------------------------------------------------------------------

  struct holders {
    caf::actor_id local_actor = 0;  // 0: none
    std::vector<std::pair<caf::node_id, caf::actor_id>> elsewhere;
  };
  /// Each node lists the others in an order of its own, so that they do not all ask the same one.
  [[nodiscard]] holders find(const std::string& name) const;

  /// This node has another id now.
  void renewed(const node_id& self);
  /// The member has this actor system, and begins to tell its names. Returns the system that it had
  /// before, if any.
  caf::node_id begin(const node_id& member, const caf::node_id& system_id);
  void hear(const node_id& member, std::vector<named_actor> names);
  /// The member has told all its names.
  void complete(const node_id& member);
  /// Returns the actor system that it had, if any.
  caf::node_id forget(const node_id& member);
  void forget_members();
  /// Nothing if the member has not told it.
  [[nodiscard]] caf::node_id system_of(const node_id& member) const;
  [[nodiscard]] std::optional<node_id> member_with(const caf::node_id& system_id) const;

 private:
  /// It stays here, without a handle, while an actor that has lost its names is alive.
  struct handle_and_names {
    caf::strong_actor_ptr handle;
    std::size_t name_count = 0;
  };
  [[nodiscard]] caf::strong_actor_ptr take_name_from(caf::actor_id actor);

  const teller announce_;
  mutable std::shared_mutex mutex_;
  node_id self_;
  actor_names names_;
  std::map<caf::actor_id, handle_and_names> handles_;
  std::map<node_id, caf::node_id> systems_;  // of the members that have told it
};

}  // namespace gossamer::detail
