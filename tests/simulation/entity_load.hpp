// The entities of a simulated node: the production `sharding` with a model of its host, which
// follows actors/entities/entity_actor_caf.hpp. Each shard belongs to one of two lanes. A load or
// save takes no time.
#pragma once

#include "runtime/entities/entity_merge.hpp"
#include "runtime/entities/sharding.hpp"
#include "runtime/node/service_hub.hpp"
#include "tests/simulation/entity_ledger.hpp"
#include "tests/simulation/entity_store.hpp"
#include "tests/simulation/model_lanes.hpp"
#include "tests/simulation/wired_node.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>

namespace gossamer::simulation {

class entity_load final : public cluster::service, private entities::sharding::driver {
 public:
  static constexpr const char* name = "entities";
  /// The state of this entity needs several parts of a service's message.
  static constexpr const char* large_key = "large";

  struct entity {
    entity_ledger::state calls;
    entities::entity_copy copy;
    bool has_state = false;  // If not, it only remembers the fence that has failed.
    [[nodiscard]] std::span<const std::uint64_t> unsaved() const {
      return std::span(calls).last(copy.unsaved_calls);
    }
  };

  /// `store` may be null.
  entity_load(wired_node& owner, environment& env, gossamer::node::service_hub& hub,
              entity_ledger& calls, const entities::call_limits& limits, entity_store* store);
  ~entity_load() override;

  void call(const std::string& key);
  void leave();
  /// The service has ended, and with it the entities that are left.
  void close();

  /// Does what is due.
  void keep_up();
  [[nodiscard]] time_point wake() const;

  /// False when a leaving node has given away its shards.
  [[nodiscard]] bool takes_calls() const { return !is_closed_ && !core_.owners().has_left(); }
  [[nodiscard]] bool has_left() const { return core_.has_left(); }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }
  [[nodiscard]] bool is_listed() const override { return is_host; }
  [[nodiscard]] bool is_idle() const { return open_count_ == 0 && wake() == time_point::max(); }
  /// True if it serves a shard or has entities.
  [[nodiscard]] bool has_shards() const;
  [[nodiscard]] const cluster::roster& roster() const { return roster_; }
  /// The entities with a state in the shards that it serves.
  [[nodiscard]] std::map<std::string, entity> served() const;

  bool is_host = true;
  /// Called before the ledger hears of new terms.
  std::function<void()> before_serving;

 private:
  void on_roster(const cluster::roster& now) override;
  void on_message(const node_id& from, bytes message) override;
  void on_lost(const node_id& who) override;

  void send(const node_id& to, const entities::entity_message& message) override;
  void execute(const entities::call_ticket& ticket, shards::shard_index shard,
               entities::entity_call call) override;
  void stop_shard(shards::shard_index shard) override;
  void import(shards::shard_index shard, bytes entities) override;
  void reload(shards::shard_index shard) override;
  void on_finished(std::uint64_t number, entities::call_status status, bytes answer) override;
  std::uint64_t wall_microseconds() override { return env_.wall_microseconds(); }

  void add_task(shards::shard_index shard, std::function<void()> what);
  [[nodiscard]] entities::call_status run(shards::shard_index shard,
                                          const entities::entity_call& call);
  /// If the store refuses, the entity loses its state and the shard gets a new term.
  bool save(shards::shard_index shard, const std::string& key, entity& one);
  void unload(shards::shard_index shard);
  void merge(entity& present, entity arrived);
  void report_terms();
  void end_service();

  wired_node& node_;
  environment& env_;
  gossamer::node::service_hub& hub_;
  entity_ledger& calls_;
  entity_store* const store_;
  const std::size_t machine_;
  entities::sharding core_;
  cluster::roster roster_;
  std::map<shards::shard_index, std::map<std::string, entity>> shards_;
  std::array<std::uint64_t, shards::shard_count> terms_{};  // as the ledger knows them
  model_lanes lanes_{node_, 1};
  std::size_t open_count_ = 0;
  bool is_closed_ = false;
};

}  // namespace gossamer::simulation
