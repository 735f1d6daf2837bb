// Finds the session of a returning client on the lanes of this node, and brings it to the client's
// lane. Only the sources of recovery include this.
//
// The session may still be connected, but its old connection must be dead, since the client has
// come back. The session's lane first runs a few turns, to read what the old connection has sent
// and perhaps its end. Then it closes that connection.
//
// A session moves from lane A to lane B without losing or repeating an event. B takes a new stamp,
// the *fence*, and subscribes to the session's rooms under one lock; see session_router.hpp. So an
// event with a lower stamp is in A's queue already, and B gets all later events:
//
//     B: asks A ──> A: describes the session, and goes on recording its events
//     B: takes the fence, and records too ──> A: hands over the events before the fence
//     B: puts those events in front of its own
//
// runtime/recovery/lane_move.hpp decides the order of these steps.
//
// Runs on: the lane that is named, in a callback scope.
// Limits: a client waits `timeouts::fetch` for another lane, and then begins a new session.
#pragma once

#include "actors/recovery/recovery_parts.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

/// The result of looking for a returning client's session on the lanes of this node.
enum class claim_result : std::uint8_t {
  yes,  // The session is on the client's lane, lacks no event, and is reserved for the client.
  no,   // The client must begin a new session. The failure has been counted.
  elsewhere,  // No lane has the session, but another node may have it.
  try_later,  // The session is changing nodes, its socket is ending, or an earlier attempt has it.
};

class recovery::lane_mover {
 public:
  lane_mover(recovery& owner, std::size_t lane_count);
  lane_mover(const lane_mover&) = delete;
  lane_mover& operator=(const lane_mover&) = delete;
  ~lane_mover();

  /// Does `recovery::claim` for a server without a cluster: repeats `claim_once` while its result
  /// is `try_later`.
  void claim(nsp_core& nsp, lane_index current_lane, const return_ticket& ticket,
             std::function<bool()> is_waiting, std::function<void(bool)> done);
  /// Makes one attempt to reserve the ticket's session, and to bring it to `current_lane`. Calls
  /// `done` on that lane, perhaps at once.
  void claim_once(nsp_core& nsp, lane_index current_lane, const return_ticket& ticket,
                  std::function<void(claim_result)> done);
  /// Closes the old connection of the ticket's session, if it has one. Returns false if the caller
  /// must call again in the lane's next turn, with the same counter `turns_waited`.
  [[nodiscard]] bool end_connection(lane_index current_lane, std::string_view nsp,
                                    const return_ticket& ticket, int& turns_waited);
  /// Forgets the clients that wait on `lane`, without answering them.
  /// Runs on: `lane`, or any thread once the lane has ended.
  void clear(lane_index lane);

 private:
  /// The turns that a lane runs before it closes an old connection.
  static constexpr int turns_waited_max = 4;

  struct waiter;
  struct move;
  /// The returning clients that wait on one lane.
  struct alignas(64) lane_waiters {
    std::unordered_map<std::uint64_t, std::unique_ptr<waiter>> by_number;
    std::uint64_t last_number = 0;
  };

  [[nodiscard]] lane_waiters& waiters_on(lane_index lane);
  /// Keeps `done` until `end_wait` is called with the returned number, or else calls it with
  /// `at_timeout` after `timeout`.
  std::uint64_t begin_wait(lane_index current_lane, duration timeout, claim_result at_timeout,
                           std::function<void(claim_result)> done);
  void end_wait(lane_index current_lane, std::uint64_t number, claim_result outcome);
  /// Returns true if the client still waits for this move. Runs on: the client's lane.
  [[nodiscard]] bool is_awaited(const move& moving);
  /// Reserves a session that is away on `current_lane` for the client with this ticket.
  [[nodiscard]] claim_result reserve(lane_index current_lane, const nsp_core& nsp,
                                     const return_ticket& ticket);
  void count_unknown();

  // These functions execute the steps of runtime/recovery/lane_move.hpp.
  void post_step(const std::shared_ptr<move>& moving);
  void run_steps(const std::shared_ptr<move>& moving);
  /// Returns false if the step must be repeated in the lane's next turn.
  [[nodiscard]] bool look(move& moving);
  void receive(move& moving);
  void hand_over(move& moving);
  void complete(move& moving);
  void settle(const move& moving);

  recovery& owner_;
  std::vector<lane_waiters> waiters_;  // One entry for each lane.
};

}  // namespace gossamer::detail
