// Sends the hook requests of a node, signed as Standard Webhooks.
//
// Runs on: any thread. It has a thread of its own.
// Limits: `hook_requests_max` at once. What waits, here and in the sockets' sequences, has at most
// `hook_queue_bytes_max`; of that, `disconnect` requests take at most half.
#pragma once

#include "gateway/outbound/http_client.hpp"
#include "gateway/program/backend/byte_budget.hpp"
#include "gateway/program/backend/counters.hpp"
#include "gateway/program/backend/crypto.hpp"
#include "gateway/program/backend/hook_queue.hpp"
#include "gossamer/log.hpp"
#include "gossamer/server.hpp"
#include "runtime/base/random.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace gossamer::backend {

class hook_client {
 public:
  /// `config` and `metrics` must outlive it, and `io` must live until `stop`.
  hook_client(const settings& config, const secrets& keys, std::size_t reply_bytes_max,
              byte_budget budget, const counters& metrics, logger log, const server& io);
  hook_client(const hook_client&) = delete;
  hook_client& operator=(const hook_client&) = delete;
  ~hook_client() { stop({}); }

  /// Calls the request's `done` once: on the client's thread, or at once if the request is dropped.
  /// It is not sent after a stop of its `abandoned`.
  void send(hook_request request);
  /// Logs the problem of a reply, but at most one in 5 s.
  void warn(hook_type type, const hook_reply& reply);
  /// Waits so long for the requests, and drops the rest. Not in a handler.
  void stop(duration timeout);

 private:
  void work();
  /// False when the client has stopped.
  [[nodiscard]] bool turn();
  void start(hook_request request, time_point now);
  void end(hook_request request, const outbound::http_answer& answer);
  /// `status` is 0 if there was no answer.
  void record_result(const hook_request& request, const hook_reply& reply, long status = 0);

  const settings& config_;
  const webhook_signer signer_;
  const std::vector<std::string> static_headers_;
  const counters& metrics_;
  const logger log_;
  const server& io_;
  const byte_budget budget_;
  std::atomic<time_point> next_warning_{};
  std::atomic<bool> is_stopping_{false};
  outbound::http_client http_;
  kernel_random random_;  // only on the thread

  std::mutex mutex_;
  hook_queue queue_;
  std::optional<time_point> stop_at_;
  bool has_stopped_ = false;
  std::size_t dropped_at_stop_ = 0;
  bool is_woken_ = false;

  std::thread thread_;
};

}  // namespace gossamer::backend
