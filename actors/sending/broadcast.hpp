// Events on their way to the selected sockets and actors of this node.
#pragma once

#include "actors/sending/lane_event.hpp"
#include "actors/sending/selection_job.hpp"

#include <bit>
#include <cstddef>
#include <cstdint>

namespace gossamer::detail {

/// Sends the event to the receivers on this lane. Runs no application code in the loop over
/// sockets, and closes no client there: sockets with `on_any_outgoing` handlers and clients over
/// their budget are handled after it.
/// Runs on: `here`, in a callback scope.
void fan_out(const selection_job& job, lane_index here, lane_event& event);
/// Sends the event to the actors in the selected rooms, once for each of their rooms.
/// Runs on: `here`.
void tell_actors(const selection_job& job, lane_index here, const socketio::frame_set& frames);

/// Broadcasts an event that the namespace's parser has encoded. Errors: those of `broadcast`.
error_code broadcast_frames(nsp_core& nsp, const recipients& to, socketio::frame_set frames);

/// The lanes that must get an event, and the selection of its sockets there.
struct receivers {
  job_ptr job;
  std::uint64_t lanes = 0;
};

/// Calls `act(job, lane, stamp)` on each lane of the `receivers` that `choose()` returns: on the
/// caller's lane at once, if it is in a callback. Errors: those of on_lanes; `partly_sent` if
/// some lanes were full and others were not.
///
/// With recovery, one lock covers the stamp, `choose` and the lanes' queues; see recovery.hpp. This
/// lane's part comes after the lock, because it may run handlers.
template <class Choose, class Act>
error_code on_receivers(const server_core& server, recovery* recovery, std::size_t cost,
                        post_kind kind, const Choose& choose, const Act& act) {
  const auto* own = acting_lane();
  if (lane::current_group() != &server.lanes()) own = nullptr;  // a lane of another server
  const auto own_bit = own == nullptr ? 0 : std::uint64_t{1} << static_cast<unsigned>(own->index());
  receivers chosen;
  std::uint64_t stamp = 0;
  error_code worst;
  int refused = 0;
  stamped(recovery, [&](std::uint64_t now) {
    stamp = now;
    chosen = choose();
    if ((chosen.lanes & ~own_bit) == 0) return;
    worst = on_lanes(
        chosen.job, chosen.lanes & ~own_bit, cost, kind,
        [act, job = chosen.job, now](lane_index here) { act(*job, here, now); },
        [recovery, &refused](lane_index here) {
          ++refused;
          if (recovery != nullptr) recovery->missed(here);
        });
  });
  if ((chosen.lanes & own_bit) != 0) act(*chosen.job, own->index(), stamp);
  return worst == errc::lane_full && refused < std::popcount(chosen.lanes) ? partly_sent() : worst;
}

}  // namespace gossamer::detail
