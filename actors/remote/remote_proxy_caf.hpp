// A proxy is a local actor that stands for an actor of another node. Each message to it travels
// there as an *envelope*: the encoded message with its sender and receiver. This file has the proxy
// and the codec of envelopes.
#pragma once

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
};

class remote_proxy final : public caf::actor_proxy {
 public:
  /// Sends the messages of proxies to other nodes. It outlives the proxies.
  class envelope_sink {
   public:
    virtual void send(const remote_proxy& target, caf::mailbox_element_ptr message) = 0;
    virtual void warn_of_link() = 0;

   protected:
    ~envelope_sink() = default;
  };
  remote_proxy(caf::actor_config& config, std::shared_ptr<envelope_sink> sink, const node_id& home)
      : caf::actor_proxy(config), sink_(std::move(sink)), home_(home) {}

  [[nodiscard]] const node_id& home() const { return home_; }
  [[nodiscard]] bool has_ended() const { return ended_; }
  [[nodiscard]] const char* name() const override { return "stand_in"; }

  using caf::actor_proxy::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) override {
    sink_->send(*this, std::move(message));
  }
  void kill_proxy(caf::execution_unit* unit, caf::error reason) override {
    ended_ = true;
    cleanup(std::move(reason), unit);
  }
  /// CAF's actor links do not reach other nodes. The program is told to monitor instead.
  void add_link(caf::abstract_actor*) override { sink_->warn_of_link(); }
  bool add_backlink(caf::abstract_actor*) override {
    sink_->warn_of_link();
    return false;
  }

 private:
  const std::shared_ptr<envelope_sink> sink_;
  const node_id home_;
  std::atomic<bool> ended_{false};
};

/// An envelope of another node in an actor's mailbox. It counts as unread until the actor has
/// handled it.
class arrived_envelope final : public caf::mailbox_element {
 public:
  using counter = std::shared_ptr<std::atomic<std::size_t>>;
  arrived_envelope(caf::strong_actor_ptr origin, caf::message_id id, caf::message content,
                   std::size_t size, counter unread);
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

/// Encodes `message` as an envelope for the actor that `target` stands for.
/// Errors: as caf::error, `errc::unknown_message_type` with the type's name, or the errors of the
/// message's own `inspect`.
[[nodiscard]] caf::error encode_envelope(caf::actor_system& system, const remote_proxy& target,
                                         const caf::mailbox_element& message,
                                         std::vector<char>& output);

struct envelope {
  std::uint64_t receiver = 0;
  caf::message_id id;
  caf::strong_actor_ptr sender;
  /// Set instead of `sender` if the message of an actor of this node has come back here.
  caf::actor_id local_sender = 0;
  caf::message content;
};
/// Decodes an envelope into `output`. `peer_system` is CAF's id of the node that has sent it. After
/// an error, `output` may still name the sender, so that the sender can be told.
[[nodiscard]] caf::error decode_envelope(caf::execution_unit& unit, const caf::node_id& peer_system,
                                         wire::reader frame, envelope& output);

/// Returns the actors of one node whose handles may be in an envelope. `node` is that node's id, in
/// the bytes that CAF writes.
[[nodiscard]] std::vector<caf::actor_id> handles_in(std::string_view envelope,
                                                    std::string_view node);

/// Converts an error of gossamer to CAF's form, and appends `details` to its text.
[[nodiscard]] caf::error error_with(errc code, const std::string& details);

/// Sends an error in place of the answer. `id` is that of the request or of its answer.
void answer_with(const caf::error& error, const caf::strong_actor_ptr& requester,
                 caf::message_id id);

}  // namespace gossamer::detail
