// Sends the requests of a socket's handlers to actors, and waits for the answers. These come as
// messages to the socket's own actor.
//
// Runs on: the socket's lane.
// Limits: `acks_per_socket_max` requests are open at a time; a further request fails at once.
#pragma once

#include "actors/socketio/ack_table.hpp"
#include "actors/table/socket_core.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <caf/mailbox_element.hpp>

namespace gossamer::detail {

class socket_requests final : public pending_requests, private timer {
 public:
  explicit socket_requests(socket_core& socket) : socket_(socket) {}

  /// The message holds `work` until the target has handled it.
  [[nodiscard]] error_code send(const caf::strong_actor_ptr& target, caf::message message,
                                milliseconds timeout, shared_work work, answer_handler done);
  void on_answer(caf::mailbox_element& answer);
  void end_all() override;

 private:
  void on_timer(time_point now) override;
  void rearm();
  void call(answer_handler& done, actor_answer answer);

  socket_core& socket_;
  socketio::ack_table<answer_handler> waiting_;
};

/// Takes a response that has come to the socket's actor. Ignores a late or unknown response.
void take_answer(const socket_core& socket, caf::mailbox_element& answer);

}  // namespace gossamer::detail
