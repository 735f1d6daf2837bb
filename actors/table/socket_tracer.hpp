// Sees what all sockets of a server do, while an operator watches.
//
// Runs on: the socket's lane. It must not change the socket.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/socketio/packet.hpp"
#include "gossamer/session.hpp"

namespace gossamer::detail {

class socket_core;

class socket_tracer {
 public:
  virtual void on_received(const socket_core& socket, const socketio::packet& event) = 0;
  /// False if it wants no further receivers of this event.
  virtual bool on_sent(const socket_core& socket, const socketio::frame_set& event) = 0;
  virtual void on_disconnect(const socket_core& socket, disconnect_reason reason) = 0;

 protected:
  ~socket_tracer() = default;
};

}  // namespace gossamer::detail
