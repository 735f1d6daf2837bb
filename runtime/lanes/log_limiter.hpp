// Keeps clients and peers from flooding the log: allows one line a minute for each subject.
//
// Any thread.
// Limits: `names_max` subjects. While there are more, new ones are not logged.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace gossamer {

class log_limiter {
 public:
  static constexpr std::size_t names_max = 256;

  /// True if there was no line about this subject in the last minute. The subject then counts as
  /// logged.
  [[nodiscard]] bool allows(std::string_view subject, time_point now) {
    const std::lock_guard lock(mutex_);
    const auto is_old = [now](const auto& line) { return now - line.second >= minutes(1); };
    const auto entry = logged_at_.find(std::string(subject));
    if (entry != logged_at_.end()) {
      if (!is_old(*entry)) return false;
      entry->second = now;
      return true;
    }
    if (logged_at_.size() >= names_max) std::erase_if(logged_at_, is_old);
    if (logged_at_.size() >= names_max) return false;
    logged_at_.emplace(subject, now);
    return true;
  }

 private:
  using minutes = std::chrono::minutes;
  std::mutex mutex_;
  std::unordered_map<std::string, time_point> logged_at_;
};

}  // namespace gossamer
