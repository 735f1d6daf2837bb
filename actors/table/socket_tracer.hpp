// Sees what all sockets of a server do, while an operator watches.
//
// Runs on: the socket's lane. It must not change the socket.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/socketio/packet.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/result.hpp"
#include "gossamer/session.hpp"

#include <memory>

namespace gossamer::detail {

class nsp_core;
class socket_core;
struct recipients;
struct selection_job;

/// Follows one broadcast on this node, and reports it when it is destroyed. Any thread.
class emit_trace {
 public:
  virtual ~emit_trace() = default;
  /// This node is the source of the broadcast.
  virtual void on_source(const nsp_core& nsp, const socketio::frame_set& event,
                         error_code error) = 0;
  /// Runs on: `current_lane`.
  virtual void on_lane(const selection_job& job, lane_index current_lane,
                       const socketio::frame_set& event, std::size_t sent_count,
                       std::size_t dropped_count) = 0;
};

enum class socket_step : std::uint8_t { connect, refusal, user, join, leave };

/// The part that the Admin UI needs.
class event_tracer {
 public:
  virtual void on_received(const socket_core& socket, const socketio::packet& event) = 0;
  /// False if it wants no further receivers of this event.
  virtual bool on_sent(const socket_core& socket, const socketio::frame_set& event) = 0;
  /// The socket is still in its rooms.
  virtual void on_disconnect(const socket_core& socket, disconnect_reason reason) = 0;

 protected:
  ~event_tracer() = default;
};

class socket_tracer : public event_tracer {
 public:
  virtual void on_dropped(const socket_core& socket, const socketio::frame_set& event,
                          std::string_view reason) = 0;
  /// `text` is the room, or the reason of a refusal.
  virtual void on_step(const socket_core& socket, socket_step step, std::string_view text) = 0;
  /// An entry of the room's history goes to so many readers of a lane.
  virtual void on_entry(const nsp_core& nsp, const std::string& room,
                        const socketio::frame_set& event, std::size_t reader_count) = 0;
  /// The result may be null. Any thread.
  [[nodiscard]] virtual std::shared_ptr<emit_trace> begin_emit(const nsp_core& nsp,
                                                               const recipients& selection) = 0;

 protected:
  ~socket_tracer() = default;
};

}  // namespace gossamer::detail
