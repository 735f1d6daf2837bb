#include "runtime/lanes/lane_times.hpp"

namespace gossamer {

void slow_handlers::add(std::string_view name) {
  const std::lock_guard lock(mutex_);
  if (!name.empty()) {
    for (auto& [counted_name, count] : counts_) {
      if (counted_name != name) continue;
      ++count;
      return;
    }
    if (counts_.size() < names_max) {
      counts_.emplace_back(name, 1);
      return;
    }
  }
  ++others_;
}

slow_handlers::list slow_handlers::all() const {
  const std::lock_guard lock(mutex_);
  auto copy = counts_;
  if (others_ != 0) copy.emplace_back(std::string(), others_);
  return copy;
}

}  // namespace gossamer
