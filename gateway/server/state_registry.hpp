// The entity types, presences, histories and revocations of a server, and the handover of its
// entities, sessions and keys to other nodes when it stops.
//
// Runs on: any thread, except where marked.
// Owns: the drivers of these services, together with the program's handles.
// Limits: 1024 entity types and 1024 presences. Neither can be added once the server drains.
#pragma once

#include "actors/handlers/blocking_pool.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/server/handover_wait.hpp"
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
class store_service;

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
                                                              const presence_options& options);
  /// Call it once, when the server has its node, and before the other functions.
  void watch_clocks();
  /// The same, if the options have a store. See `store_service`.
  void open_store(const options& settings, ops::metrics& metrics,
                  std::function<void()> stop_server);
  [[nodiscard]] const char* store_obstacle() const;
  /// How far the member that differs most is ahead of this node.
  [[nodiscard]] duration clock_skew() const;
  /// Errors: as the constructor of `revocations`.
  [[nodiscard]] std::shared_ptr<revocation_driver> add_revocations(
      const revocation::list_kind& kind, std::size_t users_max, cluster_handle members,
      const std::string& state_dir);
  /// Errors: as the constructor of `history`. The options must be valid.
  [[nodiscard]] std::shared_ptr<history_driver> add_history(const nsp_ref& nsp,
                                                            history_options options,
                                                            ops::metrics& metrics);
  [[nodiscard]] std::vector<std::shared_ptr<entity_driver>> entity_types() const;
  /// See `service_driver::awaited_count`.
  [[nodiscard]] std::size_t awaited_count() const;

  /// Takes no more sessions from other nodes, and begins to move the entities and histories away.
  void begin_handover();
  struct handover_report {
    std::vector<std::string> unsaved;  // `entities NAME` for each type that was not saved whole
    std::vector<std::string> lost;     // See `handover_wait`.
  };
  /// Lets all services leave, and closes them. The entities that nobody has taken get at least
  /// `timeout` to be saved. Runs on: a thread that is not a lane.
  [[nodiscard]] handover_report finish_handover(milliseconds timeout);

 private:
  /// Call it with the mutex.
  template <class Driver>
  [[nodiscard]] std::vector<std::shared_ptr<Driver>> all_of_kind() const;
  [[nodiscard]] service_list services() const;
  [[nodiscard]] std::vector<std::string> save_entities(time_point until);

  const server_core& table_;
  cluster_side& cluster_;
  const readiness& ready_;
  blocking_pool& blocking_;
  const milliseconds handover_time_;
  const logger& log_;
  std::shared_ptr<store_service> store_;  // constant once the server is made
  mutable std::mutex mutex_;              // guards the members below
  service_list services_;
  std::shared_ptr<clock_service> clocks_;
  std::vector<nsp_ref> observed_;  // by the histories
  std::vector<std::shared_ptr<revocation_file>> files_;
};

}  // namespace gossamer::detail
