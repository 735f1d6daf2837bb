// CAF's network loop, run by the service lane instead of a thread of its own.
//
// A message between nodes then wakes the service lane of each, and no other thread. CAF's middleman
// does not start a thread for it if `middleman.manual-multiplexing` is set.
//
//     service lane's epoll -- on_ready --> BASP reads
//     actors of this lane  -- exec_later --> BASP's actors run at the end of the turn, and then it
//     writes
//
// Runs on: the service lane between `attach` and `detach`, before and after that the thread that
// makes or destroys the actor system. `exec_later`: any thread.
#pragma once

#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/pollable.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/scribe.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <vector>

namespace gossamer::links {

/// A connection whose output is written when all messages of a turn are in it.
class late_writer {
 public:
  virtual void write_now() = 0;

 protected:
  ~late_writer() = default;
};

class lane_multiplexer final : public caf::io::network::default_multiplexer {
 public:
  using default_multiplexer::default_multiplexer;

  /// Returns when the service lane runs this.
  void attach(lane_group& lanes);
  /// Returns when no lane runs this any more. The caller then runs it. If the service lane is
  /// stalled for 10 s, this never runs again.
  void detach(lane_group& lanes);

  /// Calls `write_now` when CAF has nothing more to do in this turn. False if this is no turn of
  /// the lane. Runs on: the service lane. `owner` holds `writer`.
  [[nodiscard]] bool write_after_turn(late_writer& writer, caf::io::scribe_ptr owner);

  bool try_run_once() override;
  void exec_later(caf::resumable* job) override;

 private:
  /// What the lane calls. It outlives this if the lane is stalled at the end.
  struct lane_side final : pollable, flushable {
    explicit lane_side(lane_multiplexer& owner) : network(&owner) {}
    void on_ready(std::uint32_t) override { run(true); }
    void flush() override { run(false); }
    void run(bool connections_are_ready) {
      if (auto* const multiplexer = network.load()) multiplexer->run(*this, connections_are_ready);
    }
    std::atomic<lane_multiplexer*> network;
    bool running = false;  // only on the lane
  };
  void run(lane_side& side, bool connections_are_ready);
  void move_to_this_thread();
  void run_posted();
  void write_what_is_due();

  struct due_write {
    late_writer* writer;
    caf::io::scribe_ptr owner;
  };
  std::vector<due_write> due_;
  std::shared_ptr<lane_side> side_;
  std::shared_mutex thread_mutex_;  // for CAF's id of our thread, which `exec_later` reads
  std::atomic<lane*> home_{nullptr};
  std::atomic<bool> abandoned_{false};
};

}  // namespace gossamer::links
