// A thread of the generator, with its part of the scenario.
//
// Runs on: the thread that made it. Each function waits for the worker's thread.
// Errors: an exception of that thread is thrown by the next call.
#pragma once

#include "gateway/program/bench/scenario.hpp"

#include <atomic>
#include <condition_variable>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>

namespace gossamer::bench {

class worker {
 public:
  struct progress {
    scenario::state state;
    duration idle{};  // so far
  };

  /// Its clients begin to connect. The load ends once `ends_at` is not `time_point::max()`, so one
  /// store ends it for all workers.
  worker(const settings& config, const network& net, assignment part,
         const std::atomic<time_point>& ends_at);
  ~worker();
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  void begin(time_point now);
  /// Waits until the worker has noticed `ends_at`.
  void await_end();
  /// Afterwards only `collect` is useful.
  void finish();
  /// Adds what has been counted since the last call.
  progress collect(tally& sum);

 private:
  void call(std::function<void()> request);
  void run();
  void end_if_told();

  event_loop loop_;
  tally counts_;
  const client_context context_;
  const std::unique_ptr<scenario> scenario_;
  const std::atomic<time_point>& ends_at_;
  bool has_ended_ = false;
  bool has_finished_ = false;

  std::mutex mutex_;  // for the next three
  bool is_stopping_ = false;
  std::function<void()> request_;
  std::exception_ptr failure_;
  std::condition_variable answered_;
  std::thread thread_;
};

}  // namespace gossamer::bench
