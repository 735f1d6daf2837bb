// A simulated node with the production `room_history::history_node` as its service, and a
// `reader_table` on each lane. It connects them as actors/history does.
#pragma once

#include "runtime/history/memory/history_node.hpp"
#include "tests/simulation/history_ledger.hpp"
#include "tests/simulation/model_lanes.hpp"
#include "tests/simulation/service_node.hpp"

#include <array>
#include <functional>
#include <memory>

namespace gossamer::simulation {

class history_node final : public service_node, private room_history::history_node::driver {
 public:
  static constexpr seconds leave_time_max{20};

  /// `on_end` is called when the process ends. Its readers must live until then.
  history_node(environment& env, const boot_info& boot, const wired_options& options,
               time_point now, history_ledger& seen, std::function<void()> on_end);
  ~history_node() override;

  void start(time_point now) override;
  void leave(time_point now) override;

  void call(time_point now, room_history::request what, room_history::reply_handler done);
  /// Joins with the reader's state, and then replays from the start in `from`, if that has one.
  void add(time_point now, history_reader& who, const room_history::reader_state& from);
  void remove(time_point now, history_reader& who);

  [[nodiscard]] bool takes_clients() const { return stage_ == stage::serving && has_joined(); }
  [[nodiscard]] const room_history::history_node& logs() const { return logs_; }

 private:
  enum class stage : std::uint8_t { serving, handing_over, flushing, gone };
  struct service;
  struct lane;

  void send(const node_id& to, bytes encoded) override;
  void deliver(room_history::push news) override;
  void on_progress_report(const room_history::progress& what) override;
  void on_other_limits(const room_history::shared_limits&) override {
    seen_.wrong("equal limits differ");
  }
  void on_interrupted(room_history::shard_index shard) override;
  [[nodiscard]] time_point to_local(const node_id& of, time_point remote) const override {
    return core().exchange().to_local(of, remote, now());
  }

  /// Sets the time, and asks for a tick.
  room_history::history_node& use_logs();
  void go_on_leaving();
  void settle() override;
  void on_message(cluster::exchange_effects::delivery d) override;
  void on_unreadable(error_code why) override { seen_.wrong(why.message()); }
  [[nodiscard]] time_point load_wake() const override;

  environment& machine_;
  history_ledger& seen_;
  const std::function<void()> on_end_;
  room_history::history_node logs_;
  time_point tick_at_ = time_point::max();
  model_lanes to_lanes_{*this, 4};
  model_lanes from_lanes_{*this, 4};
  std::array<std::unique_ptr<lane>, model_lanes::count> lanes_;
  stage stage_ = stage::serving;
  time_point stage_until_ = time_point::max();
};

}  // namespace gossamer::simulation
