// The callers that wait until the members have confirmed rooms of this node, so that every member
// sends it their events. One request to each peer serves all callers that have come since the last
// request.
//
// Nobody waits for a peer that has chosen to send this node everything; see
// runtime/directory/filter_choice.hpp.
//
// A peer is *late* while it has left a join unconfirmed for `timeouts::late_join`. A socket does
// not wait for a late peer. That peer reports the broadcasts which it has kept from this node
// meanwhile, and they become a gap; see gap_detector.hpp.
//
// Pure. Limits: a caller waits for at most `timeouts::publication`.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/directory/room_directory.hpp"
#include "runtime/node/join_waits.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::node {

class interest_confirmations {
 public:
  /// Each caller gets the names of the members that have not confirmed.
  using names = std::vector<std::string>;

  /// Learns that a caller goes on without these members, and returns the result for that caller.
  using conclusion = std::function<names(time_point now, std::span<const node_id> unconfirmed)>;

  /// `rooms` and `links` must outlive the object.
  interest_confirmations(const directory::room_directory& rooms, const cluster::exchange& links,
                         conclusion conclude)
      : directory_(rooms), exchange_(links), conclude_(std::move(conclude)) {}

  /// Adds a caller that waits for all rooms of this node, and also for late peers.
  void add(time_point now, cluster::requester<names> requester);
  /// Adds a socket that waits for these rooms. It is called at once if no peer needs to be awaited.
  void add(time_point now, std::span<const directory::room_key> rooms,
           cluster::requester<names> requester);
  /// Destroys the requesters of this owner, without calling them.
  void abandon(const void* owner);

  [[nodiscard]] bool has_unasked() const;
  /// Records for all new callers that the peers were asked to confirm the changes up to `head`.
  void set_asked(std::uint64_t head);
  /// Calls the requesters whose rooms are confirmed, or whose time is over.
  void finish(time_point now);

  [[nodiscard]] std::size_t size() const { return for_all_.size() + for_timely_.size(); }
  [[nodiscard]] const join_waits& waits() const { return waits_; }
  [[nodiscard]] time_point wake(time_point next_round) const;

 private:
  struct caller {
    /// The change to be confirmed; empty until the peers are asked.
    std::optional<std::uint64_t> head;
    time_point since;
    cluster::requester<names> requester;
    /// The late peers, for which this caller does not wait.
    std::vector<node_id> skipped{};
  };

  void finish(time_point now, std::deque<caller>& callers);
  /// Returns the members that lack the caller's rooms, or nothing if the caller must wait on.
  [[nodiscard]] std::optional<std::vector<node_id>> lacking(time_point now,
                                                            const caller& waiter) const;

  const directory::room_directory& directory_;
  const cluster::exchange& exchange_;
  const conclusion conclude_;
  // Each queue is answered in order, so the callers that skip a peer have their own.
  std::deque<caller> for_all_;
  std::deque<caller> for_timely_;
  join_waits waits_;
};

}  // namespace gossamer::node
