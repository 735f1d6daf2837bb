// The calls of this node to entities of one type, until they are answered.
//
// A call waits here until its shard's owner has said that it serves the shard, and then carries
// that term. A node that no longer serves in the term refuses the call and all later ones, and they
// are sent again in their order. No other answer, and no silence, repeats a call. So it is applied
// at most once.
//
// A move waits for running handlers, so the calls that these await must not wait for a move. Such a
// nested call goes to the node that has served the shard last, and may overtake other calls.
//
// Pure. The driver must not call it from its own functions.
// Limits: `call_limits`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/entities/entity_codec.hpp"
#include "runtime/entities/shard_ownership.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace gossamer::entities {

struct call_limits {
  std::size_t calls_max = 10'000;
  std::size_t bytes_max = std::size_t{64} << 20U;
  duration timeout = seconds(10);
};

class entity_calls {
 public:
  class driver {
   public:
    /// Sends a message to a node, which may be this node itself.
    virtual void send(const node_id& target, const entity_message& message) = 0;
    /// Called once for each call. The status is never `wrong_term`.
    virtual void on_finished(std::uint64_t number, call_status status, bytes answer) = 0;

   protected:
    ~driver() = default;
  };
  /// `owners` must outlive this.
  entity_calls(driver& owner, const shard_ownership& owners, const call_limits& limits)
      : driver_(owner), owners_(owners), limits_(limits) {}

  /// Starts a call, which may finish at once. `number` must be higher than that of each earlier
  /// call.
  void call(std::uint64_t number, std::string key, bytes request, time_point now,
            std::vector<std::string> callers = {});
  void on(const node_id& sender, const shards_served& message);
  void on(const node_id& sender, entity_reply& message);
  /// A leaving node has given away its shards, so it gets no nested call either.
  void on_left(const node_id& peer_id);
  /// Call it when the owners of shards may have changed.
  void reroute();
  /// Call it when messages to or from `peer_id` are lost. The calls that it has not answered may
  /// have been applied.
  void lost(const node_id& peer_id);

  /// Ends the calls whose time is over. With `time_point::max()` it ends all calls.
  void tick(time_point now);
  [[nodiscard]] time_point wake() const {
    return calls_.empty() ? time_point::max() : calls_.begin()->second.until;
  }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }

 private:
  struct destination {
    node_id node;
    std::uint64_t term = 0;  // 0: none
    bool operator==(const destination&) const = default;
  };
  struct open_call {
    entity_call message;
    shard_index shard = 0;
    time_point until;
    destination sent_to{};  // while it is sent
    [[nodiscard]] bool is_nested() const { return !message.callers.empty(); }
  };
  struct route {
    destination served;
    destination last;  // for nested calls, until it refuses one
    std::set<std::uint64_t> sent;
    std::set<std::uint64_t> waiting;
    /// The number of calls for each key that were sent in another term. They may still come back,
    /// and must go first.
    std::map<std::string, std::size_t> earlier;
  };
  void set_served(route& shard_route, const destination& served);
  [[nodiscard]] bool try_send(open_call& pending);
  void send_waiting(shard_index shard);
  /// Takes a call out of `sent`. True if other calls have waited for that.
  [[nodiscard]] bool take_back(open_call& pending);
  /// Ends the sent calls whose node is no provider any more, or is `lost_peer`.
  void end_unreachable(const node_id* lost_peer);
  void finish(std::uint64_t number, call_status status, bytes answer = {});

  driver& driver_;
  const shard_ownership& owners_;
  const call_limits limits_;
  std::map<std::uint64_t, open_call> calls_;
  std::size_t bytes_ = 0;
  std::array<route, shard_count> routes_;
};

}  // namespace gossamer::entities
