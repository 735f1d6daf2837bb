// The hook requests of a node that wait: which one is next, which are too late, and retries.
//
// A client waits for `connect`, `join` and `event`, so these go first, and their time runs while
// they wait. Once the oldest has waited half of its time, the newest is next: in the order of
// arrival, every request of a long overload would start too late. `disconnect` takes at most half
// of the connections, and is tried four times.
//
// That order holds among the accounts with the fewest running requests, which go before the others.
// A user always leaves a quarter of the connections free; an address may use all of them.
//
// Pure. The caller bounds the bytes.
#pragma once

#include "gateway/program/backend/hook_messages.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <unordered_map>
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
  account_id account{};
  time_point queued_at{};
};

class hook_queue {
 public:
  hook_queue(std::size_t requests_max, duration timeout)
      : requests_max_(requests_max), timeout_(timeout) {}

  /// True if a request of this account that is pushed now need not wait for others.
  [[nodiscard]] bool is_free(account_id account = {}) const;
  [[nodiscard]] bool is_idle() const {
    return running_ == 0 && urgent_.empty() && disconnects_.empty() && retries_.empty();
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
  [[nodiscard]] time_point next_deadline() const;

  /// Retries are due at once, there are no further ones, and they may take all connections.
  void hurry() { is_hurried_ = true; }
  [[nodiscard]] std::vector<hook_request> take_all();

 private:
  struct account_requests {
    std::size_t running = 0;
    std::set<std::uint64_t> waiting;  // their keys in `urgent_`
  };

  [[nodiscard]] std::size_t share_of(account_id account) const {
    return requests_max_ - (is_user(account) ? requests_max_ / 4 : 0);
  }
  /// Calls `change(account_requests&)`, and keeps `startable_` and `demand_` right.
  template <class Change>
  void change_account(account_id account, Change change);
  [[nodiscard]] hook_request take(std::uint64_t number, bool starts);
  [[nodiscard]] hook_request take_disconnect(time_point now);
  [[nodiscard]] time_point next_disconnect_at() const;

  const std::size_t requests_max_;
  const duration timeout_;
  std::map<std::uint64_t, hook_request> urgent_;  // by arrival, and so by deadline
  std::uint64_t last_number_ = 0;
  std::unordered_map<account_id, account_requests> accounts_;
  // The oldest and the newest request of each account below its share, by its running requests.
  std::set<std::pair<std::size_t, std::uint64_t>> startable_;
  std::size_t demand_ = 0;  // the requests that run or wait, up to the share of each account
  // The accounts take turns: each has at most one `disconnect` in a round.
  std::multimap<std::uint64_t, hook_request> disconnects_;
  std::unordered_map<account_id, std::uint64_t> last_rounds_;
  std::multimap<time_point, hook_request> retries_;  // by when they are due
  std::size_t running_ = 0;
  std::size_t running_disconnects_ = 0;
  bool is_hurried_ = false;
};

}  // namespace gossamer::backend
