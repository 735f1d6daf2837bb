// Executes the steps of a load test's script (script.hpp) for one client.
//
// A step `expect` also takes an early event, which came after the last `emit` but before the step
// began. The step's latency counts from that emit. Without any emit, the latency is left out of the
// test's total.
//
// Pure.
// Limits: `early_events_max` early events are kept; a further event replaces the oldest.
// Errors: a step without an answer counts as lost, and a wrong answer as an error. Both end this
// client's script, since later steps depend on the answer.
#pragma once

#include "gateway/program/bench/client_session.hpp"
#include "gateway/program/bench/script.hpp"
#include "gateway/program/bench/tally.hpp"
#include "runtime/base/random.hpp"

#include <functional>
#include <vector>

namespace gossamer::bench {

class script_player {
 public:
  static constexpr std::size_t early_events_max = 64;
  static constexpr std::size_t steps_per_turn_max = 100;

  /// What the players of a thread share.
  struct shared_context {
    const script& program;
    duration timeout;
    tally& counts;
    random_source& random;
  };
  using emitter = std::function<void(std::string_view json, std::optional<std::uint64_t> ack_id)>;

  script_player(const shared_context& context, boost::json::object variables, emitter emit);

  [[nodiscard]] std::string auth() const;
  void begin(time_point now);
  void receive(const packet& incoming, time_point now);
  /// Runs the steps that are due, or reports a timeout. Call it at the time that `wake` returns.
  void tick(time_point now);
  /// Ends the script after the step that awaits its answer, if there is such a step.
  void end();
  /// Ends the script at once. A step that awaits its answer counts as lost.
  void abandon();

  /// Returns when to call `tick`, or `time_point::max()` before `begin` and after the script's end.
  [[nodiscard]] time_point wake() const { return wake_; }

 private:
  struct event {
    boost::json::value content;
    time_point came_at;
  };
  enum class state : std::uint8_t { pausing, awaiting, done };

  void run(time_point now);
  void take_step(time_point now);
  void complete(const boost::json::array& args, time_point time);
  [[nodiscard]] bool take_event(const event& candidate);
  void fail(std::string_view error);
  void stop();

  const shared_context& context_;
  boost::json::object variables_;
  const emitter emit_;
  state state_ = state::pausing;
  bool has_ended_ = false;
  bool has_emitted_ = false;
  std::size_t step_index_ = 0;
  /// The current round of each running loop, with the innermost loop last.
  std::vector<std::int64_t> rounds_;
  boost::json::value pattern_;  // The pattern that the awaited answer must match.
  std::vector<event> early_events_;
  std::uint64_t ack_id_ = 0;
  time_point scheduled_{};  // When the next step is due.
  time_point emitted_at_{};
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::bench
