// Finds the *removals*, the commands that make sockets leave rooms or disconnect, which this node
// will never get because their source has ended. A living source repeats its removals itself.
//
// Each node notes the serial of each source's last removal. It tells these serials to each peer
// that it meets, and tells all peers when a source ends. So the news outlasts its first witnesses.
// A serial is *covered* if this node has got that removal, or has no session that it could concern.
//
// Pure. `node_core` owns it.
// Limits: the `ended_max` ended sources with the latest removals.
#pragma once

#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace gossamer::node {

class removal_ledger {
 public:
  using source_state = cluster::removal_report::source_state;

  static constexpr std::size_t ended_max = 256;
  /// The time for the last messages of an ended source to arrive, and for a silent source to open
  /// its link.
  static constexpr duration ended_wait = seconds(1);
  static constexpr duration silent_wait = seconds(5);

  /// `is_linked` returns true for a node whose link works, and for this node.
  explicit removal_ledger(std::function<bool(const node_id&)> is_linked)
      : is_linked_(std::move(is_linked)) {}

  /// Records a removal that this node has issued or received.
  void applied(const node_id& source, std::uint64_t serial, time_point issued_at);
  /// Takes a peer's report. The removals that were issued before `covered_until` count as covered.
  void hear(time_point now, const node_id& sender, const cluster::removal_report& report,
            time_point covered_until);
  /// Records that a source has ended, or has been silent for the hold time. Returns what the peers
  /// must learn of it, which is nothing for a source without removals.
  [[nodiscard]] std::optional<cluster::removal_report> abandoned_by(time_point now,
                                                                    const node_id& source,
                                                                    source_state state);
  /// Returns all that this node knows.
  [[nodiscard]] cluster::removal_report report() const;

  /// Returns each source once whose removals are now known to be lost. Removals from before
  /// `sessions_since`, the age of this node's oldest possible session, do not count.
  [[nodiscard]] std::vector<node_id> take_missed(time_point now, time_point sessions_since);
  /// Returns when to call `take_missed`.
  [[nodiscard]] time_point wake() const { return wake_; }

 private:
  struct source_record {
    cluster::removal_report::entry last;
    std::uint64_t covered = 0;
    time_point check_at = time_point::max();
  };

  source_record& merge(const cluster::removal_report::entry& news);
  void plan_check(time_point now, source_record& record);
  void forget_surplus();

  const std::function<bool(const node_id&)> is_linked_;
  std::map<node_id, source_record> sources_;
  /// The time of the latest forgotten removal. It is unknown whether earlier ones were covered.
  time_point forgotten_until_ = time_point::min();
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::node
