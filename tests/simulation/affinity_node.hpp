// A simulated child of a Node application, with the production `key_table` as its service. The
// service also carries the notes with which two applications hand a key over.
#pragma once

#include "runtime/affinity/key_table.hpp"
#include "tests/simulation/service_node.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::simulation {

class affinity_node final : public service_node, private affinity::key_table::listener {
 public:
  /// A stopping node gives its application this time to hand its keys over.
  static constexpr milliseconds stop_time{400};

  /// Gets what the node reports. It must not call the node's table from these functions.
  class application {
   public:
    virtual void on_located(std::uint64_t number, affinity::lookup_result result,
                            const node_id& holder) = 0;
    virtual void on_taken(const std::string& key, const affinity::tenure& terms) = 0;
    virtual void on_displaced(const std::string& key, const node_id& holder, bool is_conflict) = 0;
    virtual void on_lapsed(const std::string& key) = 0;
    virtual void on_note(const node_id& sender, const affinity::key_change& note) = 0;
    virtual void on_stopping() = 0;
    /// Reports, once, that the node has released all keys or has crashed.
    virtual void on_ended() = 0;

   protected:
    ~application() = default;
  };

  affinity_node(environment& env, const boot_info& boot, const wired_options& options,
                time_point now, application& owner);
  ~affinity_node() override;

  void start(time_point now) override;
  void leave(time_point now) override;

  /// Runs `action` in a turn of this node. Only there may the table change, or a note be sent.
  void run_turn(time_point now, const std::function<void()>& action);
  void send_note(const node_id& target, const affinity::key_change& note);
  [[nodiscard]] affinity::key_table& table() { return table_; }
  [[nodiscard]] const cluster::roster& roster() const { return roster_; }

 private:
  struct service;

  void send(const node_id& target, const affinity::key_update& update) override;
  void on_located(std::uint64_t number, affinity::lookup_result result,
                  const node_id& holder) override;
  void on_taken(const std::string& key, const affinity::tenure& terms) override;
  void on_displaced(const std::string& key, const node_id& holder, bool is_conflict) override;
  void on_lapsed(const std::string& key) override { application_->on_lapsed(key); }
  void on_abandoned(std::size_t) override {}
  [[nodiscard]] std::uint64_t wall_time_us() const override { return machine_.wall_microseconds(); }

  void settle() override;
  void on_message(cluster::exchange_effects::delivery delivery) override;
  void on_unreadable(error_code error) override;
  [[nodiscard]] time_point load_wake() const override;

  const environment& machine_;
  application* application_;  // It is null after `on_ended`.
  affinity::key_table table_{*this};
  cluster::roster roster_;
  bool has_news_ = false;
  time_point flush_at_ = time_point::max();
  std::optional<time_point> ends_at_;
};

}  // namespace gossamer::simulation
