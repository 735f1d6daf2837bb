#include "gateway/transport/outbox.hpp"

#include <utility>

namespace gossamer::transport {

shared_frame outbox::take() {
  shared_frame first = std::move(frames[taken_count]);
  if (2 * ++taken_count >= frames.size())
    frames.erase(frames.begin(),
                 frames.begin() + static_cast<std::ptrdiff_t>(std::exchange(taken_count, 0)));
  return first;
}

std::unique_ptr<outbox> outbox_pool::take() {
  if (free_.empty()) return std::make_unique<outbox>();
  auto spare = std::move(free_.back());
  free_.pop_back();
  return spare;
}

void outbox_pool::give_back(std::unique_ptr<outbox> spare) {
  if (spare == nullptr || free_.size() >= kept_max || spare->frames.capacity() > frames_kept_max) {
    return;
  }
  spare->frames.clear();
  spare->payload_bytes = spare->taken_count = 0;
  spare->compressible = false;
  free_.push_back(std::move(spare));
}

}  // namespace gossamer::transport
