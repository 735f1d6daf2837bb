// Whether the link to a member works, and for how long it has not.
//
// Pure. A link works from `outgoing_link::is_working` until its connection ends.
//
//     working --lost--> connecting --5 s--> missing --30 s--> unreachable
//        ^------------------'------------------'------------------'
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/link_settings.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace gossamer::cluster {

enum class link_state : std::uint8_t { working, connecting, missing, unreachable };

class link_health {
 public:
  link_health(const link_settings& settings, time_point now)
      : silence_max_(settings.silence_max),
        idle_silence_max_(silence_max_ + settings.idle_heartbeat_interval -
                          settings.heartbeat_interval),
        missing_after_(settings.reconnect_within),
        unreachable_after_(settings.unreachable_after),
        heard_at_(now),
        watched_since_(now),
        since_(now) {}

  /// Call it when bytes have arrived, or when a connection has begun.
  void heard(time_point now) {
    heard_at_ = now;
    idle_time_ = {};
  }
  /// A link that is not watched may be silent for longer; see `link_settings::silence_max`.
  void set_watched(bool is_watched, time_point now) {
    watched_since_ = is_watched ? std::min(watched_since_, now) : time_point::max();
  }
  void works() { state_ = link_state::working; }
  void lost(time_point now) {
    if (state_ != link_state::working) return;
    state_ = link_state::connecting;
    since_ = now - std::exchange(idle_time_, {});
  }

  /// Returns true once for each silence that is too long: the connection must be closed.
  [[nodiscard]] bool times_out(time_point now) {
    if (now < silent_at()) return false;
    idle_time_ = silent_at() - heard_at_ - silence_max_;
    heard_at_ = now;
    return true;
  }

  /// Moves the link to the next worse state if that is due, and returns true if so. An unreachable
  /// link enters `unreachable` again after each `unreachable_after`.
  [[nodiscard]] bool worsens(time_point now) {
    if (now < worse_at()) return false;
    state_ = state_ == link_state::connecting ? link_state::missing : link_state::unreachable;
    if (state_ == link_state::unreachable) since_ = now;
    return true;
  }

  [[nodiscard]] link_state state() const { return state_; }
  /// Returns when to call `times_out` and `worsens` next.
  [[nodiscard]] time_point wake() const { return std::min(silent_at(), worse_at()); }

 private:
  [[nodiscard]] time_point silent_at() const {
    return std::clamp(watched_since_, heard_at_, heard_at_ + idle_silence_max_ - silence_max_) +
           silence_max_;
  }
  [[nodiscard]] time_point worse_at() const {
    if (state_ == link_state::working) return time_point::max();
    return since_ + (state_ == link_state::connecting ? missing_after_ : unreachable_after_);
  }

  duration silence_max_;
  duration idle_silence_max_;
  duration missing_after_;
  duration unreachable_after_;
  link_state state_ = link_state::connecting;
  time_point heard_at_;
  time_point watched_since_;
  /// How much later the link has timed out because it was idle. It counts as lost since then.
  duration idle_time_{};
  time_point since_;
};

}  // namespace gossamer::cluster
