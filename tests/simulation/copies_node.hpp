// A simulated node whose entities have copies: the production `sharding`, `record_node` and
// `entity_state`, connected as actors/entities does.
//
// A value is a text of marks. A request adds itself as a mark, unless it is `read`. `set N` also
// sets a timer, which adds `fired N`, and `cancel N` adds `cancelled N` if that timer was still
// set.
#pragma once

#include "runtime/entities/entity_state.hpp"
#include "runtime/entities/sharding.hpp"
#include "tests/simulation/model_lanes.hpp"
#include "tests/simulation/service_node.hpp"

#include <functional>
#include <map>

namespace gossamer::simulation {

[[nodiscard]] inline std::string mark_of(std::string_view text) {
  return "<" + std::string(text) + ">";
}

class copies_node final : public service_node,
                          private entities::sharding::driver,
                          private entities::record_node::driver {
 public:
  struct settings {
    std::size_t copies = 2;
    bool needs_quorum = false;
    std::size_t host_count = SIZE_MAX;  // The machines from this number on only call the entities.
    std::function<void(const std::string&)> wrong{};
    std::function<void(const std::string& timer)> fired{};
  };
  using reply_handler = std::function<void(entities::call_status, std::string_view value)>;

  copies_node(environment& env, const boot_info& boot, const wired_options& options, time_point now,
              const settings& how);
  ~copies_node() override;

  void start(time_point now) override;
  void leave(time_point now) override;
  void call(time_point now, const std::string& key, const std::string& request, reply_handler done);
  [[nodiscard]] bool is_host() const { return boot().machine < how_.host_count; }
  [[nodiscard]] bool is_leaving() const { return leaves_until_ != time_point::max(); }
  [[nodiscard]] const shards::shard_replication& copies() const { return records_.copies(); }

 private:
  using shard_index = shards::shard_index;
  struct entity;
  struct owner_service;
  struct record_service;
  struct shard_entities {
    std::uint64_t term = 0;
    bool is_restored = false;
    bool is_blocked = false;
    bool is_stopping = false;
    std::map<std::string, std::shared_ptr<entity>> all;
  };

  void send(const node_id& to, const entities::entity_message& message) override;
  void execute(const entities::call_ticket& ticket, shard_index shard,
               entities::entity_call call) override;
  void on_served(shard_index shard, std::uint64_t term) override;
  void stop_shard(shard_index shard) override;
  void import(shard_index shard, bytes moved) override;
  void reload(shard_index) override {}
  void on_finished(std::uint64_t number, entities::call_status status, bytes answer) override;
  [[nodiscard]] std::uint64_t wall_microseconds() override { return machine_.wall_microseconds(); }

  void send(const node_id& to, bytes encoded) override;
  void on_written(shard_index shard, entities::write_result result) override;
  void restore(shard_index shard, std::vector<entities::record_value> all) override;
  void suspend(shard_index shard, bool is_blocked) override;

  [[nodiscard]] bool has_lease() const { return owners_.owners().roster().votes.may_keep(); }
  entities::record_node& use_records();
  /// Runs `step` on the shard's lane, and then lets its entities proceed.
  void on_table(shard_index shard, std::function<void(shard_entities&)> step);
  void proceed(shard_index shard);
  entity& entity_of(const std::string& key);
  void go_on_leaving();

  void settle() override;
  void on_message(cluster::exchange_effects::delivery d) override {
    exchange().consumed(d.from, d.place, now());
  }
  void on_unreadable(error_code why) override { how_.wrong(why.message()); }
  [[nodiscard]] time_point load_wake() const override;

  environment& machine_;
  const settings& how_;
  entities::sharding owners_{*this, {}, /*is_durable=*/true};
  entities::record_node records_;
  model_lanes to_lanes_{*this, 4};
  model_lanes from_lanes_{*this, 4};
  std::array<shard_entities, shards::shard_count> shards_;
  std::map<std::uint64_t, reply_handler> callers_;
  std::uint64_t last_call_ = 0;
  time_point tick_at_ = time_point::max();
  time_point timers_at_;
  time_point timers_held_until_;
  time_point leaves_until_ = time_point::max();
  bool is_flushing_ = false;
  bool is_gone_ = false;
};

}  // namespace gossamer::simulation
