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

namespace gossamer::cluster {

enum class link_state : std::uint8_t { working, connecting, missing, unreachable };

class link_health {
 public:
  link_health(const link_settings& settings, time_point now)
      : silence_max_(settings.silence_max),
        missing_after_(settings.reconnect_within),
        unreachable_after_(settings.unreachable_after),
        heard_at_(now),
        since_(now) {}

  /// Call it when bytes have arrived, or when a connection has begun.
  void heard(time_point now) { heard_at_ = now; }
  void works() { state_ = link_state::working; }
  void lost(time_point now) {
    if (state_ != link_state::working) return;
    state_ = link_state::connecting;
    since_ = now;
  }

  /// Returns true once for each `silence_max` without a byte: the connection must be closed.
  [[nodiscard]] bool times_out(time_point now) {
    if (now - heard_at_ < silence_max_) return false;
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
  [[nodiscard]] time_point wake() const { return std::min(heard_at_ + silence_max_, worse_at()); }

 private:
  [[nodiscard]] time_point worse_at() const {
    if (state_ == link_state::working) return time_point::max();
    return since_ + (state_ == link_state::connecting ? missing_after_ : unreachable_after_);
  }

  duration silence_max_;
  duration missing_after_;
  duration unreachable_after_;
  link_state state_ = link_state::connecting;
  time_point heard_at_;
  time_point since_;
};

}  // namespace gossamer::cluster
