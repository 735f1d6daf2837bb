// Plays a script for one client.
//
// An `expect` also takes an event that came before its turn, since the last `emit`. Its latency
// counts from that emit; without one, it is no part of the total.
//
// Pure.
// Limits: `early_events_max` such events; beyond that the oldest is forgotten.
// Errors: a step without an answer is lost, and one with a wrong answer is an error. Either ends
// this client's script, since later steps depend on it.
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
  /// Call it at `wake`.
  void tick(time_point now);
  /// It begins no further step.
  void end();
  /// An open step is lost.
  void abandon();

  /// `time_point::max()` before `begin`, and when it is done.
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
  std::vector<std::int64_t> rounds_;
  boost::json::value pattern_;  // of the open step
  std::vector<event> early_events_;
  std::uint64_t ack_id_ = 0;
  time_point scheduled_{};  // of the next step
  time_point emitted_at_{};
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::bench
