// Waits until the services of a stopping server have left, for as long as any of them makes
// progress.
//
// Runs on: a thread that is not a lane.
// Limits: `timeouts::handover_max`, or `patience` if that is longer.
#pragma once

#include "runtime/node/service_driver.hpp"

#include <memory>
#include <string>
#include <vector>

namespace gossamer::detail {

using service_list = std::vector<std::shared_ptr<node::service_driver>>;

class handover_wait {
 public:
  handover_wait(lane_group& lanes, service_list services, milliseconds patience, logger log);

  /// Lets these services leave, and logs what nobody has taken. After the deadline they still get a
  /// second.
  void leave(const service_list& leaving_services);
  [[nodiscard]] time_point deadline() const { return deadline_; }
  /// The last copies that nobody has taken.
  [[nodiscard]] const std::vector<std::string>& lost() const { return lost_; }

 private:
  void note_progress();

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
