// Spreads the entities of one type over the cluster. It joins `shard_ownership`, which decides
// where each group of keys (a *shard*) is served, with `entity_calls`, which sends this node's
// calls there. It also admits the calls that arrive.
//
//     call ──> entity_calls ══> the owner's sharding ──> execute ──> on_executed ══> on_finished
//
// Pure. The entities themselves belong to the driver, whose functions must not call back into this
// class.
// Limits: `call_limits` for this node's calls, and twice as much for the calls that it runs.
#pragma once

#include "runtime/entities/entity_calls.hpp"
#include "runtime/entities/shard_ownership.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace gossamer::entities {

/// Names a call while it runs.
struct call_ticket {
  node_id caller;
  std::uint64_t number = 0;
  std::size_t size_bytes = 0;
  /// True for a call from an entity's handler to a stopping shard. Once the shard has stopped, the
  /// driver answers `wrong_term`.
  bool is_late = false;
};

class sharding final : private shard_ownership::driver, private entity_calls::driver {
 public:
  class driver {
   public:
    virtual void send(const node_id& target, const entity_message& message) = 0;
    /// Runs the call after the earlier calls for its key, and then calls `on_executed`.
    virtual void execute(const call_ticket& ticket, shard_index shard, entity_call call) = 0;
    /// This node serves the shard in a new term.
    virtual void on_served(shard_index /*shard*/, std::uint64_t /*term*/) {}
    /// The shard has another owner, so `stop_shard` follows, or `on_served` if it stays after all.
    virtual void on_reassigned(shard_index /*shard*/) {}
    // See shard_ownership::driver and entity_calls::driver.
    virtual void stop_shard(shard_index shard) = 0;
    virtual void import(shard_index shard, bytes entities) = 0;
    virtual void reload(shard_index shard) = 0;
    virtual void on_finished(std::uint64_t number, call_status status, bytes answer) = 0;
    [[nodiscard]] virtual std::uint64_t wall_microseconds() = 0;

   protected:
    ~driver() = default;
  };
  /// See `shard_ownership` for `is_durable`.
  sharding(driver& owner, const call_limits& limits, bool is_durable = false);
  sharding(const sharding&) = delete;
  sharding& operator=(const sharding&) = delete;
  ~sharding() = default;

  void set_roster(const cluster::roster& members, time_point now);
  void lost(const node_id& peer_id, time_point now);
  void receive(const node_id& sender, entity_message message, time_point now);

  /// See `entity_calls::call`.
  void call(std::uint64_t number, std::string key, bytes request, time_point now,
            std::vector<std::string> callers = {});
  void on_executed(const call_ticket& ticket, call_status status, bytes answer, time_point now);
  /// These two functions return true if `call` and `on_executed`, with these arguments, would use
  /// no other functions of the driver than `execute` and `on_finished`.
  [[nodiscard]] bool stays_here(const entity_call& call) const {
    const shard_index shard = shard_of(call.key);
    return call.callers.empty() && owners_.term_of(shard) != 0 && owners_.owner_of(shard) == self_;
  }
  [[nodiscard]] bool stays_here(const call_ticket& ticket, call_status status) const {
    return status == call_status::done && ticket.caller == self_ &&
           !calls_.has_waiting_beside(ticket.number);
  }
  // See shard_ownership.
  void on_stopped(shard_index shard, const std::vector<bytes>& parts, time_point now);
  void renew(shard_index shard, std::uint64_t term, time_point now);
  void leave(time_point now);
  /// True if the other nodes no longer need this node, and no call from it or to it is open.
  [[nodiscard]] bool has_left() const {
    return owners_.has_left() && calls_.size() == 0 && running_ == 0;
  }
  /// Ends this node's open calls, and refuses all later ones. The driver must still import entities
  /// while `owners().is_moving()`.
  void close(time_point now);

  void tick(time_point now);
  [[nodiscard]] time_point wake() const {
    return std::min({owners_.wake(), calls_.wake(), ask_at_, refuse_at_});
  }
  [[nodiscard]] const shard_ownership& owners() const { return owners_; }

 private:
  static constexpr duration ask_interval = milliseconds(50);
  /// While shards are barred, a call waits this long to be sent. The others are served by then.
  static constexpr duration barred_wait = seconds(1);

  void send(const node_id& target, const entity_message& message) override;
  void stop_shard(shard_index shard) override { driver_.stop_shard(shard); }
  void import(shard_index shard, bytes entities) override;
  void reload(shard_index shard) override { driver_.reload(shard); }
  void on_finished(std::uint64_t number, call_status status, bytes answer) override;
  [[nodiscard]] std::uint64_t wall_microseconds() override { return driver_.wall_microseconds(); }

  void dispatch(const node_id& sender, entity_message& message, time_point now);
  void run(const node_id& sender, entity_call call);
  void follow_owners();
  void deliver_own(time_point now);

  sharding::driver& driver_;
  const call_limits limits_;
  node_id self_;
  shard_ownership owners_;
  entity_calls calls_;
  std::deque<entity_message> to_self_;
  std::size_t running_ = 0;
  std::size_t running_bytes_ = 0;
  time_point ask_at_ = time_point::max();  // When a caller next looks for calls without a route.
  time_point refuse_at_ = time_point::max();
  bool is_closed_ = false;
};

}  // namespace gossamer::entities
