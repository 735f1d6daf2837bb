// The actors that have names, on this node and on others.
//
// `actor_names` knows actors only by number. This class adds a lock and CAF's side: the handles of
// this node's actors, which a name keeps alive, and CAF's id of each member's actor system.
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
  /// Tells the other nodes that a name of this node has changed. It gets the changes in order, and
  /// must not call this object.
  using teller = std::function<void(const named_actor& changed)>;
  explicit named_actors(teller announce) : announce_(std::move(announce)) {}
  /// The listener is called after each change on any node, and must not call this object. An empty
  /// name stands for all names.
  using change_listener = std::function<void(const std::string& name)>;
  void add_listener(change_listener listener);

  // -- the names on this node ---------------------------------------------------------------------

  /// Gives the name to the actor. Returns true if the actor has never had a name.
  /// Errors: throws std::invalid_argument if there are too many names.
  bool add(const std::string& name, const caf::strong_actor_ptr& actor);
  void remove(const std::string& name);
  /// Removes all names of an actor that has ended.
  void remove_all(caf::actor_id actor);
  /// Releases the handles of all named actors, without telling other nodes.
  void release_all();
  void each(const std::function<void(const named_actor&)>& visit) const;

  // -- the names on all nodes ---------------------------------------------------------------------

  struct holders {
    caf::actor_id local_actor = 0;  // 0 if no actor of this node has the name.
    std::vector<std::pair<caf::node_id, caf::actor_id>> elsewhere;
  };
  /// Returns the actors with this name. Each node sorts the remote actors in an order of its own,
  /// so that not all nodes choose the same actor.
  [[nodiscard]] holders find(const std::string& name) const;

  /// Sets this node's id, from which the order of `find` is derived.
  void renewed(const node_id& self);
  /// Starts a new list of the member's names, and notes its actor system. Returns the member's
  /// previous actor system, or an empty id.
  caf::node_id begin(const node_id& member, const caf::node_id& system_id);
  void hear(const node_id& member, std::vector<named_actor> names);
  /// Replaces the member's old list of names with the list that `begin` has started.
  void complete(const node_id& member);
  /// Forgets a member and its names. Returns its actor system, or an empty id.
  caf::node_id forget(const node_id& member);
  /// Returns the member's actor system, or an empty id before `begin`.
  [[nodiscard]] caf::node_id system_of(const node_id& member) const;
  [[nodiscard]] std::optional<node_id> member_with(const caf::node_id& system_id) const;

 private:
  /// The entry of an actor that has lost all its names stays, without a handle, until the actor
  /// ends.
  struct handle_and_names {
    caf::strong_actor_ptr handle;
    std::size_t name_count = 0;
  };
  /// Counts one name less for the actor. Returns its handle if that was its last name.
  [[nodiscard]] caf::strong_actor_ptr take_name_from(caf::actor_id actor);

  void notify(const std::string& name) const;

  const teller announce_;
  mutable std::shared_mutex mutex_;
  std::vector<change_listener> listeners_;
  node_id self_;
  actor_names names_;
  std::map<caf::actor_id, handle_and_names> handles_;
  std::map<node_id, caf::node_id> systems_;  // The actor system of each member, from `begin`.
};

}  // namespace gossamer::detail
