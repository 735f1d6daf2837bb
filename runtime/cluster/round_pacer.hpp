// Limits the batches that a node sends only for `priority::paced` messages.
//
// Confirmations, searches and barriers go to all peers, and a batch costs both nodes far more than
// a message in it. So a busy node sends them in rounds, and one batch for each peer serves all
// operations that have waited. A quiet node sends them at once. This is a token bucket in the form
// of the generic cell rate algorithm.
//
// Longer rounds save nothing if each serves one operation. So they are only used in a *storm*,
// while several operations wait together.
//
// Pure. Limits: a message waits at most `round_time_max` times `storm_factor`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/link_settings.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gossamer::cluster {

class round_pacer {
 public:
  /// A quiet node may send this many rounds at once, which is enough for the move of one session.
  static constexpr int burst_rounds = 5;
  /// A storm begins when this many operations wait together, and ends `storm_time` after they last
  /// did.
  static constexpr std::size_t storm_operations_min = 3;
  static constexpr milliseconds storm_time{400};

  explicit round_pacer(const link_settings& settings) : settings_(settings) {}

  /// Returns the time from which paced messages may be sent.
  [[nodiscard]] time_point opens_at() const { return opens_at_; }

  /// Reports how many operations of this node wait for the confirmations of its peers.
  void set_waiting(std::size_t count, time_point now) {
    if (count >= storm_operations_min) storm_until_ = now + storm_time;
  }

  /// Reports an operation that does not wait here: a peer's move of sessions, or a join that needs
  /// no confirmation. Those that begin within one round count as operations that wait together.
  void note_operation(time_point now) {
    if (now - operations_since_ > settings_.round_time_max) {
      operations_since_ = now;
      operation_count_ = 0;
    }
    set_waiting(++operation_count_, now);
  }

  /// Counts the batches that were sent only for paced messages, and delays the next round for them.
  void sent(std::size_t batch_count, std::size_t peer_count, time_point now) {
    if (batch_count == 0 || peer_count < settings_.paced_peers_min) return;
    const auto peers = static_cast<duration::rep>(peer_count);
    const duration round =
        std::min(peers * settings_.round_time_per_peer, settings_.round_time_max) *
        (now < storm_until_ ? settings_.storm_factor : 1);
    const duration cost = round * static_cast<duration::rep>(batch_count) / peers;
    opens_at_ = std::min(std::max(opens_at_, now - burst_rounds * round) + cost, now + round);
  }

 private:
  link_settings settings_;
  time_point opens_at_ = time_point::min();
  time_point storm_until_ = time_point::min();
  time_point operations_since_{};
  std::size_t operation_count_ = 0;
};

}  // namespace gossamer::cluster
