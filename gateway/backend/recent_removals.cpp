#include "gateway/backend/recent_removals.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {
namespace {

// The command itself takes the memory of some names.
std::size_t weight_of(const removal& one) {
  return 16 + one.to.size() + one.except.size() + (one.rooms ? one.rooms->size() : 0);
}

}  // namespace

void recent_removals::add(removal one) {
  std::ranges::sort(one.to);
  std::ranges::sort(one.except);
  if (one.rooms) std::ranges::sort(*one.rooms);
  const std::lock_guard lock(mutex_);
  names_count_ += weight_of(latest_.emplace_back(std::move(one)));
  for (; names_count_ > names_max; ++forgotten_) {
    names_count_ -= weight_of(latest_.front());
    latest_.pop_front();
  }
}

std::uint64_t recent_removals::position() const {
  const std::lock_guard lock(mutex_);
  return forgotten_ + latest_.size();
}

bool recent_removals::affect(std::uint64_t since, const names& rooms) const {
  const auto names_one = [&rooms](const names& sorted) {
    return std::ranges::any_of(rooms, [&sorted](const std::string& room) {
      return std::binary_search(sorted.begin(), sorted.end(), room);
    });
  };
  const std::lock_guard lock(mutex_);
  if (since < forgotten_) return true;
  const auto first = latest_.begin() + static_cast<std::ptrdiff_t>(since - forgotten_);
  return std::any_of(first, latest_.end(), [&](const removal& one) {
    return (one.all || names_one(one.to)) && !names_one(one.except) &&
           (!one.rooms || names_one(*one.rooms));
  });
}

}  // namespace gossamer::backend
