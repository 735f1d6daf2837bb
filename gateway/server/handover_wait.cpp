// Waits while the services of a stopping server, such as entities and histories, move their state
// to other nodes. Each sign of progress extends the deadline, up to a maximum.
#include "gateway/server/handover_wait.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <algorithm>
#include <future>

namespace gossamer::detail {

handover_wait::handover_wait(lane_group& lanes, service_list services, milliseconds patience,
                             logger log)
    : lanes_(lanes),
      services_(std::move(services)),
      patience_(patience),
      log_(std::move(log)),
      deadline_(clock::now() + patience),
      deadline_max_(clock::now() + std::max(patience, timeouts::handover_max)) {}

void handover_wait::note_progress() {
  std::uint64_t sum = 0;
  for (const auto& service : services_) sum += service->progress_count();
  if (std::exchange(progress_count_, sum) != sum)
    deadline_ = std::max(deadline_, std::min(clock::now() + patience_, deadline_max_));
}

template <class Result>
bool handover_wait::follow(const std::future<Result>& work, time_point not_before) {
  constexpr milliseconds step{50};
  while (!lanes_.await(work, std::min(std::max(deadline_, not_before), clock::now() + step))) {
    note_progress();
    if (clock::now() >= std::max(deadline_, not_before)) return false;
  }
  return true;
}

bool handover_wait::await(const std::future<void>& work, time_point not_before) {
  return follow(work, not_before);
}

void handover_wait::leave(const service_list& leaving_services) {
  constexpr milliseconds grace{1000};
  note_progress();
  deadline_ = std::max(deadline_, clock::now() + std::min(patience_, grace));
  using report = std::promise<std::optional<node::leftover>>;
  // This list keeps each promise alive, even if its service drops the handler without calling it.
  std::vector<std::shared_ptr<report>> reports;
  std::vector<std::future<std::optional<node::leftover>>> results;
  for (const auto& service : leaving_services) {
    results.push_back(reports.emplace_back(std::make_shared<report>())->get_future());
    service->leave(
        [promise = reports.back()](auto leftover) { promise->set_value(std::move(leftover)); });
  }
  for (const auto& future : results) follow(future);
  for (const auto& service : leaving_services) service->give_up();
  const time_point report_deadline = clock::now() + grace;
  for (std::size_t i = 0; i < leaving_services.size(); ++i) {
    const auto leftover = lanes_.await(results[i], report_deadline)
                              ? results[i].get()
                              : node::leftover{"items of a service whose lane is blocked",
                                               leaving_services[i]->shares_copies()};
    if (leftover && leftover->is_lost) {
      log_.error("this stop loses the last copies of {}, because no other member has taken them",
                 leftover->description);
      lost_.push_back(leftover->description);
    } else if (leftover) {
      log_.warn("not all {} were handed over within cluster_handover_time={}ms",
                leftover->description, patience_.count());
    }
  }
}

}  // namespace gossamer::detail
