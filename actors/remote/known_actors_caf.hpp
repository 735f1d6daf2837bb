// Finds the actors of this node by the numbers under which other nodes know them, and keeps their
// open requests to other nodes.
//
// A number alone keeps no actor alive, so an actor that waits for a message needs a handle
// elsewhere. But an actor that has sent a request to another node lives until the answer has come,
// as it would on a single node.
//
// Runs on: any thread.
// Limits: `requests_max` requests are kept, each for at least `timeout`. A request that is not kept
// ends only by its answer or its own timeout, even if its target's node has gone.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <mutex>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::detail {

// An actor may end when its handle is released, and then call this object. So handles are released
// after the lock.
class known_actors {
 public:
  static constexpr seconds timeout{600};
  static constexpr std::size_t requests_max = 262'144;

  struct request {
    caf::strong_actor_ptr requester;
    caf::message_id id;
    node_id target;
    time_point since;
    bool is_to_target = false;  // See `remote_proxy::mark_as_target`.
  };

  void add(const caf::strong_actor_ptr& actor) {
    const std::lock_guard lock(mutex_);
    if (actors_.contains(actor->id())) return;
    if (actors_.size() >= sweep_at_) {
      std::erase_if(actors_, [](const auto& entry) { return entry.second->strong_refs == 0; });
      sweep_at_ = std::max<std::size_t>(1024, 2 * actors_.size());
    }
    actors_.emplace(actor->id(), caf::actor_cast<caf::weak_actor_ptr>(actor));
  }
  /// Returns the actor with this number, or null if it has gone.
  [[nodiscard]] caf::strong_actor_ptr find(caf::actor_id actor) const {
    const std::lock_guard lock(mutex_);
    const auto entry = actors_.find(actor);
    return entry == actors_.end() ? nullptr : entry->second.lock();
  }

  void add_request(const request& added) {
    std::vector<request> released;
    const std::lock_guard lock(mutex_);
    if (added.since >= expire_at_) {
      released =
          take_if([&](const request& pending) { return added.since - pending.since > timeout; });
      expire_at_ = added.since + timeout / 10;
    }
    if (open_.size() < requests_max) open_.emplace(key_of(added.requester->id(), added.id), added);
  }
  /// Forgets a request of `actor`. `id` is the id of the request or of its answer.
  void end_request(caf::actor_id actor, caf::message_id id) {
    decltype(open_)::node_type released;
    const std::lock_guard lock(mutex_);
    released = open_.extract(key_of(actor, id));
  }
  /// Removes and returns the requests to a member that has gone, and so will never answer.
  [[nodiscard]] std::vector<request> take_requests_to(const node_id& member_id) {
    const std::lock_guard lock(mutex_);
    return take_if([&](const request& pending) { return pending.target == member_id; });
  }

  void clear() {
    decltype(open_) released;
    const std::lock_guard lock(mutex_);
    released.swap(open_);
    actors_.clear();
  }

 private:
  using key = std::pair<caf::actor_id, std::uint64_t>;
  static key key_of(caf::actor_id actor, caf::message_id id) {
    return {actor, id.request_id().integer_value()};
  }
  template <class Test>
  std::vector<request> take_if(Test matches) {
    std::vector<request> removed;
    std::erase_if(open_, [&](const auto& entry) {
      if (matches(entry.second)) removed.push_back(entry.second);
      return matches(entry.second);
    });
    return removed;
  }

  mutable std::mutex mutex_;
  std::unordered_map<caf::actor_id, caf::weak_actor_ptr> actors_;
  std::size_t sweep_at_ = 1024;
  std::map<key, request> open_;
  time_point expire_at_{};
};

}  // namespace gossamer::detail
