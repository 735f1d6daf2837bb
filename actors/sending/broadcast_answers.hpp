// Asks many sockets at once, and collects their answers: for emits with acks, and for counts. This
// header has the parts that the requests of other nodes need too.
//
// In a callback scope, calls for sockets of the same lane (event-loop thread) act at once instead
// of being queued.
#pragma once

#include "actors/sending/emit.hpp"
#include "actors/sending/selection_job.hpp"
#include "gossamer/detail/operations.hpp"

#include <memory>

namespace gossamer::detail {

/// Gets the acks of this node's sockets. Any thread.
class ack_sink {
 public:
  virtual ~ack_sink() = default;
  /// Reports that this socket was asked for an ack. It is called before the socket's `settle`.
  virtual void expect(const socket_id& responder) = 0;
  /// Reports the socket's answer, or else errc::ack_timeout or errc::disconnected.
  virtual void settle(const socket_id& responder, const result<args>& answer) = 0;
  /// Reports that one lane has called `expect` for all its sockets.
  virtual void lane_done() = 0;
};

/// Sends an event that asks for an ack to the selected sockets of this lane. Their answers go to
/// `sink`. Runs on: `current_lane`, in a callback scope.
void fan_out_with_ack(const selection_job& job, lane_index current_lane, const ack_request& request,
                      const std::shared_ptr<ack_sink>& sink);

/// Counts the selected sockets. `with_connecting` includes the sockets that middleware has put into
/// the selected rooms, but has not admitted yet.
void count_selected(const nsp_ref& nsp, const recipients& selection, bool with_connecting,
                    count_handler done);

}  // namespace gossamer::detail
