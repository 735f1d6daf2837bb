// Makes a server's gaps known: in the log, in a metric, and to the application. A *gap* says that
// messages from another node or from Redis may be lost.
//
// A blocked lane loses one event after the other. So equal gaps are reported at most once a second,
// and every loss is followed by a report. A gap does not wait for a different one, because a late
// report would close the clients that have just reconnected.
//
// Runs on: any thread.
#pragma once

#include "gossamer/gap.hpp"
#include "gossamer/log.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/incoming_link.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

namespace gossamer::detail {

class gap_reporter final : public std::enable_shared_from_this<gap_reporter> {
 public:
  static constexpr milliseconds interval{1000};

  /// Calls a function on the first lane after a time, or never if the server stops.
  using later = std::function<void(milliseconds, std::function<void()>)>;
  /// Gets a gap, and the lanes whose clients may be affected. Runs on: the first lane.
  using listener = std::function<void(const gap&, cluster::lane_set)>;
  using counts = std::array<std::uint64_t, gap_cause_count>;

  gap_reporter(logger log, later call_later, listener on_gap)
      : log_(std::move(log)), call_later_(std::move(call_later)), on_gap_(std::move(on_gap)) {}

  void report(const gap& loss, cluster::lane_set lanes);
  /// Returns true from `report` until the calls that the listener has scheduled for it have run.
  [[nodiscard]] bool has_untold() const { return untold_ != 0; }
  /// Returns the number of gaps so far, indexed by `gap_cause`.
  [[nodiscard]] counts counted() const;

 private:
  using key = std::tuple<gap_cause, std::string, bool>;

  void notify_later(const key& gap_key, milliseconds delay);
  void notify(const key& gap_key);

  const logger log_;
  const later call_later_;
  const listener on_gap_;
  mutable std::mutex mutex_;
  /// The gaps that have a timer, with the lanes of their losses since the last report.
  std::map<key, std::optional<cluster::lane_set>> recent_;
  counts counts_{};
  std::atomic<std::size_t> untold_{0};
};

}  // namespace gossamer::detail
