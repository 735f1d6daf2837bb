// Routes this node's calls to entities of one type, in order and at most once, while the entities
// move between nodes.
//
// A call waits here until its shard's owner has said that it serves the shard, and then carries
// that term. A node that no longer serves in the term refuses the call and all later calls, which
// are sent again in their order. No other answer, and no silence, repeats a call.
//
// A move waits for running handlers, so the calls that those handlers await must not wait for a
// move. Such a *nested* call goes to the node that has served the shard last, and may overtake
// other calls.
//
// Pure. The driver's functions must not call back into this class.
// Limits: `call_limits`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/entities/entity_codec.hpp"
#include "runtime/entities/shard_ownership.hpp"

#include <algorithm>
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

/// Returns the status of a call whose shard the votes keep from being served.
[[nodiscard]] inline call_status refusal_by(const quorum::verdict& votes) {
  return votes.may_take() ? call_status::owner_absent : call_status::no_majority;
}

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
  /// `owners` must outlive this object.
  entity_calls(driver& owner, const shard_ownership& owners, const call_limits& limits)
      : driver_(owner), owners_(owners), limits_(limits) {}

  /// Starts a call, which may finish at once. `number` must be higher than that of each earlier
  /// call.
  void call(std::uint64_t number, std::string key, bytes request, time_point now,
            std::vector<std::string> callers = {});
  void on(const node_id& sender, const shards_served& message);
  void on(const node_id& sender, entity_reply& message);
  /// Notes that a leaving peer has given away its shards, so that not even nested calls go to it.
  void on_left(const node_id& peer_id);
  /// Ends the calls sent to nodes that have gone, and sends waiting calls. Call it when the owners
  /// of shards may have changed.
  void reroute();
  /// Ends the peer's unanswered calls as `unknown`, because they may have been applied. Call it
  /// when messages to or from the peer are lost.
  void lost(const node_id& peer_id);

  /// Ends the waiting calls of the shards that no node is known to serve or to hand over.
  void refuse_unrouted(call_status status);
  /// Ends the calls whose time is over. With `time_point::max()` it ends all calls.
  void tick(time_point now);
  [[nodiscard]] time_point wake() const {
    return calls_.empty() ? time_point::max() : calls_.begin()->second.until;
  }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  /// True if calls for the shard of this open call wait to be sent.
  [[nodiscard]] bool has_waiting_beside(std::uint64_t number) const {
    const auto entry = calls_.find(number);
    return entry != calls_.end() && !routes_[entry->second.shard].waiting.empty();
  }
  /// True if a call waits to be sent. O(shards).
  [[nodiscard]] bool has_waiting() const {
    return std::ranges::any_of(routes_, [](const route& entry) { return !entry.waiting.empty(); });
  }

 private:
  struct destination {
    node_id node;
    std::uint64_t term = 0;  // 0 if there is no destination.
    bool operator==(const destination&) const = default;
  };
  struct open_call {
    entity_call message;
    shard_index shard = 0;
    time_point until;
    destination sent_to{};  // Set only while the call is sent.
    [[nodiscard]] bool is_nested() const { return !message.callers.empty(); }
  };
  struct route {
    destination served;
    destination last;  // The node that has served last. It gets nested calls until it refuses one.
    std::set<std::uint64_t> sent;
    std::set<std::uint64_t> waiting;
    /// For each key, the number of calls that were sent in another term. Those calls may still be
    /// refused, and must then be sent again before the key's later calls.
    std::map<std::string, std::size_t> earlier;
  };
  void set_served(route& shard_route, const destination& served);
  [[nodiscard]] bool try_send(open_call& pending);
  void send_waiting(shard_index shard);
  /// Takes a call out of `sent`. Returns true if later calls for its key may now be sent.
  [[nodiscard]] bool take_back(open_call& pending);
  /// Ends the calls that were sent to `lost_peer`, or to a node that no longer has the entity type.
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
