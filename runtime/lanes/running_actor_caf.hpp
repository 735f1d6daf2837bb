// Remembers which actor a lane is running, and with what type of message, so that the log can name
// both. It keeps no pointer into the actor or the message, because these may end at any time.
//
// Runs on: the lane for the setters, any thread for the others.
#pragma once

#include "runtime/lanes/current_handler.hpp"

#include <caf/fwd.hpp>

#include <atomic>
#include <cstdint>
#include <string>
#include <typeinfo>

namespace gossamer {

/// The type of a message's first value. That is by convention an atom or a struct, which says what
/// the message means.
struct message_type {
  const std::type_info* own_type = nullptr;  // Null for CAF's built-in types.
  std::uint64_t builtin_number = 0;          // 0 for other types, and for no message.
  std::uint64_t atom = 0;

  [[nodiscard]] static message_type of(const caf::type_erased_tuple& content) noexcept;
  /// Returns a text such as `order`, `std::string` or `the atom 'get'`, or an empty text.
  [[nodiscard]] std::string text() const;
  /// Returns the end of a log line that names the type, or an empty text.
  [[nodiscard]] std::string phrase() const;
  bool operator==(const message_type&) const = default;
};

class running_actor {
 public:
  void set(const caf::scheduled_actor& actor) noexcept;
  void set(const message_type& type) noexcept;
  void clear() noexcept { id_.store(0, std::memory_order_relaxed); }

  /// Returns 0 if no actor runs.
  [[nodiscard]] std::uint64_t id() const noexcept { return id_.load(std::memory_order_relaxed); }
  /// Returns the actor's own `name`, or else the name of its class. Call it only if there is an id.
  [[nodiscard]] std::string name() const;
  [[nodiscard]] message_type message() const noexcept;

 private:
  std::atomic<std::uint64_t> id_{0};
  std::atomic<const std::type_info*> class_{nullptr};  // Null if `own_name_` has the name.
  current_handler own_name_;
  std::atomic<const std::type_info*> own_type_{nullptr};
  std::atomic<std::uint64_t> builtin_number_{0};
  std::atomic<std::uint64_t> atom_{0};
};

}  // namespace gossamer
