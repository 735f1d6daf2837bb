// A *stable handle* is an actor without a mailbox that passes each message on to one of its current
// *targets*, inside the sender's call. The target sees the original sender, and answers it
// directly. While no target lives, the messages wait in their order.
//
//     a caller's handle for a name ══> a supervisor's handle ──> one of its actors
//
// Runs on: any thread. One owner at a time sets the targets.
// Limits: `waiting_max` messages wait. A request that is refused gets an error, and each refused
// message is counted and logged.
#pragma once

#include "runtime/base/time.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/error.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/monitorable_actor.hpp>

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gossamer::detail {

class stable_handle final : public caf::monitorable_actor {
 public:
  static constexpr std::size_t waiting_max = 65'536;

  struct settings {
    std::string name;
    std::set<std::string> signatures;
    /// If set, it gets the exit messages in place of the targets.
    std::function<void(const caf::error& reason)> on_exit{};
    /// Is called when the last reference to the handle has gone.
    std::function<void()> on_unreachable{};
    /// Is called when messages begin to wait.
    std::function<void()> on_waiting{};
  };
  struct target {
    caf::strong_actor_ptr actor;
    caf::strong_actor_ptr tracker{};  // If set, a `request_tracker` for the actor.
    bool operator==(const target&) const = default;
  };

  stable_handle(caf::actor_config& config, settings options);
  [[nodiscard]] static caf::strong_actor_ptr make(caf::actor_system& system, settings options);
  [[nodiscard]] static stable_handle& of(const caf::strong_actor_ptr& handle) {
    return static_cast<stable_handle&>(*handle->get());
  }

  /// Passes on the waiting messages. When it returns, no thread still sends to a former target.
  void set_targets(std::vector<target> targets);
  /// Refuses the waiting messages, and all further ones until `set_targets`.
  void refuse_all(const char* cause);
  /// Refuses the messages that have waited since `time` or longer. Returns since when the oldest of
  /// the others waits.
  std::optional<time_point> refuse_older(time_point time, const char* cause);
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
  };

  /// Returns true if the message was an exit message that no target should get.
  [[nodiscard]] bool take_exit(const caf::mailbox_element& message);
  [[nodiscard]] const target* next_target();
  void replace_targets(std::vector<target> targets, const char* refusal);
  void refuse(const caf::mailbox_element& message, const caf::error& error, const char* cause);

  const settings options_;
  /// Sending the waiting messages may release an actor, which may then send to this handle.
  std::recursive_mutex mutex_;
  target_list targets_ = std::make_shared<const std::vector<target>>();
  std::size_t next_index_ = 0;
  std::deque<waiting_message> waiting_;
  caf::strong_actor_ptr self_;  // It keeps this actor alive while messages wait.
  const char* refusal_ = nullptr;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
