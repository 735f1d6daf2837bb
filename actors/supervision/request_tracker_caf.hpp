// Knows the requests that one supervised actor has not answered, and fails them with
// `outcome_unknown` when the actor ends. In CAF, they would wait for their timeouts.
//
// The tracker adds itself to a request as a *stage*, to which CAF sends the answer. So the actor
// still sees the true sender.
//
// Runs on: any thread.
// Limits: at least the latest `open_max` unanswered requests are known.
#pragma once

#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/monitorable_actor.hpp>

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <utility>

namespace gossamer::detail {

class request_tracker final : public caf::monitorable_actor {
 public:
  static constexpr std::size_t open_max = 65'536;

  request_tracker(caf::actor_config& config, const caf::strong_actor_ptr& actor)
      : caf::monitorable_actor(config), actor_(actor.get()) {}
  /// Returns a tracker that lives at least as long as `actor` runs.
  [[nodiscard]] static caf::strong_actor_ptr make(const caf::strong_actor_ptr& actor);
  [[nodiscard]] static request_tracker& of(const caf::strong_actor_ptr& tracker) {
    return static_cast<request_tracker&>(*tracker->get());
  }

  /// Call it before the actor gets the message. It leaves other messages than requests alone.
  void track(caf::mailbox_element& message);
  [[nodiscard]] bool has_requests();

  using caf::monitorable_actor::enqueue;
  /// Takes an answer, and passes it on to the requester.
  void enqueue(caf::mailbox_element_ptr answer, caf::execution_unit* unit) override;

 private:
  using request_set = std::set<std::pair<caf::weak_actor_ptr, std::uint64_t>>;
  void fail_all();

  const caf::weak_actor_ptr actor_;
  std::mutex mutex_;
  request_set newer_;
  request_set older_;  // It is replaced by `newer_` when that is full.
};

}  // namespace gossamer::detail
