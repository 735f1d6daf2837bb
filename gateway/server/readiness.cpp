// Finds the reason why a server should get no new clients, for `/readyz` and the supervisor. A
// starting node also waits for the state that it needs to serve, but only until it has been ready
// once.
#include "gateway/server/readiness.hpp"

#include "gateway/control/votes_text.hpp"
#include "gateway/http/listener.hpp"
#include "gateway/server/signal_wakes.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_metadata.hpp"

#include <fmt/format.h>
#include <future>

namespace gossamer::detail {

void readiness::wait_at_start(start_wait wait) {
  const std::lock_guard lock(mutex_);
  start_waits_.push_back(std::move(wait));
}

std::string readiness::not_ready() const {
  std::string reason = own_obstacle();
  if (!reason.empty()) return reason;
  const auto view = cluster_.view();
  if (view != nullptr && view->is_below_minimum()) {
    return fmt::format("the node reaches {} of the {} members that cluster_members_min requires",
                       view->reached_count, view->members_min);
  }
  if (awaits_hosts(view.get())) return control::wait_text(view->hosts);
  if (cluster_.is_fenced()) return "the node asks the other hosts for their votes";
  if (was_ready_) return {};
  reason = start_obstacle(view == nullptr || view->members.size() == 1);
  if (reason.empty()) was_ready_ = true;
  return reason;
}

std::string readiness::start_obstacle(bool is_alone) const {
  if (const std::size_t count = is_alone ? 0 : awaited_count_(); count != 0)
    return fmt::format("{}: {} shards are left", copies_reason, count);
  const std::lock_guard lock(mutex_);
  for (const start_wait& wait : start_waits_) {
    if (std::string reason = wait(is_alone); !reason.empty()) return reason;
  }
  return {};
}

// Every start lacks the votes for a moment, and a supervisor must not take that for a long wait.
bool readiness::awaits_hosts(const node::cluster_view* view) const {
  return view != nullptr && view->hosts.votes.side == quorum::standing::outnumbered &&
         cluster_.is_fenced();
}

bool readiness::may_start_unready() const {
  const auto view = cluster_.view();
  if (!own_obstacle().empty()) return false;
  if (view != nullptr && node::is_replacement(view->members.front().record.metadata)) return false;
  return (view != nullptr && view->is_below_minimum()) || awaits_hosts(view.get()) ||
         not_ready().starts_with(admission_reason);
}

std::string readiness::own_obstacle() const {
  if (is_stopping()) return "the server stops";
  if (!serves_) return "the server does not listen yet";
  if (http::has_lost_socket_file(lanes_.service())) return "the file of a Unix socket is gone";
  if (const auto view = cluster_.view()) {
    if (!view->stay_out_reason.empty()) return view->stay_out_reason;
    if (view->has_lost_address) return "the machine has lost the node's address";
    if (!view->yields_to.empty()) return "the node has no link to " + view->yields_to;
  }
  if (!cluster_.has_joined()) return "the node looks for others";
  if (const char* const reason = store_obstacle_()) return reason;
  if (bridge_ != nullptr && !bridge_->counters().has_tried) return "the server connects to Redis";
  return {};
}

// Blocks until the node has joined its cluster, and the other nodes know of it.
void readiness::await_others(const std::function<void()>& while_joining) const {
  constexpr milliseconds step{10};
  const auto is_joining = [this] {
    const auto view = cluster_.view();
    return view != nullptr && view->is_joining;
  };
  while (is_joining() && !draining_) {
    if (has_remembered_signal()) return;
    if (while_joining) while_joining();
    lanes_.wait_until(clock::now() + step);
  }
  if (cluster_.adapter() == nullptr || draining_) return;
  const auto published = std::make_shared<std::promise<void>>();
  cluster_.adapter()->when_published([published](const auto&) { published->set_value(); });
  (void)lanes_.await(published->get_future(), clock::now() + timeouts::first_publication());
}

}  // namespace gossamer::detail
