// Pending requests, by id and by deadline, with the size of their stored answers.
//
// Pure. The owner decides what a request is and when it is complete.
//
// Limits: the memory of the requests, and the total size of their answers.
// Errors: errc::too_many_requests.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace gossamer::cluster {

struct request_limits {
  std::size_t open_bytes_max = 256U << 20U;  // The requests themselves.
  std::size_t bytes_max = 256U << 20U;       // Their stored answers.
};

/// The most bytes of answers that a node keeps for one peer, until the link has space for them.
inline constexpr std::size_t unsent_answer_bytes_max = 64U << 20U;

/// Estimates the memory of an open request to so many members, with its caller's handlers.
[[nodiscard]] constexpr std::size_t request_bytes(std::size_t member_count) {
  return 512 + 160 * member_count;
}

/// Who gets the outcome of a request.
template <class Outcome>
struct requester {
  std::function<void(Outcome)> done{};  // The callback may be empty.
  const void* owner = nullptr;          // `abandon` ends all requests with the same owner.
};

/// The outcome of a request that has ended, with its requester.
template <class Outcome>
struct finished_request : Outcome {
  std::function<void(Outcome)> done;

  void call_requester() {
    if (done) done(std::move(static_cast<Outcome&>(*this)));
  }
};

/// The fields that all kinds of requests have.
template <class Outcome>
struct open_request {
  time_point deadline;
  std::size_t open_bytes = 0;
  std::size_t kept_bytes = 0;
  error_code limit;  // The last limit that has cost the request an answer.
  requester<Outcome> caller;
};

/// `Request` derives from open_request. `Outcome` is its result.
template <class Request, class Outcome>
class open_requests {
 public:
  using place = typename std::map<request_id, Request>::iterator;

  explicit open_requests(request_limits limits) : limits_(limits) {}

  /// Adds a request, whose `id` must be new. If there is no space for its `size_bytes`, it finishes
  /// at once, so that its caller learns the cause.
  [[nodiscard]] result<place> open(request_id id, time_point deadline, std::size_t size_bytes,
                                   requester<Outcome> caller = {}) {
    if (size_bytes > limits_.open_bytes_max - open_bytes_) {
      Outcome refusal;
      refusal.id = id;
      refusal.complete = false;
      refusal.limit = errc::too_many_requests;
      if (caller.done) finished_.push_back({std::move(refusal), std::move(caller.done)});
      return errc::too_many_requests;
    }
    const auto [entry, is_new] = open_.try_emplace(id);
    GOSSAMER_CHECK(is_new);
    entry->second.deadline = deadline;
    entry->second.open_bytes = size_bytes;
    open_bytes_ += size_bytes;
    entry->second.caller = std::move(caller);
    deadlines_.emplace(deadline, id);
    return entry;
  }
  [[nodiscard]] std::optional<place> find(request_id id) {
    const auto entry = open_.find(id);
    return entry == open_.end() ? std::nullopt : std::optional(entry);
  }
  /// Counts bytes of stored answers for the request. Returns false if there is no space for them.
  [[nodiscard]] bool keep(place entry, std::size_t size_bytes) {
    if (size_bytes > limits_.bytes_max - kept_bytes_) {
      entry->second.limit = errc::too_many_answers;
      return false;
    }
    entry->second.kept_bytes += size_bytes;
    kept_bytes_ += size_bytes;
    return true;
  }
  void set_deadline(place entry, time_point deadline) {
    deadlines_.erase({std::exchange(entry->second.deadline, deadline), entry->first});
    deadlines_.emplace(deadline, entry->first);
  }
  void forget(place entry) {
    open_bytes_ -= entry->second.open_bytes;
    kept_bytes_ -= entry->second.kept_bytes;
    deadlines_.erase({entry->second.deadline, entry->first});
    open_.erase(entry);
  }
  void finish(place entry, Outcome outcome) {
    outcome.limit = entry->second.limit;
    finished_.push_back({std::move(outcome), std::move(entry->second.caller.done)});
    forget(entry);
  }

  /// Ends the requests of this owner without an outcome.
  void abandon(const void* owner) {
    for_each([&](place entry) {
      if (entry->second.caller.owner == owner) forget(entry);
    });
  }
  /// Returns a request whose time is over, if there is one.
  [[nodiscard]] std::optional<place> overdue(time_point now) {
    if (deadline() > now) return {};
    return find(deadlines_.begin()->second);
  }
  /// Calls `visit(place)` for each request. It may end that request.
  template <class Visit>
  void for_each(Visit&& visit) {
    for (auto entry = open_.begin(); entry != open_.end();)
      visit(std::exchange(entry, std::next(entry)));
  }
  /// Calls `visit(place)` for `only_request` if it is given, and otherwise for each request.
  template <class Visit>
  void for_each(std::optional<request_id> only_request, Visit&& visit) {
    if (!only_request) return for_each(visit);
    if (const auto entry = find(*only_request)) visit(*entry);
  }

  [[nodiscard]] std::vector<finished_request<Outcome>> take_finished() {
    return std::exchange(finished_, {});
  }
  [[nodiscard]] bool has_finished() const { return !finished_.empty(); }
  [[nodiscard]] time_point deadline() const {
    return deadlines_.empty() ? time_point::max() : deadlines_.begin()->first;
  }
  [[nodiscard]] bool contains(request_id id) const { return open_.contains(id); }
  [[nodiscard]] std::size_t size() const { return open_.size(); }
  [[nodiscard]] std::size_t kept_bytes() const { return kept_bytes_; }

 private:
  request_limits limits_;
  std::map<request_id, Request> open_;
  std::set<std::pair<time_point, request_id>> deadlines_;
  std::size_t open_bytes_ = 0;
  std::size_t kept_bytes_ = 0;
  std::vector<finished_request<Outcome>> finished_;
};

}  // namespace gossamer::cluster
