// A load or a save of an entity, and the interface of a store that serves many of them at once.
#pragma once

#include "gossamer/entity_options.hpp"
#include "gossamer/result.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace gossamer::detail {

/// The store fills in the results, and passes the request to its `done`.
struct entity_access {
  enum class purpose : std::uint8_t { load, save, erase };
  purpose kind = purpose::load;
  std::string key;
  /// A load from the built-in store may raise the fence, which the saves must then carry.
  std::uint64_t fence = 0;
  std::shared_ptr<void> state{};
  stored_timers timers{};
  /// Runs on: a thread of a blocking pool.
  std::function<void(entity_access)> done{};

  bool is_refused = false;             // The store has a higher fence, and has written nothing.
  std::optional<std::string> error{};  // After an error, a save may or may not have been applied.

  void finish() && { std::exchange(done, nullptr)(std::move(*this)); }
};

/// Runs on: any thread.
class entity_store {
 public:
  using blocking_runner = std::function<error_code(std::function<void()>)>;
  virtual ~entity_store() = default;
  /// Queues the request. If no work is under way that will serve it, `run` starts that work.
  virtual void add(entity_access request, const blocking_runner& run) = 0;
  /// Drops the queued requests without calling their `done`.
  virtual void clear() = 0;
};

}  // namespace gossamer::detail
