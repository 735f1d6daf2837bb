// The interface through which a thread of the load generator drives its share of a test's clients.
//
//     made --> clients connect --> begin --> load --> end --> answers arrive --> finish
//
// Runs on: the thread of its `event_loop`.
#pragma once

#include "gateway/program/bench/client.hpp"

#include <atomic>
#include <memory>
#include <vector>

namespace gossamer::bench {

/// The counters of one sender's events. They are atomic, because its receivers may be on several
/// threads.
struct stream {
  std::atomic<std::uint64_t> sent = 0;
  std::atomic<std::int64_t> receivers = 0;
  std::atomic<std::int64_t> owed = 0;  // The deliveries that the receivers still await.
};

/// The part of a test that one thread runs.
struct assignment {
  std::size_t thread = 0;
  std::vector<std::size_t> clients;  // The numbers of the thread's clients, in ascending order.
  std::uint32_t run = 0;      // A random id, which tells this test's events from all other events.
  std::span<stream> streams;  // One stream for each group of clients; see `settings::groups`.
};

class scenario {
 public:
  /// How often timeouts are checked.
  static constexpr duration sweep_interval = milliseconds(100);

  struct state {
    std::size_t connected = 0;
    std::size_t unsettled = 0;  // The clients that have neither connected nor failed.
    bool is_done = false;       // True if the scenario has nothing to send and expects nothing.
  };

  virtual ~scenario() = default;

  /// Does the work that is due. Returns the latest time for the next call.
  [[nodiscard]] virtual time_point advance(time_point now) = 0;
  virtual void begin(time_point now) = 0;
  virtual void end(time_point now) = 0;
  /// Counts the answers that are still missing as lost, and closes the clients.
  virtual void finish() = 0;
  [[nodiscard]] virtual state current_state() const = 0;
};

}  // namespace gossamer::bench
