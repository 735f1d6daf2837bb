// Carries an event that is too large for one message between nodes.
//
// The sender sends the event's frames in numbered parts, then the event without its frames, and
// then a part without data. The receiver keeps the frames until that last part.
//
// Pure. Limits: a receiver keeps at most `kept_bytes_max`, and drops the oldest events first.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::npm_child {

struct event_part {
  std::uint64_t key = 0;  // Identifies the event. The sender chooses a random key other than 0.
  std::uint32_t index = 0;
  std::uint32_t count = 0;  // The number of the event's parts that have data.
  std::string_view data{};
  friend void fields(auto& io, event_part& self) {
    io(self.key, self.index, self.count, self.data);
  }
};

class event_parts {
 public:
  static constexpr std::size_t part_bytes = 256U << 10U;
  static constexpr std::size_t kept_bytes_max = 1U << 30U;
  /// `expire` drops an event that has got no new part for this time.
  static constexpr duration silence_max = seconds(120);

  /// Encodes the frames as one text, which `cut` divides into parts.
  [[nodiscard]] static std::string join(const std::vector<std::string_view>& frames);
  /// Returns the part with this index. The part with the index `count` has no data.
  [[nodiscard]] static event_part cut(std::string_view joined, std::uint64_t key,
                                      std::uint32_t index);

  /// Takes a received part. Returns false if it is the last part of an event that is incomplete.
  [[nodiscard]] bool add(const event_part& part, time_point now);
  /// Returns the frames of the event with this key, or no frames unless all parts have arrived.
  [[nodiscard]] std::span<const bytes> find(std::uint64_t key) const;
  void expire(time_point now);

 private:
  struct arriving_event {
    std::uint64_t key = 0;
    std::uint32_t part_count = 0;
    time_point heard_at{};
    std::string joined{};
    std::vector<bytes> frames{};
  };

  std::list<arriving_event> events_;
};

}  // namespace gossamer::npm_child
