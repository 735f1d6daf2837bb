// Sends a node's hooks, which are HTTP requests to the backend, signed as Standard Webhooks.
//
// Runs on: any thread. It has a thread of its own.
// Limits: `hook_requests_max` requests run at once. The waiting requests and the sockets' waiting
// events together have at most `hook_queue_bytes_max`, of which `disconnect` requests take at most
// half.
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
  /// `config` and `metrics` must outlive the client, and `io` must live until `stop`.
  hook_client(const settings& config, const secrets& keys, std::size_t reply_bytes_max,
              byte_budget budget, const counters& metrics, logger log, const server& io);
  hook_client(const hook_client&) = delete;
  hook_client& operator=(const hook_client&) = delete;
  ~hook_client() { stop({}); }

  /// Queues the request, and calls its `done` once: on this object's thread, or at once if the
  /// request is dropped. A request is not sent once its stop token `abandoned` is triggered.
  void send(hook_request request);
  /// Logs the problem of a reply, but at most one in 5 s.
  void warn(hook_type type, const hook_reply& reply);
  /// Waits up to `timeout` for the requests, and drops the rest. Do not call it from a `done`.
  void stop(duration timeout);

 private:
  void work();
  /// Starts or fails one request, or waits for the network. Returns false once the client has
  /// stopped.
  [[nodiscard]] bool turn();
  void start(hook_request request, time_point now);
  void end(hook_request request, const outbound::http_answer& answer);
  /// Counts, logs and traces a result. `status` is the HTTP status, or 0 without a response.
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
  kernel_random random_;  // Only `thread_` uses the generator.

  std::mutex mutex_;
  hook_queue queue_;
  std::optional<time_point> stop_at_;
  bool has_stopped_ = false;
  std::size_t dropped_at_stop_ = 0;
  bool is_woken_ = false;

  std::thread thread_;
};

}  // namespace gossamer::backend
