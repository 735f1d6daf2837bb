// Carries out `gossamer actors` and `gossamer key TYPE/KEY`. The node that gets the command asks
// all other nodes for their singletons, pools and entities.
//
// Runs on: any thread.
// Limits: other nodes have 2 s to answer.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/control/actors_text.hpp"
#include "gateway/server/state_registry.hpp"

#include <functional>
#include <string>
#include <vector>

namespace gossamer::detail {

class actor_survey {
 public:
  actor_survey(const cluster_side& cluster, const state_registry& registry)
      : cluster_(cluster), registry_(registry) {}

  /// Answers the requests of other nodes from now on. It passes all other requests on to the
  /// table's present handler.
  void serve(server_core& table) const;
  [[nodiscard]] std::vector<actor_figures> own_figures() const;
  /// See `control::inventory::actors`.
  void ask(const std::string& path, const std::function<void(control::actor_list)>& done) const;

 private:
  using entry_list = std::vector<control::actor_entry>;
  void report(const std::string& path, const std::function<void(entry_list)>& done) const;

  const cluster_side& cluster_;
  const state_registry& registry_;
};

}  // namespace gossamer::detail
