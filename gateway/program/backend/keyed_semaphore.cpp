#include "gateway/program/backend/keyed_semaphore.hpp"

#include <utility>

namespace gossamer::backend {

void keyed_semaphore::acquire(std::uint64_t key, handler granted) const {
  {
    const std::lock_guard lock(table_->mutex);
    operations& own = table_->by_key[key];
    if (own.running == running_max_) return own.waiting.push_back(std::move(granted));
    ++own.running;
  }
  granted(table_->make_permit(key));
}

keyed_semaphore::permit keyed_semaphore::table::make_permit(std::uint64_t key) {
  return {this, [self = shared_from_this(), key](void*) { self->release(key); }};
}

// A loop instead of recursion, because many operations in a row may end at once.
void keyed_semaphore::table::release(std::uint64_t key) {
  std::unique_lock lock(mutex);
  operations& own = by_key[key];
  if (++own.ended > 1) return;
  for (; own.ended != 0; --own.ended) {
    if (own.waiting.empty()) {
      --own.running;
      continue;
    }
    handler next = std::move(own.waiting.front());
    own.waiting.pop_front();
    lock.unlock();
    std::exchange(next, nullptr)(make_permit(key));
    lock.lock();
  }
  if (own.running == 0) by_key.erase(key);
}

}  // namespace gossamer::backend
