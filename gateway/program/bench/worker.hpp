// Runs one thread of the load generator, with its event loop and its share of the test's clients.
//
// Runs on: the thread that made the worker. Each function waits for the worker's own thread.
// Errors: an exception of the worker's thread is thrown by the next call.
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
    duration idle{};  // The time that the thread has spent waiting so far.
  };

  /// Starts the thread, whose clients begin to connect. The load ends once `ends_at` is not
  /// `time_point::max()`, so one assignment ends the load of all workers.
  worker(const settings& config, const network& net, assignment part,
         const std::atomic<time_point>& ends_at);
  ~worker();
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  void begin(time_point now);
  /// Waits until the worker has noticed `ends_at`.
  void await_end();
  /// Counts the missing answers as lost, and closes the clients. Afterwards only `collect` is
  /// useful.
  void finish();
  /// Adds the counts since the last call to `sum`, and returns the worker's progress.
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

  std::mutex mutex_;  // Guards `is_stopping_`, `request_` and `failure_`.
  bool is_stopping_ = false;
  std::function<void()> request_;
  std::exception_ptr failure_;
  std::condition_variable answered_;
  std::thread thread_;
};

}  // namespace gossamer::bench
