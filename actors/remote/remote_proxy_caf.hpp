// A proxy is a local actor that stands for an actor of another node. Each message to it travels
// there as an *envelope*: the encoded message with its sender and receiver. This file has the proxy
// and the codec of envelopes.
#pragma once

#include "actors/remote/socket_address.hpp"
#include "gossamer/bytes.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/wire.hpp"

#include <caf/actor_proxy.hpp>
#include <caf/actor_system.hpp>
#include <caf/error.hpp>
#include <caf/execution_unit.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/proxy_registry.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// The frames between the actors of two nodes. docs/internals/wire/cluster.md describes their
/// bytes.
enum class actor_frame : std::uint8_t {
  envelope = 1,
  watch = 2,     // The sender wants to hear when an actor of the receiver ends.
  ended = 3,     // An actor of the sender has ended.
  hello = 4,     // The list of all names of the sender's actors follows.
  names = 5,     // Actors of the sender have got or lost these names.
  told = 6,      // The list of names that `hello` began is complete.
  new_view = 7,  // The sender's view of the members has a new number.
  sockets = 8,   // Actors of the sender are the sockets with these addresses.
  link = 9,      // An actor of the sender has linked to an actor of the receiver.
  unlink = 10,
  staged_envelope = 11,  // An envelope whose result goes on to further actors.
  room_envelope = 12,    // An envelope for the actors in a room.
  interface = 13,        // The actor with a name is typed, and has these signatures.
  measured = 14,         // One of the three envelopes follows the sizes of its message's values.
};

/// A link between actors of two nodes works from the side that has made it. There, the end of the
/// proxy reaches the actor, and the actor's exit message travels like its other messages. The other
/// side only adds the exit message that a lost node cannot send.
///
/// Runs on: any thread, except where marked.
class remote_proxy final : public caf::actor_proxy {
 public:
  /// Sends the messages of proxies to other nodes. It outlives the proxies.
  class envelope_sink {
   public:
    virtual void send(remote_proxy& target, caf::mailbox_element_ptr message) = 0;
    /// Sends a `link` or `unlink` frame. The caller may hold the locks of both actors.
    virtual void send_link(actor_frame kind, const remote_proxy& target,
                           caf::actor_id local_actor) = 0;
    /// Lets other nodes name this actor by its number.
    virtual void remember(const caf::strong_actor_ptr& local_actor) = 0;

   protected:
    ~envelope_sink() = default;
  };
  remote_proxy(caf::actor_config& config, std::shared_ptr<envelope_sink> sink, const node_id& home)
      : caf::actor_proxy(config), sink_(std::move(sink)), home_(home) {}

  [[nodiscard]] const node_id& home() const { return home_; }
  /// Returns true if the actor has ended, or its node has gone.
  [[nodiscard]] bool has_ended() const { return ended_; }
  /// Returns true if the actor is known to have ended. One whose node is down may still be alive.
  [[nodiscard]] bool has_exited() const { return exited_; }
  void mark_as_exited() { ended_ = exited_ = true; }
  /// Notes that a stable handle sends to this actor. If its node goes, open requests then fail with
  /// `outcome_unknown` instead of CAF's error, which does not say whether they have run.
  void mark_as_target() { is_target_ = true; }
  [[nodiscard]] bool is_target() const { return is_target_; }
  [[nodiscard]] const char* name() const override { return "stand_in"; }

  /// Returns null unless the actor is known to be a socket. The address lives as long as the proxy.
  [[nodiscard]] const socket_address* socket() const { return socket_; }
  /// Only the first call counts. Runs on: the service lane.
  void set_socket(socket_address address);

  using caf::actor_proxy::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) override;
  void kill_proxy(caf::execution_unit* unit, caf::error reason) override;
  /// Monitors and links hear of the actor's exit only when the result has been released. So they
  /// get its last answers first, although those come another way than its end.
  [[nodiscard]] std::shared_ptr<const void> delay_exit();

  bool add_backlink(caf::abstract_actor* local_actor) override;
  bool remove_backlink(caf::abstract_actor* local_actor) override;
  /// These two functions apply the other node's `link` and `unlink`, without sending a frame back.
  void accept_link(const caf::strong_actor_ptr& local_actor);
  void drop_link(const caf::strong_actor_ptr& local_actor);
  /// Ends the links that the other node has made, as if that node had been lost.
  void break_accepted_links();

 private:
  struct exit_delay;
  void send_exit_to(const caf::actor_addr& local_address, const caf::error& reason);

  std::weak_ptr<exit_delay> exit_delay_;  // `mtx_` guards it.
  const std::shared_ptr<envelope_sink> sink_;
  const node_id home_;
  std::atomic<bool> ended_{false};
  std::atomic<bool> exited_{false};
  std::atomic<bool> is_target_{false};
  std::unique_ptr<const socket_address> owned_socket_;
  std::atomic<const socket_address*> socket_{nullptr};
};

/// An envelope of another node in an actor's mailbox. It counts as unread until the actor has
/// handled it.
class arrived_envelope final : public caf::mailbox_element {
 public:
  using counter = std::shared_ptr<std::atomic<std::size_t>>;
  arrived_envelope(caf::strong_actor_ptr origin, caf::message_id id, forwarding_stack later_stages,
                   caf::message content, std::size_t size, counter unread);
  ~arrived_envelope() override { *unread_ -= size_; }

  caf::type_erased_tuple& content() override { return content_; }
  [[nodiscard]] const caf::type_erased_tuple& content() const override { return content_; }
  caf::message move_content_to_message() override { return std::move(content_); }
  [[nodiscard]] caf::message copy_content_to_message() const override { return content_; }

 private:
  caf::message content_;
  const std::size_t size_;
  const counter unread_;
};

/// Appends `message` to the frame in `output`, as an envelope for this actor of `receiver_system`,
/// and the sizes of its values to `sizes`. Only a `staged_envelope` carries the message's stages.
/// Errors: as caf::error, `errc::unknown_message_type` with the type's name, or the errors of the
/// message's own `inspect`.
[[nodiscard]] caf::error encode_envelope(caf::actor_system& system, caf::actor_id receiver,
                                         const caf::node_id& receiver_system,
                                         const caf::mailbox_element& message,
                                         std::vector<char>& output, std::string& sizes);
/// Returns the `measured` frame that carries `frame`.
[[nodiscard]] bytes measured_frame(std::string_view sizes, const std::vector<char>& frame);

/// An envelope as it has arrived.
struct encoded_envelope {
  std::string_view fields;
  std::string_view sizes;  // It is empty if release 0.8 has sent the envelope.
  bool has_stages = false;
};
struct envelope {
  std::uint64_t receiver = 0;
  caf::message_id id;
  caf::strong_actor_ptr sender;
  /// Set instead of `sender` if the message of an actor of this node has come back here.
  caf::actor_id local_sender = 0;
  caf::message content;
  caf::mailbox_element::forwarding_stack stages;
  std::string_view addresses;  // The rest of the frame, which has the addresses of its sockets.
};
/// Decodes an envelope into `output`. `peer_system` is CAF's id of the node that has sent it. After
/// an error, `output` may still name the sender, so that the sender can be told.
[[nodiscard]] caf::error decode_envelope(caf::execution_unit& unit, const caf::node_id& peer_system,
                                         const encoded_envelope& input, envelope& output);

/// The most bytes of an exit reason's context that reach another node.
inline constexpr std::size_t reason_bytes_max = 64U << 10U;
/// Returns the context of an exit reason as CAF writes it. A context that is too large or cannot
/// be written is replaced by the beginning of its text.
[[nodiscard]] std::string encode_context(caf::actor_system& system, const caf::error& reason);
/// Returns the context, or a text that says why it cannot be read.
[[nodiscard]] caf::message decode_context(caf::execution_unit& unit, std::string_view encoded);

/// Converts an error of gossamer to CAF's form, and appends `details` to its text.
[[nodiscard]] caf::error error_with(errc code, const std::string& details);

/// Returns true for a message that is neither a request nor an answer. CAF's `is_async` leaves out
/// the messages of streams.
[[nodiscard]] inline bool is_one_way(caf::message_id id) {
  return !id.is_request() && !id.is_response();
}

/// Sends an error in place of the answer. `id` is that of the request or of its answer.
void answer_with(const caf::error& error, const caf::strong_actor_ptr& requester,
                 caf::message_id id);

}  // namespace gossamer::detail
