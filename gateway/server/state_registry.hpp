// The entity types, presences, histories and revocations of a server, and the handover of its
// entities, sessions and keys to other nodes when it stops.
//
// Runs on: any thread, except where marked.
// Owns: the hosts of the entity types and presences, together with the program's handles.
// Limits: 1024 entity types and 1024 presences. Neither can be added once the server drains.
#pragma once

#include "actors/blocking_pool.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/server/readiness.hpp"
#include "gossamer/history.hpp"
#include "gossamer/log.hpp"
#include "gossamer/presence.hpp"
#include "runtime/revocation/list_kind.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace gossamer::detail {

struct entity_definition;
class entity_driver;
class clock_service;
class revocation_file;

class state_registry {
 public:
  state_registry(const server_core& table, cluster_side& cluster, const readiness& ready,
                 blocking_pool& blocking, milliseconds handover_time, const logger& log)
      : table_(table),
        cluster_(cluster),
        ready_(ready),
        blocking_(blocking),
        handover_time_(handover_time),
        log_(log) {}

  /// Errors: throws std::invalid_argument if the name is taken or the limit is reached, and
  /// std::logic_error once the server drains.
  [[nodiscard]] std::shared_ptr<entity_driver> add_entities(entity_definition type);
  /// Errors: as `add_entities`; also std::invalid_argument for a bad `name` or `linger`.
  [[nodiscard]] std::shared_ptr<presence_driver> add_presence(std::string name,
                                                              const presence_options& how);
  /// Call it once, when the server has its node, and before the other functions.
  void watch_clocks();
  /// How far the member that differs most is ahead of this node.
  [[nodiscard]] duration clock_skew() const;
  /// Errors: as the constructor of `revocations`.
  [[nodiscard]] std::shared_ptr<revocation_driver> add_revocations(
      const revocation::list_kind& kind, std::size_t users_max, cluster_handle members,
      const std::string& state_dir);
  /// Errors: as the constructor of `history`. The options must be valid.
  [[nodiscard]] std::shared_ptr<history_driver> add_history(const nsp_ref& in, history_options how,
                                                            ops::metrics& shown_in);
  [[nodiscard]] std::vector<std::shared_ptr<entity_driver>> entity_types() const;

  /// Takes no more sessions from other nodes, and begins to move the entities and histories away.
  void begin_handover();
  /// Waits up to `handover_time` for other nodes to take the sessions and entities. The remaining
  /// entities then have the rest of that time, or `at_most` if that is longer, to be saved.
  /// Returns `entities NAME` for each type whose entities were not all saved.
  /// Runs on: a thread that is not a lane.
  [[nodiscard]] std::vector<std::string> finish_handover(milliseconds at_most);
  /// Ends the presences, histories and revocations. Waits for the rest of `handover_time`, or 1 s,
  /// until other nodes have the last two. Runs on: a thread that is not a lane.
  void close_lists();

 private:
  void close_histories(time_point until);

  const server_core& table_;
  cluster_side& cluster_;
  const readiness& ready_;
  blocking_pool& blocking_;
  const milliseconds handover_time_;
  time_point handover_ends_at_;  // only for the thread that stops the server
  const logger& log_;
  mutable std::mutex mutex_;  // guards the members below
  std::vector<std::shared_ptr<entity_driver>> entities_;
  std::vector<std::shared_ptr<presence_driver>> presences_;
  std::vector<std::pair<nsp_ref, std::shared_ptr<history_driver>>> histories_;
  std::shared_ptr<clock_service> clocks_;
  // A list has no file without a state folder.
  std::vector<std::pair<std::shared_ptr<revocation_driver>, std::shared_ptr<revocation_file>>>
      revocations_;
};

}  // namespace gossamer::detail
