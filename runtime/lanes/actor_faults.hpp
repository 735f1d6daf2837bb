// Counts and logs what goes wrong in a program's actors, and what CAF would print or hide.
//
// Runs on: any thread.
// Limits: one line a minute for each kind of fault, name of an actor and beginning of a detail.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

namespace gossamer {

enum class actor_fault : std::uint8_t { exception, no_handler, no_receiver, unavailable };

class actor_faults {
 public:
  /// `detail` is the text of the exception, the type of the message, or why an actor is
  /// unavailable. It may be empty.
  void report(const logger& log, actor_fault fault, std::string_view actor_name,
              std::uint64_t actor_id, std::string_view detail);
  [[nodiscard]] std::uint64_t count(actor_fault fault) const noexcept {
    return counts_[static_cast<std::size_t>(fault)];
  }

 private:
  std::array<std::atomic<std::uint64_t>, 4> counts_{};
  log_limiter limiter_;
};

}  // namespace gossamer
