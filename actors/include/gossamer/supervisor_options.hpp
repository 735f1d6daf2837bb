// The options of `gossamer::supervise`, which <gossamer/actors.hpp> declares.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace gossamer {

struct supervisor_options {
  /// The name by which the log, the metrics and `gossamer actors` call the actors.
  std::string name = "worker";
  /// How many actors run, from 1 to 65,536. Each takes the oldest message when it is free.
  std::size_t count = 1;
  /// The supervisor gives up if one of them fails again after this many restarts in a row. By
  /// default it never does.
  std::size_t restarts_max = SIZE_MAX;
  /// The delay before a restart. It begins with `delay_min`, and doubles up to `delay_max` while
  /// an actor fails at its start, or at once at its first message. Both are from 1 ms to 24 hours.
  std::chrono::milliseconds delay_min{10};
  std::chrono::milliseconds delay_max{5'000};
  /// After an actor has run this long, its restarts and their delay count from the beginning. It is
  /// from 1 ms to 24 hours.
  std::chrono::milliseconds reset_after{10'000};
};

}  // namespace gossamer
