// A *stable handle* is an actor without a mailbox that passes each message on to one of its current
// *targets*, inside the sender's call. The target sees the original sender, and answers it
// directly. While no target lives, the messages wait in their order.
//
//     a caller's handle for a name ══> a named actor, or a supervisor's handle
//
// Runs on: any thread. One owner at a time sets the targets.
// Limits: `waiting_max` messages of at most `waiting_bytes_max` wait. A request that
// is refused gets an error, and each refused message is counted and logged.
#pragma once

#include "actors/remote/remote_actors.hpp"
#include "gossamer/errc.hpp"
#include "runtime/base/time.hpp"

#include <caf/actor.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/error.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/monitorable_actor.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gossamer::detail {

[[nodiscard]] bool is_ending(const caf::strong_actor_ptr& actor);
/// Removes the link of `handle` with the source of an exit message. Returns true if there was one.
bool end_link(caf::monitorable_actor& handle, const caf::exit_msg& exit);
/// Counts and logs a message for the handle with this name and id. A request gets the error.
void refuse_message(caf::actor_system& system, const std::string& name, caf::actor_id handle,
                    const caf::mailbox_element& message, errc code, const char* cause);

class stable_handle final : public caf::monitorable_actor {
 public:
  static constexpr std::size_t waiting_max = 65'536;
  /// The waiting messages leave together, so they must fit into a link and a remote mailbox.
  static constexpr std::size_t waiting_bytes_max = remote_actors::unread_bytes_max / 4 * 3;

  struct settings {
    std::string name;
    std::set<std::string> signatures;
    /// Is called when messages begin to wait.
    std::function<void()> on_waiting{};
  };
  struct target {
    caf::strong_actor_ptr actor;
    /// The handle's signatures that the actor lacks. It gets no messages that have one of them.
    std::vector<std::string> missing_signatures{};
    bool operator==(const target&) const = default;
  };

  stable_handle(caf::actor_config& config, settings options);
  [[nodiscard]] static caf::strong_actor_ptr make(caf::actor_system& system, settings options);
  [[nodiscard]] static stable_handle& of(const caf::strong_actor_ptr& handle) {
    return static_cast<stable_handle&>(*handle->get());
  }

  /// Returns null if the actor is not a stable handle.
  [[nodiscard]] static stable_handle* in(const caf::actor& actor);

  /// Says that the targets are out of date. Messages then wait, until the owner sets targets that
  /// it has chosen after a later call of `version`.
  void invalidate();
  [[nodiscard]] std::uint64_t version();
  /// Passes on the waiting messages. When it returns, no thread still sends to a former target.
  void set_targets(std::vector<target> targets, std::uint64_t version);
  /// Refuses the waiting messages, and all further ones until `set_targets`.
  void refuse_all(const char* cause, std::uint64_t version);
  /// Refuses the messages that have waited since `time` or longer. Returns since when the oldest of
  /// the others waits.
  std::optional<time_point> refuse_older(time_point time, const char* cause, std::uint64_t version);
  /// Refuses the waiting messages, and ends this actor.
  void close(caf::error reason);

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) override;
  [[nodiscard]] const char* name() const override { return options_.name.c_str(); }
  [[nodiscard]] std::set<std::string> message_types() const override { return options_.signatures; }
  void on_destroy() override;

 private:
  using target_list = std::shared_ptr<const std::vector<target>>;
  struct waiting_message {
    caf::mailbox_element_ptr message;
    time_point since;
    std::size_t size_bytes;
  };

  /// Prefers a target that has the message's signature. Returns null if no target lives.
  [[nodiscard]] const target* next_target(const caf::mailbox_element& message);
  void send_to(const target& receiver, caf::mailbox_element_ptr message, caf::execution_unit* unit);
  [[nodiscard]] std::size_t size_of(const caf::mailbox_element& message);
  [[nodiscard]] caf::mailbox_element_ptr take_oldest();
  /// Returns false, and does nothing, if `version` is out of date.
  bool replace_targets(std::vector<target> targets, const char* refusal, std::uint64_t version);

  const settings options_;
  /// Sending the waiting messages may release an actor, which may then send to this handle.
  std::recursive_mutex mutex_;
  target_list targets_ = std::make_shared<const std::vector<target>>();
  std::size_t next_index_ = 0;
  std::deque<waiting_message> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t version_ = 0;
  std::uint64_t targets_version_ = 0;
  caf::strong_actor_ptr self_;  // It keeps this actor alive while messages wait.
  const char* refusal_ = nullptr;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
