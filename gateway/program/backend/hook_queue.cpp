#include "gateway/program/backend/hook_queue.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace gossamer::backend {
namespace {

constexpr std::array retry_delays{seconds(1), seconds(5), seconds(25)};

hook_request take_first(std::deque<hook_request>& from) {
  hook_request first = std::move(from.front());
  from.pop_front();
  return first;
}

}  // namespace

bool hook_queue::is_free(const std::string& user) const {
  const auto own = users_.find(user);
  return running_ + urgent_.size() < requests_max_ &&
         (own == users_.end() || own->second.entered < user_share());
}

void hook_queue::push(hook_request request, time_point now) {
  if (request.type == hook_type::disconnect)
    return (void)disconnects_.emplace(now, std::move(request));
  request.deadline = now + timeout_;
  if (!request.user.empty()) {
    user_requests& own = users_[request.user];
    if (own.entered == user_share()) return own.deferred.push_back(std::move(request));
    ++own.entered;
  }
  urgent_.push_back(std::move(request));
}

void hook_queue::release(const std::string& user) {
  const auto own = users_.find(user);
  if (own == users_.end()) return;
  auto& [entered, deferred] = own->second;
  if (!deferred.empty()) {
    const auto place =
        std::ranges::upper_bound(urgent_, deferred.front().deadline, {}, &hook_request::deadline);
    urgent_.insert(place, std::move(deferred.front()));
    deferred.pop_front();
  } else if (--entered == 0) {
    users_.erase(own);
  }
}

std::optional<hook_request> hook_queue::take_late(time_point now) {
  if (urgent_.empty() || urgent_.front().deadline > now) return std::nullopt;
  hook_request late = take_first(urgent_);
  release(late.user);
  return late;
}

time_point hook_queue::next_disconnect_at() const {
  const std::size_t share = is_hurried_ ? requests_max_ : (requests_max_ + 1) / 2;
  if (disconnects_.empty() || running_ >= requests_max_ || running_disconnects_ >= share) {
    return time_point::max();
  }
  return is_hurried_ ? time_point{} : disconnects_.begin()->first;
}

std::optional<hook_request> hook_queue::start_next(time_point now) {
  if (!urgent_.empty() && running_ < requests_max_) {
    ++running_;
    if (urgent_.front().deadline - now >= timeout_ / 2) return take_first(urgent_);
    hook_request newest = std::move(urgent_.back());
    urgent_.pop_back();
    return newest;
  }
  if (next_disconnect_at() > now) return std::nullopt;
  ++running_;
  ++running_disconnects_;
  hook_request next = std::move(disconnects_.extract(disconnects_.begin()).mapped());
  next.deadline = now + timeout_;
  return next;
}

std::optional<hook_request> hook_queue::end(hook_request request, bool has_failed, time_point now) {
  --running_;
  release(request.user);
  if (request.type != hook_type::disconnect) return request;
  --running_disconnects_;
  if (!has_failed || is_hurried_ || request.attempts == retry_delays.size()) return request;
  const time_point due = now + retry_delays.at(request.attempts++);
  disconnects_.emplace(due, std::move(request));
  return std::nullopt;
}

time_point hook_queue::wake() const {
  if (urgent_.empty()) return next_disconnect_at();
  return running_ < requests_max_ ? time_point{} : urgent_.front().deadline;
}

std::vector<hook_request> hook_queue::take_all() {
  std::vector<hook_request> all;
  std::ranges::move(std::exchange(urgent_, {}), std::back_inserter(all));
  for (auto& [user, own] : std::exchange(users_, {}))
    std::ranges::move(own.deferred, std::back_inserter(all));
  for (auto& [due, one] : std::exchange(disconnects_, {})) all.push_back(std::move(one));
  return all;
}

}  // namespace gossamer::backend
