// Waits while the services of a stopping server (such as entities and histories) hand their state
// to other nodes, or save it. The wait ends once no service has made progress for the time
// `patience`.
//
// Runs on: a thread that is not a lane.
// Limits: the whole wait takes at most `timeouts::handover_max`, or `patience` if that is longer.
#pragma once

#include "runtime/node/service_driver.hpp"

#include <future>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::detail {

using service_list = std::vector<std::shared_ptr<node::service_driver>>;

class handover_wait {
 public:
  handover_wait(lane_group& lanes, service_list services, milliseconds patience, logger log);

  /// Tells these services to hand over their state, waits for them, and logs what no node has
  /// taken. If the deadline has passed already, they still get up to a second.
  void leave(const service_list& leaving_services);
  /// Waits for work of the services, at least until `not_before`. Returns true if it has ended.
  [[nodiscard]] bool await(const std::future<void>& work, time_point not_before);
  /// Describes the state that is lost, because only this node had it and no other node has taken
  /// it.
  [[nodiscard]] const std::vector<std::string>& lost() const { return lost_; }

 private:
  void note_progress();
  template <class Result>
  bool follow(const std::future<Result>& work, time_point not_before = {});

  lane_group& lanes_;
  const service_list services_;
  const milliseconds patience_;
  const logger log_;
  time_point deadline_;
  const time_point deadline_max_;
  std::uint64_t progress_count_ = 0;
  std::vector<std::string> lost_;
};

}  // namespace gossamer::detail
