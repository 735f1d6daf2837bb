// Lean actors: CAF actors that are cheap enough for one per socket, because they live on one lane
// and have no mailbox.
//
// A lean actor is a real CAF actor with handles, messages, monitors, links and exits. But a message
// to it becomes a delivery in its lane's queue, and so keeps its order with everything else that
// reaches the lane. Sockets are lean actors. Each takes about 200 bytes and a control block.
#pragma once

#include "runtime/lanes/actor_faults.hpp"
#include "runtime/lanes/intrusive_hook.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_caf.hpp"

#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/local_actor.hpp>
#include <caf/logger.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/system_messages.hpp>
#include <caf/type_erased_tuple.hpp>

#include <cstddef>
#include <memory>
#include <utility>

namespace gossamer {

/// Returns the total size of the strings in a message. Any thread.
[[nodiscard]] std::size_t text_bytes_of(const caf::type_erased_tuple& content) noexcept;

/// Runs on: its lane, except functions marked "any thread".
/// Owns: a reference to itself from launch until `terminate`, so it does not end when the last
///   handle is dropped. Dropping a handle later, on any thread, only frees memory.
/// Limits: those of the lane's queue, where a message counts `bytes_of` bytes and has the kind
///   `post_kind_of`. At a full queue `data` is dropped, and counted as refused by the lane. Exits,
///   downs and responses are `control`. A request gets the error request_receiver_down if the queue
///   is full or the actor has ended.
class lean_actor : public caf::local_actor, private detail::intrusive_hook {
 public:
  using signatures = caf::none_t;
  using behavior_type = caf::behavior;

  /// The host in `config` must be the unit of a lane, so use spawn_on.
  explicit lean_actor(caf::actor_config& config);
  ~lean_actor() override;

  [[nodiscard]] lane& home() const noexcept { return *home_; }
  [[nodiscard]] bool terminated() const noexcept { return getf(is_shutting_down_flag); }

  /// Ends the actor: calls on_exit(), and then sends `reason` to monitors and links. Only the first
  /// call counts. It may destroy the actor unless the caller holds a handle.
  void terminate(caf::error reason);

  using caf::local_actor::enqueue;
  /// Any thread.
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* sender_unit) override;
  /// Any thread.
  void launch(caf::execution_unit* unit, bool lazy, bool hide) final;
  [[nodiscard]] const char* name() const override { return "lean_actor"; }
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;

 protected:
  /// Returns the bytes that a message counts in the lane's queue, besides a fixed overhead. The
  /// default counts its strings. Any thread.
  [[nodiscard]] virtual std::size_t bytes_of(const caf::type_erased_tuple& content) const noexcept;
  /// Returns how a full queue treats the message. Any thread.
  [[nodiscard]] virtual post_kind post_kind_of(const caf::type_erased_tuple&) const noexcept {
    return post_kind::data;
  }
  /// Is offered each message that is sent on the actor's own lane, inside the sender's call.
  /// Returns true if it has handled the message, which then overtakes the queued messages.
  [[nodiscard]] virtual bool take_at_once(caf::mailbox_element&) { return false; }
  /// Handles a message that is not an exit, down or system message. If it throws, the exception is
  /// logged, a request gets sec::runtime_error, and the actor continues.
  virtual void on_message(caf::mailbox_element& message) = 0;
  /// Handles an exit message of any reason, including those from links and from the runtime's
  /// shutdown.
  virtual void on_exit_message(caf::error reason) { terminate(std::move(reason)); }
  /// Is called when a monitored actor has ended.
  virtual void on_down_message(caf::down_msg&) {}

  /// Reports a message that `on_message` does not know. A request gets sec::unexpected_message.
  void drop_unknown(caf::mailbox_element& message);
  /// Answers a request, once. Does nothing for other messages.
  void reply(caf::mailbox_element& request, caf::message answer);

 private:
  friend class lane_unit;
  friend class message_delivery;
  void receive(caf::mailbox_element& message) noexcept;
  void dispatch(caf::mailbox_element& message);
  void report(actor_fault fault, const caf::mailbox_element& message) noexcept;
  void begin() noexcept;
  void finish(caf::error reason);

  /// The pointer is shared, because handles may outlive the lane group and still get messages.
  std::shared_ptr<lane> home_;
};

/// Spawns an actor on a lane. Any thread. (Spawning directly with CAF makes the
/// calling thread hold the system's logger, and ~actor_system waits until such a thread ends.)
template <class T, caf::spawn_options Options = caf::no_spawn_options, class... Args>
caf::actor spawn_on(lane& home, Args&&... args) {
  caf::actor_config config{&unit(home)};
  auto& system = unit(home).system();
  auto actor = system.template spawn_class<T, Options>(config, std::forward<Args>(args)...);
  caf::logger::set_current_actor_system(nullptr);
  return actor;
}

}  // namespace gossamer
