// The state that the lanes of one engine share: options, session ids, and whether it is closing.
//
// Runs on: any thread, except functions marked *lane*. The lanes and the acceptor outlive it.
#pragma once

#include "gateway/transport/messages.hpp"
#include "gateway/transport/options.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/ids.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

namespace gossamer::transport {

class engine_base : public std::enable_shared_from_this<engine_base> {
 public:
  engine_base(const engine_base&) = delete;
  engine_base& operator=(const engine_base&) = delete;

  /// The prefix of its request paths: `/socket.io/`.
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const engine_options& options() const { return options_; }
  [[nodiscard]] session_acceptor& acceptor() const { return acceptor_; }
  [[nodiscard]] bool closing() const { return closing_.load(std::memory_order_relaxed); }
  /// False while a lane does not read its clients' data, which may be for sessions of other lanes.
  [[nodiscard]] bool all_listening() const;

  /// An id for a new session. Empty if the application returns an unusable id. *lane*
  [[nodiscard]] std::optional<session_id> new_id(lane& current_lane,
                                                 const handshake_info& handshake);
  void forget_id(const session_id& id);
  /// The lane that an id belongs to, or null. There may be no such session on that lane.
  [[nodiscard]] lane* lane_of(const session_id& id);

  /// Reports a refused request to the application. *lane*
  void report_refusal(lane& current_lane, const refused_request& refusal) const;
  /// Logs that a client has sent more than `max_http_buffer_size`, at most once a minute. *lane*
  void log_oversize(const lane& current_lane);
  /// Sends an answer to the waiting request's front. Does nothing if the request is gone. *lane*
  virtual void answer(const lane& current_lane, session_answer&& response) = 0;

 protected:
  engine_base(lane_group& lanes, session_acceptor& acceptor, engine_options options);
  ~engine_base() = default;
  /// Marks the engine as closing. Only the first call returns true.
  [[nodiscard]] bool begin_to_close() { return !closing_.exchange(true); }

  lane_group& lanes_;

 private:
  [[nodiscard]] std::optional<session_id> generated_id(lane& current_lane,
                                                       const handshake_info& handshake);

  session_acceptor& acceptor_;
  const engine_options options_;
  const std::string path_;
  std::atomic<bool> closing_{false};
  log_limiter log_limiter_;
  // The lanes of ids from `generate_id`, which do not contain their lane.
  std::mutex generated_ids_mutex_;
  std::unordered_map<session_id, lane_index, short_id_hash> generated_ids_;
};

}  // namespace gossamer::transport
