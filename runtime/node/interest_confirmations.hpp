// The callers that wait until all members know this node's rooms. One request to each peer serves
// all callers that have come since the last request.
//
// Pure. Limits: a caller waits for at most `timeouts::publication`.
#pragma once

#include "runtime/base/timeouts.hpp"
#include "runtime/cluster/exchange.hpp"

#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::node {

class interest_confirmations {
 public:
  using names = std::vector<std::string>;

  void add(time_point now, cluster::requester<names> requester) {
    waiting_.push_back({std::nullopt, now + timeouts::publication(), std::move(requester)});
  }
  /// Destroys the requesters of this owner, without calling them.
  void abandon(const void* owner) {
    std::erase_if(waiting_,
                  [owner](const caller& waiter) { return waiter.requester.owner == owner; });
  }
  [[nodiscard]] bool has_unasked() const { return !waiting_.empty() && !waiting_.back().head; }
  /// Records for all new callers that the peers were asked to confirm the changes up to `head`.
  void set_asked(std::uint64_t head) {
    for (auto waiter = waiting_.rbegin(); waiter != waiting_.rend() && !waiter->head; ++waiter)
      waiter->head = head;
  }

  /// Calls the requesters that need not wait. `lacking(head, is_late)` returns the members that
  /// have not confirmed that change, or no value to wait for them.
  template <class Lacking>
  void finish(time_point now, const Lacking& lacking) {
    while (!waiting_.empty() && waiting_.front().head) {
      const auto head = waiting_.front().head;
      const std::optional<names> unconfirmed = lacking(*head, now >= waiting_.front().until);
      if (!unconfirmed) return;
      do {
        const auto done = std::move(waiting_.front().requester.done);
        waiting_.pop_front();
        done(*unconfirmed);
      } while (unconfirmed->empty() && !waiting_.empty() && waiting_.front().head == head);
    }
  }

  [[nodiscard]] std::size_t size() const { return waiting_.size(); }
  [[nodiscard]] time_point wake(time_point next_round) const {
    if (waiting_.empty()) return time_point::max();
    return std::min(waiting_.front().until, has_unasked() ? next_round : time_point::max());
  }

 private:
  struct caller {
    /// The change to be confirmed; empty until the peers are asked.
    std::optional<std::uint64_t> head;
    time_point until;
    cluster::requester<names> requester;
  };

  std::deque<caller> waiting_;
};

}  // namespace gossamer::node
