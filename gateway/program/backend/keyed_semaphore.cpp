#include "gateway/program/backend/keyed_semaphore.hpp"

#include <utility>

namespace gossamer::backend {

void keyed_semaphore::acquire(std::uint64_t key, handler on_granted) const {
  {
    const std::lock_guard lock(table_->mutex);
    operations& key_state = table_->by_key[key];
    if (key_state.running == running_max_)
      return key_state.waiting.push_back(std::move(on_granted));
    ++key_state.running;
  }
  on_granted(table_->make_permit(key));
}

keyed_semaphore::permit keyed_semaphore::table::make_permit(std::uint64_t key) {
  return {this, [self = shared_from_this(), key](void*) { self->release(key); }};
}

// This is a loop instead of a recursion, because many operations in a row may end at once.
void keyed_semaphore::table::release(std::uint64_t key) {
  std::unique_lock lock(mutex);
  operations& key_state = by_key[key];
  if (++key_state.ended > 1) return;
  for (; key_state.ended != 0; --key_state.ended) {
    if (key_state.waiting.empty()) {
      --key_state.running;
      continue;
    }
    handler next = std::move(key_state.waiting.front());
    key_state.waiting.pop_front();
    lock.unlock();
    std::exchange(next, nullptr)(make_permit(key));
    lock.lock();
  }
  if (key_state.running == 0) by_key.erase(key);
}

}  // namespace gossamer::backend
