// Keeps the memory for messages to other nodes bounded. As the queue grows, it first pauses the
// sending client, then the whole lane (event-loop thread), and at last refuses data.
#include "runtime/node/backpressure.hpp"

#include "runtime/lanes/lane.hpp"

#include <utility>

namespace gossamer::node {

bool backpressure::admit(std::size_t size_bytes, cluster::priority urgency) {
  const std::size_t waiting = waiting_bytes();
  source_scope* const source =
      urgency == cluster::priority::optional ? nullptr : source_scope::current();
  const bool is_charged = source != nullptr && waiting > bytes_max_ / 2;
  if (is_charged) {
    source->charge(size_bytes, reliefs_);
    ++slowed_;
  }
  if (waiting >= bytes_max_ + (source == nullptr ? 0 : headroom_bytes_ / 2)) {
    // The service lane has no clients, so it cannot slow down by not reading from them.
    const bool can_pause =
        urgency != cluster::priority::optional && lane::current_group() != nullptr;
    const bool pauses = can_pause && feeders_.pause(*lane::current());
    const bool is_refused = urgency != cluster::priority::control &&
                            (!can_pause || waiting >= bytes_max_ + headroom_bytes_);
    if (!is_charged && (pauses || is_refused)) ++slowed_;
    if (is_refused) return false;
  }
  admitted_bytes_ += size_bytes;
  return true;
}

void backpressure::withdraw(std::size_t size_bytes) {
  admitted_bytes_ -= size_bytes;
  if (waiting_bytes() <= bytes_max_ / 2) ++*reliefs_;
  feeders_.resume();
}

void backpressure::settle(std::size_t link_bytes, time_point now) {
  link_bytes_ = link_bytes;
  withdraw(std::exchange(passed_bytes_, 0));
  if (now - released_at_ < (waiting_bytes() < bytes_max_ ? pause_min : pause_max)) return;
  released_at_ = now;
  feeders_.release();
}

}  // namespace gossamer::node
