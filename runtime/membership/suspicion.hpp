// The suspicion of one member: who accuses it, and when it will be declared dead.
//
// The more members accuse it independently, the sooner that is: after `max` with one accuser, and
// after `min` with all expected confirmations.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/membership/profile.hpp"

#include <boost/container/static_vector.hpp>

#include <cstddef>

namespace gossamer::membership {

class suspicion {
 public:
  /// Confirmations beyond this number do not shorten the suspicion, so they are not stored.
  static constexpr std::size_t confirmations_max = 4;

  suspicion(const node_id& originator, time_point now, suspicion_bounds bounds,
            std::size_t expected);

  /// Adds an accuser. Returns true if the accuser is new, and shortens the suspicion.
  [[nodiscard]] bool confirm(const node_id& accuser);
  [[nodiscard]] time_point deadline() const;
  [[nodiscard]] time_point started() const { return started_; }
  /// Moves the deadline to `until` or later, whatever the confirmations.
  void defer(time_point until);

 private:
  boost::container::static_vector<node_id, confirmations_max + 1> accusers_;
  time_point started_;
  time_point not_before_;
  suspicion_bounds bounds_;
  std::size_t expected_;
};

}  // namespace gossamer::membership
