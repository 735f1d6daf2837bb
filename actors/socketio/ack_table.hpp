// Remembers the acks that one socket waits for, so that an answer or a timeout finds its handler.
//
// Pure: time is an argument. Handlers are returned and never called here, so they may use the
// table. An empty table is one pointer.
//
// Limits: limits::acks_per_socket_max.
// Errors: errc::too_many_acks, errc::ack_id_in_use.
#pragma once

#include "actors/socketio/errc.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace gossamer::socketio {

/// `Handler` is a movable type. The caller gives it the answer, or the error that ends the wait.
template <class Handler>
class ack_table {
 public:
  /// Waits for the ack `id`, for ever if there is no deadline.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): try_emplace moves the handler.
  result<void> add(std::uint64_t id, Handler handler, std::optional<time_point> deadline = {},
                   std::size_t count_max = limits::acks_per_socket_max) {
    if (size() >= count_max) return make_error_code(errc::too_many_acks);
    if (state_ == nullptr) state_ = std::make_unique<state>();
    const auto [position, is_new] = state_->waiting.try_emplace(id, std::move(handler), deadline);
    if (!is_new) return make_error_code(errc::ack_id_in_use);
    if (deadline) state_->deadlines.emplace(*deadline, id);
    return {};
  }

  /// Removes the handler of `id` and returns it. Returns nothing for an unknown or repeated ack.
  [[nodiscard]] std::optional<Handler> complete(std::uint64_t id) {
    if (state_ == nullptr) return {};
    const auto position = state_->waiting.find(id);
    if (position == state_->waiting.end()) return {};
    std::optional<Handler> handler(std::move(position->second.handler));
    if (position->second.deadline) state_->deadlines.erase({*position->second.deadline, id});
    state_->waiting.erase(position);
    free_if_empty();
    return handler;
  }

  /// Removes the handlers whose deadline is not after `now` and returns them, earliest first.
  [[nodiscard]] std::vector<Handler> expire(time_point now) {
    std::vector<Handler> expired;
    while (state_ != nullptr && !state_->deadlines.empty()) {
      const auto [deadline, id] = *state_->deadlines.begin();
      if (deadline > now) break;
      expired.push_back(std::move(*complete(id)));
    }
    return expired;
  }

  /// Removes all handlers and returns them in the order of their ids. Call it when the socket ends.
  [[nodiscard]] std::vector<Handler> drain() {
    std::vector<Handler> rest;
    if (state_ == nullptr) return rest;
    const auto old_state = std::move(state_);
    rest.reserve(old_state->waiting.size());
    for (auto& [id, entry] : old_state->waiting) rest.push_back(std::move(entry.handler));
    return rest;
  }

  [[nodiscard]] std::vector<std::uint64_t> ids() const {
    std::vector<std::uint64_t> open_ids;
    if (state_ == nullptr) return open_ids;
    open_ids.reserve(state_->waiting.size());
    for (const auto& [id, entry] : state_->waiting) open_ids.push_back(id);
    return open_ids;
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const {
    if (state_ == nullptr || state_->deadlines.empty()) return {};
    return state_->deadlines.begin()->first;
  }
  [[nodiscard]] std::size_t size() const { return state_ == nullptr ? 0 : state_->waiting.size(); }
  [[nodiscard]] bool empty() const { return size() == 0; }

 private:
  struct entry {
    entry(Handler on_answer, std::optional<time_point> until)
        : handler(std::move(on_answer)), deadline(until) {}
    Handler handler;
    std::optional<time_point> deadline;
  };
  struct state {
    std::map<std::uint64_t, entry> waiting;
    std::set<std::pair<time_point, std::uint64_t>> deadlines;
  };
  void free_if_empty() {
    if (state_->waiting.empty()) state_.reset();
  }

  std::unique_ptr<state> state_;
};

}  // namespace gossamer::socketio
