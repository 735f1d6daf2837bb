// Bounds the bytes that wait in several queues, and the share of each. Any thread. Copies share the
// sum.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>

namespace gossamer::backend {

class byte_budget {
 public:
  /// What an item costs beyond its text: callbacks, a coroutine and its places in queues.
  static constexpr std::size_t overhead_bytes = 1024;
  /// A socket may hold so many times the bytes that are still free. So it has most of the budget
  /// while it is alone, sockets that keep sending get equal shares, and room remains for the
  /// others.
  static constexpr std::size_t share_per_free_byte = 7;
  /// The last sixteenth of the budget is not for sockets that hold more than this.
  static constexpr std::size_t small_share_bytes = 16U << 10U;

  /// The bytes of one socket. Its items keep it alive.
  using share = std::shared_ptr<std::size_t>;

  explicit byte_budget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// These count an item while the result lives. It is null if the sum would pass the bound.
  [[nodiscard]] std::shared_ptr<void> reserve(std::size_t size_bytes) const {
    return reserve_if(size_bytes, nullptr, [](std::size_t, std::size_t) { return true; });
  }
  /// Also null if the optional items together would pass half of the bound.
  [[nodiscard]] std::shared_ptr<void> reserve_optional(std::size_t size_bytes) const {
    return reserve_if(size_bytes, optional_,
                      [this](std::size_t own, std::size_t) { return own <= bytes_max_ / 2; });
  }
  /// Also null if the socket would pass its share.
  [[nodiscard]] std::shared_ptr<void> reserve(std::size_t size_bytes, const share& of) const {
    return reserve_if(size_bytes, of, [this](std::size_t own, std::size_t free) {
      return own <= share_per_free_byte * free &&
             (own <= small_share_bytes || free >= bytes_max_ / 16);
    });
  }

 private:
  struct total {
    std::mutex mutex;  // also of all shares
    std::size_t bytes = 0;
  };

  /// `fits` gets the bytes of the share and the free ones, both as they would be with the item.
  template <class Fits>
  [[nodiscard]] std::shared_ptr<void> reserve_if(std::size_t size_bytes, const share& of,
                                                 Fits fits) const {
    const std::size_t cost = size_bytes + overhead_bytes;
    {
      const std::lock_guard lock(total_->mutex);
      if (total_->bytes + cost > bytes_max_) return nullptr;
      if (!fits((of ? *of : 0) + cost, bytes_max_ - total_->bytes - cost)) return nullptr;
      total_->bytes += cost;
      if (of) *of += cost;
    }
    return {total_.get(), [all = total_, of, cost](void*) {
              const std::lock_guard lock(all->mutex);
              all->bytes -= cost;
              if (of) *of -= cost;
            }};
  }

  std::size_t bytes_max_;
  std::shared_ptr<total> total_ = std::make_shared<total>();
  share optional_ = std::make_shared<std::size_t>(0);
};

}  // namespace gossamer::backend
