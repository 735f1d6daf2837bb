// A `client` that also derives from this learns how far its peer has read.
//
// Runs on: the session's lane. The functions must not close the session.
#pragma once

namespace gossamer::detail {

class heartbeat_listener {
 public:
  /// A ping is queued behind all that was sent so far.
  virtual void on_ping() = 0;
  /// The peer has answered all pings, so it has read all that was sent before the last one.
  virtual void on_pong() = 0;

 protected:
  ~heartbeat_listener() = default;
};

}  // namespace gossamer::detail
