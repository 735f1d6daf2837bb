// Tells the Socket.IO side of a session how far the remote program has read, which connection state
// recovery needs to know. A `client` (see gossamer/engine_session.hpp) gets the calls if it also
// derives from this class.
//
// Runs on: the session's lane. The functions must not close the session.
#pragma once

namespace gossamer::detail {

class heartbeat_listener {
 public:
  /// Reports that a ping is queued behind all that was sent so far.
  virtual void on_ping() = 0;
  /// Reports that the peer has answered all pings, so it has read all that preceded the last ping.
  virtual void on_pong() = 0;
  /// Reports that the session ends in this turn, because its node or the node with its connection
  /// stops. What is sent now is the last that the peer gets.
  virtual void on_stop() {}

 protected:
  ~heartbeat_listener() = default;
};

}  // namespace gossamer::detail
