// Limits how many operations with one key run at once. The others wait in the order of their
// arrival.
//
// Runs on: any thread. Limits: the caller bounds the number of waiting operations.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <unordered_map>

namespace gossamer::backend {

class keyed_semaphore {
 public:
  /// An operation ends when the last copy of its permit is destroyed, even after the semaphore.
  using permit = std::shared_ptr<void>;
  using handler = std::function<void(permit)>;

  explicit keyed_semaphore(std::size_t running_max) : running_max_(running_max) {}

  /// Calls `on_granted` at once, or on the thread that ends an earlier operation.
  void acquire(std::uint64_t key, handler on_granted) const;

 private:
  struct operations {
    std::size_t running = 0;
    std::size_t ended = 0;  // The ended operations whose places have not been passed on yet.
    std::list<handler> waiting;
  };
  struct table : std::enable_shared_from_this<table> {
    std::mutex mutex;
    std::unordered_map<std::uint64_t, operations> by_key;

    [[nodiscard]] permit make_permit(std::uint64_t key);
    void release(std::uint64_t key);
  };

  const std::size_t running_max_;
  const std::shared_ptr<table> table_ = std::make_shared<table>();
};

}  // namespace gossamer::backend
