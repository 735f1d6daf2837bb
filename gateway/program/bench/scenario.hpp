// One thread's part of a load test.
//
//     made --> clients connect --> begin --> load --> end --> answers arrive --> finish
//
// Runs on: its loop.
#pragma once

#include "gateway/program/bench/client.hpp"

#include <atomic>
#include <memory>
#include <vector>

namespace gossamer::bench {

/// The events of one sender, whose receivers may be on several threads.
struct stream {
  std::atomic<std::uint64_t> sent = 0;
  std::atomic<std::int64_t> receivers = 0;
  std::atomic<std::int64_t> owed = 0;  // deliveries
};

struct assignment {
  std::size_t thread = 0;
  std::vector<std::size_t> clients;  // their numbers, ascending
  std::uint32_t run = 0;             // random: tells this test's events from others
  std::span<stream> streams;         // one for each of `settings::groups`
};

class scenario {
 public:
  /// How often timeouts are checked.
  static constexpr duration sweep_interval = milliseconds(100);

  struct state {
    std::size_t connected = 0;
    std::size_t unsettled = 0;  // clients that have neither connected nor failed
    bool is_done = false;       // it has nothing to send and expects nothing
  };

  virtual ~scenario() = default;

  /// Does what is due. Returns when to call it again, at the latest.
  [[nodiscard]] virtual time_point advance(time_point now) = 0;
  virtual void begin(time_point now) = 0;
  virtual void end(time_point now) = 0;
  /// Counts what is missing as lost, and closes the clients.
  virtual void finish() = 0;
  [[nodiscard]] virtual state current_state() const = 0;
};

}  // namespace gossamer::bench
