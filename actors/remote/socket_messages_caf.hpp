// The messages that a socket's handle accepts, and their answers.
//
// For a socket of another node, these messages do not travel as envelopes. The sender's node turns
// each into the event or command of `io.to(id)`, so that it is held, ordered and reported alike.
// Only other members of the room of that id are left out. A request also counts the sockets with
// that id. The count follows the message through the same queues, and so shows that the message was
// applied, and that the socket had not gone.
//
// Runs on: any thread.
#pragma once

#include "actors/remote/socket_address.hpp"
#include "gossamer/args.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>

#include <memory>
#include <optional>
#include <utility>

namespace gossamer::node {
class node_port;
}

namespace gossamer::detail {

/// Returns true for the five messages of <gossamer/actors.hpp> that a socket accepts.
[[nodiscard]] bool is_socket_message(const caf::type_erased_tuple& content);

/// Returns true for the exit message by which a link says that its actor has ended normally. Call
/// it in `enqueue`, because the sender of an explicit exit message may end afterwards.
[[nodiscard]] bool is_normal_end(const caf::type_erased_tuple& content);

/// The answer to a request for a socket. If it is destroyed unsettled, the request fails as if the
/// socket had gone. One thread at a time may use it.
class promised_answer {
 public:
  /// Takes over the answer to `message`. Returns null if the message is no request.
  [[nodiscard]] static std::shared_ptr<promised_answer> to(caf::mailbox_element& message,
                                                           caf::strong_actor_ptr socket);
  promised_answer(caf::strong_actor_ptr socket, caf::strong_actor_ptr requester, caf::message_id id)
      : socket_(std::move(socket)), requester_(std::move(requester)), id_(id) {}
  promised_answer(const promised_answer&) = delete;
  promised_answer& operator=(const promised_answer&) = delete;
  ~promised_answer();

  /// Answers without values, or with the error. `errc::disconnected` becomes CAF's error for an
  /// ended actor. Only the first answer counts.
  void settle(const error_code& error);
  void settle_ack(const result<args>& ack);
  /// Keeps `guard` until the answer has been delivered.
  void keep(std::shared_ptr<const void> guard) { guard_ = std::move(guard); }

 private:
  void deliver(caf::message answer);

  const caf::strong_actor_ptr socket_;
  caf::strong_actor_ptr requester_;
  const caf::message_id id_;
  std::shared_ptr<const void> guard_;
};

/// Sends a socket's message, or an exit message, to the socket with this address. `home` is the
/// socket's node, unless that is down. `answer` may be null. `now` is the time at which a command
/// counts as issued. Errors: link_full, message_too_large, reserved_event_name, bad_arguments or
/// server_stopped. The message is then not sent, and `answer` is not settled.
[[nodiscard]] error_code send_to_socket(node::node_port& nodes, const socket_address& address,
                                        const std::optional<node_id>& home,
                                        const caf::type_erased_tuple& content, time_point now,
                                        const std::shared_ptr<promised_answer>& answer);

}  // namespace gossamer::detail
