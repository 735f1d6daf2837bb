// CAF's clock, which sends timeouts and delayed messages when they are due. In real time it has a
// thread, which wakes only for the earliest of them. CAF's own clock wakes its thread for each
// call, and so for the end of each actor.
//
// Runs on: any thread. In virtual time, the thread that drives the lanes calls `run_due`.
#pragma once

#include "runtime/lanes/manual_clock.hpp"

#include <caf/detail/simple_actor_clock.hpp>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

namespace gossamer {

class actor_clock final : public caf::detail::simple_actor_clock, public time_waiter {
 public:
  /// Without a `virtual_time`, the clock follows the steady clock.
  explicit actor_clock(std::shared_ptr<const manual_clock> virtual_time)
      : virtual_time_(std::move(virtual_time)) {}

  /// Starts the thread, unless the time is virtual.
  void start();
  /// Ends the thread, and drops all that is not due yet.
  void stop();

  /// Returns the result of the calling thread's last `now`. CAF calls that after an actor's
  /// messages, so a lane need not read the time again.
  [[nodiscard]] static time_point last_reading() noexcept;

  [[nodiscard]] std::optional<gossamer::time_point> next_due() override;
  std::size_t run_due() override;

  [[nodiscard]] time_point now() const noexcept override;
  void set_ordinary_timeout(time_point deadline, caf::abstract_actor* self, caf::atom_value type,
                            std::uint64_t id) override;
  void set_multi_timeout(time_point deadline, caf::abstract_actor* self, caf::atom_value type,
                         std::uint64_t id) override;
  void set_request_timeout(time_point deadline, caf::abstract_actor* self,
                           caf::message_id id) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void schedule_message(time_point deadline, caf::strong_actor_ptr receiver,
                        caf::mailbox_element_ptr content) override;
  void schedule_message(time_point deadline, caf::group target, caf::strong_actor_ptr sender,
                        caf::message content) override;
  void cancel_all() override;

 private:
  using super = caf::detail::simple_actor_clock;
  /// Locks the schedule for a new entry, and wakes the thread if that entry is the earliest.
  [[nodiscard]] std::unique_lock<std::mutex> lock_for(time_point deadline);
  [[nodiscard]] unique_delayed_event_ptr take_due(time_point time);
  void run();

  const std::shared_ptr<const manual_clock> virtual_time_;
  std::mutex mutex_;
  std::condition_variable changed_;
  time_point wakes_at_ = time_point::min();  // The minimum means that the thread does not wait.
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace gossamer
