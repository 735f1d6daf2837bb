// The room history of one node, as a service of the cluster.
//
//     call ──> call_router ══ request ══> log_server ──> memory_logs ══ update ══> the replicas
//     done <── call_router <══ reply ════ log_server <══════════ confirmation ══╝
//     each lane's reader_table <══ push ══╝
//
// Pure. The driver and the handlers must not call it from their own functions.
#pragma once

#include "runtime/history/memory/call_router.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

namespace gossamer::room_history {

class history_node final : private shards::shard_replication::driver {
 public:
  /// Each lane must get these calls and the replies to its fetches in their order.
  class driver {
   public:
    /// Never called for this node.
    virtual void send(const node_id& target, bytes encoded) = 0;
    /// For `reader_table::pushed` of the lanes that it names.
    virtual void deliver(push incoming) = 0;
    /// For `reader_table::interrupted` of all lanes.
    virtual void on_interrupted(shard_index shard) = 0;
    /// For `reader_table::progressed` of all lanes.
    virtual void on_progress_report(const progress& report) = 0;
    /// Another node has these limits, which are not those of this one.
    virtual void on_other_limits(const shared_limits& peer_limits) = 0;
    /// See `cluster::service_channel::to_local`.
    [[nodiscard]] virtual time_point to_local(const node_id& /*of*/, time_point /*remote*/) const {
      return {};
    }

   protected:
    ~driver() = default;
  };

  history_node(driver& owner, const log_limits& limits, std::uint64_t seed);
  history_node(const history_node&) = delete;
  history_node& operator=(const history_node&) = delete;
  ~history_node() = default;

  /// The other functions work at this time.
  void set_time(time_point now, wall_time wall);
  void set_roster(const cluster::roster& members) { copies_.set_roster(members); }
  void lost(const node_id& peer_id) { copies_.lost(peer_id); }
  /// See `cluster::service`.
  void on_pause() { copies_.doubt_terms(); }
  void on_progress() { copies_.note_progress(); }
  void receive(const node_id& sender, std::string_view encoded);
  /// A write without an id gets one.
  void call(request query, reply_handler done);
  void end_watch(unwatch notice);
  /// Does a bounded part of what is due, and returns the time for the next call. Also call it soon
  /// after the other functions.
  [[nodiscard]] time_point tick();

  /// See `shard_replication::leave`.
  void leave() { copies_.leave(); }
  [[nodiscard]] bool has_left() const { return copies_.has_left() && !calls_.has_writes(); }
  /// Ends the open calls as their timeout does.
  void end_calls() { calls_.tick(time_point::max()); }

  [[nodiscard]] const shards::shard_replication& copies() const { return copies_; }
  [[nodiscard]] const memory_logs::totals& counts() const { return logs_.counts(); }
  /// Checks the invariants, and aborts if one is broken.
  void audit() const {
    copies_.audit();
    logs_.audit();
  }

 private:
  void send(const node_id& target, const shards::message& outgoing) override;
  void on_confirmed(shard_index shard) override { server_.on_confirmed(shard); }
  void on_term(shard_index shard) override { server_.on_term(shard); }
  void on_route(shard_index shard) override;
  void on_loss(const node_id& peer_id) override;

  void transmit(const node_id& target, message outgoing);
  void dispatch(const node_id& sender, message& incoming);
  [[nodiscard]] time_point time_of_call(const node_id& sender, const request& query) const;
  void take_push(const node_id& sender, push incoming);

  history_node::driver& driver_;
  seeded_random random_;
  time_point now_{};
  node_id sender_;  // of the message that is being received
  time_point progress_at_{};
  const shared_limits limits_;
  memory_logs logs_;
  shards::shard_replication copies_;
  log_server server_;
  call_router calls_;
  std::deque<message> to_self_;
  std::map<node_id, std::size_t> owed_credit_;
};

}  // namespace gossamer::room_history
