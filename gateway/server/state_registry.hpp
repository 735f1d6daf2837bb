// Keeps a server's services, which share state with other nodes: its entity types, presences,
// histories and revocations. When the server stops, the registry hands its entities, sessions and
// owned keys over to other nodes, in the right order.
//
// Runs on: any thread, except where marked.
// Owns: the drivers of these services, together with the program's handles.
// Limits: 1024 entity types and 1024 presences. Neither can be added once the server drains (closes
// its clients for a stop).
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

  /// Starts the service for a type of entities.
  /// Errors: throws std::invalid_argument if the name is taken or the limit is reached, and
  /// std::logic_error once the server drains.
  [[nodiscard]] std::shared_ptr<entity_driver> add_entities(entity_definition type);
  /// Starts the service for a presence.
  /// Errors: as `add_entities`; also std::invalid_argument for a bad `name` or `linger`.
  [[nodiscard]] std::shared_ptr<presence_driver> add_presence(std::string name,
                                                              const presence_options& options);
  /// Starts comparing this node's wall clock with those of other nodes. Call it once, when the
  /// server has its node, and before the other functions.
  void watch_clocks();
  /// Starts the service for the database in `settings.store`. Call it once, before any `add_`
  /// function. `stop_server` is called if the cluster has another database.
  void open_store(const options& settings, ops::metrics& metrics,
                  std::function<void()> stop_server);
  /// Returns the reason why the database keeps the server unready, or null.
  [[nodiscard]] const char* store_obstacle() const;
  /// Returns how far the wall clock that differs most from this node's is ahead of it.
  [[nodiscard]] duration clock_skew() const;
  /// Starts the service for a list of revocations. Errors: as the constructor of `revocations`.
  [[nodiscard]] std::shared_ptr<revocation_driver> add_revocations(
      const revocation::list_kind& kind, std::size_t users_max, cluster_handle members,
      const std::string& state_dir);
  /// Starts the history of a namespace. The options must be valid.
  /// Errors: as the constructor of `history`.
  [[nodiscard]] std::shared_ptr<history_driver> add_history(const nsp_ref& nsp,
                                                            history_options options,
                                                            ops::metrics& metrics);
  [[nodiscard]] std::vector<std::shared_ptr<entity_driver>> entity_types() const;
  /// Returns the number of shards whose copies the starting node still waits for.
  [[nodiscard]] std::size_t awaited_count() const;

  /// Takes no more sessions from other nodes, and begins to move the entities and histories away.
  void begin_handover();
  struct handover_report {
    std::vector<std::string> unsaved;  // `entities NAME` for each type that was not fully saved.
    std::vector<std::string> lost;     // The state that only this node had, and that nobody took.
  };
  /// Lets all services leave, and closes them. The entities that nobody has taken are saved for
  /// as long as saves succeed, and get at least `timeout`. Runs on: a thread that is not a lane.
  [[nodiscard]] handover_report finish_handover(milliseconds timeout);

 private:
  /// Returns the services of the type Driver. The caller holds `mutex_`.
  template <class Driver>
  [[nodiscard]] std::vector<std::shared_ptr<Driver>> all_of_kind() const;
  [[nodiscard]] service_list services() const;
  [[nodiscard]] handover_report save_entities(handover_wait& wait, time_point not_before);

  const server_core& table_;
  cluster_side& cluster_;
  const readiness& ready_;
  blocking_pool& blocking_;
  const milliseconds handover_time_;
  const logger& log_;
  std::shared_ptr<store_service> store_;  // It is constant once the server is made.
  mutable std::mutex mutex_;              // It guards the members below.
  service_list services_;
  std::shared_ptr<clock_service> clocks_;
  std::vector<nsp_ref> observed_;  // The namespaces that have a history as their observer.
};

}  // namespace gossamer::detail
