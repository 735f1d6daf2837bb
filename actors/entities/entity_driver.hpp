// Brings the calls for one entity type to their entities, on whichever node and lane these live.
// Keys are divided into *shards*. The pure `sharding` decides on the service lane which node serves
// a shard, and each lane has an `entity_table` for its part of the shards.
//
//     caller's lane ──> service lane ══> the owner's service lane ──> the shard's entity_table
//
// A call that stays on this node takes a *shortcut*, and so does its answer: the lane runs the step
// of `sharding` itself, under a lock. So it wakes no third thread. No shortcut is taken while any
// step waits for the service lane, so that all steps keep their order.
//
// A node of a cluster *hosts* the type from the application's first handler on. Until then it only
// calls the type.
//
// Runs on: any thread, except where marked.
// Owns: the tables. The driver lives until `close`, and then as long as the application has a
// handle.
#pragma once

#include "actors/entities/entity_copies.hpp"
#include "actors/entities/entity_table.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

class entity_driver final : public node::service_driver,
                            public entity_table::owner,
                            private entities::sharding::driver {
 public:
  using blocking_runner = entity_store::blocking_runner;

  /// `nodes` is null without a cluster.
  /// Errors: throws std::invalid_argument for a bad name or option.
  entity_driver(entity_definition type, lane_group& lanes,
                const std::shared_ptr<cluster::service_channel>& nodes,
                blocking_runner run_blocking);
  ~entity_driver() override = default;
  /// Creates the tables and starts the service. Call it once, before all other functions.
  void start();

  void add_handler(std::string_view event, entity_handler handler);
  [[nodiscard]] error_code call(entities::entity_call outgoing, reply_handler done) override;

  /// Refuses calls, stops the entities, also those that are on their way here, and then calls
  /// `done` on some lane.
  void save_all(std::function<void()> done);
  /// Ends the remaining entities without saving, and destroys the handlers. Call it while the lanes
  /// run.
  void close() override;

  [[nodiscard]] const entity_definition& definition() const override { return type_; }
  /// Returns null if the type has only one copy or a store, or the server has no cluster.
  [[nodiscard]] const entity_copies* copies() const { return copies_.get(); }
  [[nodiscard]] bool has_handlers() const { return has_handlers_; }
  /// Calls `done` on a lane with the result of `entity_table::has`.
  void locate(const std::string& key, std::function<void(std::optional<bool>)> done) {
    const shards::shard_index shard = shards::shard_of(key);
    post_to_table(shard, key.size(), [shard, key, done = std::move(done)](entity_table& table) {
      done(table.has(shard, key));
    });
  }

  /// The calls that this node's entities have taken and not answered.
  std::atomic<std::size_t> open_calls{0};

 private:
  friend class entity_copies;
  static constexpr std::size_t post_cost = 128;

  struct caller {
    std::shared_ptr<lane> home;
    reply_handler done;
  };
  /// Calls `step(now)` on the service lane, under the core's lock.
  template <class Step>
  post_result post_to_service(Step step, std::size_t cost_bytes = 64,
                              post_kind kind = post_kind::control);
  /// Calls `step(now)` at once, under the core's lock, if a shortcut may be taken and
  /// `stays_here()` is true. Otherwise it returns false.
  template <class Test, class Step>
  [[nodiscard]] bool takes_shortcut(const Test& stays_here, const Step& step);
  void begin_call(entities::entity_call outgoing, caller origin, time_point now);
  /// Calls `step(table)` on the lane that has the shard's entities.
  template <class Step>
  void post_to_table(shards::shard_index shard, std::size_t cost_bytes, Step step) {
    const std::size_t index = shard % lanes_.size();
    (void)lanes_[index]->post([this, self = shared_from_this(), index,
                               step = std::move(step)]() mutable { step(*tables_[index]); },
                              post_cost + cost_bytes);
  }
  static void answer(caller origin, entities::call_status status, bytes values);
  void set_handler(std::string_view event, entity_handler handler);
  [[nodiscard]] error_code run_blocking(std::function<void()> work);

  // Run on: the service lane.
  [[nodiscard]] time_point turn(time_point now) override;
  void host();
  void find_due_keys();
  void answer_leave_notices();
  void close_tables(std::function<void()> done);
  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override;
  void on_lost(const node_id& peer_id) override;
  void on_pause() override;
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }
  /// Returns the roster with the verdict that applies to this type.
  [[nodiscard]] cluster::roster adapted(cluster::roster members) const;
  [[nodiscard]] bool is_listed() const override { return is_host_; }
  [[nodiscard]] bool keeps_copies() const { return is_host_ && has_copies(); }
  void on_begin_leave() override;
  void on_leave() override { closes_when_left_ = true; }
  [[nodiscard]] bool has_left() const override;
  [[nodiscard]] std::optional<node::leftover> left_over() const override;
  void send(const node_id& target, const entities::entity_message& message) override;
  void execute(const entities::call_ticket& ticket, shards::shard_index shard,
               entities::entity_call call) override;
  void on_served(shards::shard_index shard, std::uint64_t term) override;
  void on_reassigned(shards::shard_index shard) override;
  void stop_shard(shards::shard_index shard) override;
  void import(shards::shard_index shard, bytes moved) override;
  void reload(shards::shard_index shard) override;
  void on_finished(std::uint64_t number, entities::call_status status, bytes values) override;
  [[nodiscard]] std::uint64_t wall_microseconds() override;

  // The tables call these functions of `entity_table::owner`.
  [[nodiscard]] std::shared_ptr<const entity_handler> handler(
      std::string_view event) const override;
  [[nodiscard]] error_code use_store(entity_access request) override;
  void on_entity_closed() override { on_progress(); }
  void on_executed(const entities::call_ticket& ticket, entities::call_status status,
                   bytes values) override;
  void on_stopped(shards::shard_index shard, std::vector<bytes> parts) override;
  void renew(shards::shard_index shard, std::uint64_t term) override;
  void copy(shards::shard_index shard, entities::record_write write) override;
  [[nodiscard]] bool has_copies() const override { return copies_ != nullptr; }
  [[nodiscard]] bool may_fire_timers(time_point now) const override;

  const entity_definition type_;
  std::shared_ptr<entity_copies> copies_;  // Null with one copy or a store, or without a cluster.
  std::vector<std::shared_ptr<lane>> lanes_;
  std::vector<std::unique_ptr<entity_table>> tables_;  // One table for each lane.
  const blocking_runner run_blocking_;
  const bool is_stepped_;
  std::atomic<time_point> timers_held_until_{};
  std::atomic<bool> has_lease_{true};
  std::atomic<bool> has_handlers_{false};
  std::atomic<bool> is_leaving_{false};
  std::atomic<bool> is_closed_{false};
  std::atomic<bool> is_cleared_{false};

  mutable std::shared_mutex mutex_;
  std::map<std::string, std::shared_ptr<const entity_handler>, std::less<>> handlers_;

  std::atomic<std::size_t> queued_step_count_{0};  // The steps that wait for the service lane.
  /// It guards the next four members. Only the service lane changes `core_.owners()`, and so may
  /// read that without the lock.
  mutable std::recursive_mutex core_mutex_;
  entities::sharding core_;
  std::unordered_map<std::uint64_t, caller> callers_;
  std::uint64_t last_call_ = 0;
  time_point turn_at_ = time_point::max();  // The service lane calls `turn` by this time.

  // After `start`, only the service lane uses the members below.
  bool is_host_;
  bool has_peers_ = false;
  time_point find_due_at_ = time_point::max();
  std::size_t import_count_ = 0;  // The arrived parts whose entities have not begun their copies.
  std::set<node_id> leaving_peers_;  // Their leave notices wait for an answer.
  bool closes_when_left_ = false;
  std::function<void()> when_settled_;  // Runs once no shard moves from or to this node.
};

}  // namespace gossamer::detail
