// The hook requests of a node that wait: which one is next, which are too late, and retries.
//
// A client waits for `connect`, `join` and `event`, so these go first, and their time runs while
// they wait. Once the oldest has waited half of its time, the newest is next: in the order of
// arrival, every request of a long overload would start too late. `disconnect` takes at most half
// of the connections, and is tried four times.
//
// The sockets of one user leave a quarter of the connections to others. Their further requests
// enter the queue when earlier ones end, which is before their own time is over.
//
// Pure. The caller bounds the bytes.
#pragma once

#include "gateway/program/backend/hook_messages.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace gossamer::backend {

struct hook_request {
  hook_type type = hook_type::event;
  std::string id{};
  std::string body{};
  std::function<void(hook_reply)> done{};
  std::shared_ptr<void> reserved{};  // its share of the bytes
  std::stop_token abandoned{};       // nobody waits for the reply any more
  time_point deadline{};
  std::size_t attempts = 0;
  std::function<void(std::string& body)> revise{};  // just before it is sent; may be empty
  std::string user{};                               // empty if it is unknown, and for `disconnect`
};

class hook_queue {
 public:
  hook_queue(std::size_t requests_max, duration timeout)
      : requests_max_(requests_max), timeout_(timeout) {}

  /// True if a request of this user that is pushed now need not wait for others.
  [[nodiscard]] bool is_free(const std::string& user = {}) const;
  [[nodiscard]] bool is_idle() const {
    return running_ == 0 && urgent_.empty() && disconnects_.empty();
  }
  void push(hook_request request, time_point now);

  /// A request whose time has run out while it waited. Take all of them before `start_next`.
  [[nodiscard]] std::optional<hook_request> take_late(time_point now);
  /// A request to send until its `deadline`. Give it to `end` then.
  [[nodiscard]] std::optional<hook_request> start_next(time_point now);
  /// Keeps the request if it is tried again. Otherwise returns it.
  [[nodiscard]] std::optional<hook_request> end(hook_request request, bool has_failed,
                                                time_point now);
  /// When `take_late` or `start_next` has one, unless `push` or `end` comes first.
  [[nodiscard]] time_point wake() const;

  /// Retries are due at once, there are no further ones, and they may take all connections.
  void hurry() { is_hurried_ = true; }
  [[nodiscard]] std::vector<hook_request> take_all();

 private:
  struct user_requests {
    std::size_t entered = 0;  // They are in `urgent_`, or running.
    std::list<hook_request> deferred;
  };

  [[nodiscard]] std::size_t user_share() const { return requests_max_ - requests_max_ / 4; }
  void release(const std::string& user);
  [[nodiscard]] time_point next_disconnect_at() const;

  const std::size_t requests_max_;
  const duration timeout_;
  std::deque<hook_request> urgent_;  // by deadline
  std::map<std::string, user_requests> users_;
  std::multimap<time_point, hook_request> disconnects_;  // by when they are due
  std::size_t running_ = 0;
  std::size_t running_disconnects_ = 0;
  bool is_hurried_ = false;
};

}  // namespace gossamer::backend
