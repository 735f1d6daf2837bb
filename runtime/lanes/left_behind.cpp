#include "runtime/lanes/left_behind.hpp"

#include <mutex>
#include <utility>
#include <vector>

namespace gossamer {

void leave_for_ever(std::shared_ptr<const void> object) {
  struct kept_objects {
    std::mutex mutex;
    std::vector<std::shared_ptr<const void>> objects;
  };
  static auto& registry = *new kept_objects;
  const std::lock_guard lock(registry.mutex);
  registry.objects.push_back(std::move(object));
}

}  // namespace gossamer
