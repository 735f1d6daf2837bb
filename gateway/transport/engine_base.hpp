// The state that the lanes of one Engine.IO server (an *engine*) share: its options, its session
// ids, and whether it is closing.
//
// Runs on: any thread, but a function with a `current_lane` runs on that lane. The lanes and the
// acceptor must outlive this object.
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

  /// The prefix of the engine's request paths, such as `/socket.io/`.
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const engine_options& options() const { return options_; }
  [[nodiscard]] session_acceptor& acceptor() const { return acceptor_; }
  [[nodiscard]] bool closing() const { return closing_.load(std::memory_order_relaxed); }
  /// True if all lanes read their connections. While one lane does not, a session of any lane may
  /// seem silent although its client has sent data.
  [[nodiscard]] bool all_listening() const;

  /// Makes the id of a new session. Returns nothing if the application generates an unusable id.
  [[nodiscard]] std::optional<session_id> new_id(lane& current_lane,
                                                 const handshake_info& handshake);
  void forget_id(const session_id& id);
  /// The lane that an id belongs to, or null. There may be no such session on that lane.
  [[nodiscard]] lane* lane_of(const session_id& id);

  /// Returns true if the request is from a foreign page, and then takes its credentials out, which
  /// it logs at most once a minute. Call it before the application sees the request.
  bool screen(lane& current_lane, http::request& head, const engineio::request& parameters);
  /// Reports a refused request to the application.
  void report_refusal(lane& current_lane, const refused_request& refusal) const;
  /// Logs that a client has sent more than `max_http_buffer_size`, at most once a minute.
  void log_oversize(const lane& current_lane);
  /// Sends an answer to the lane or node where its request waits. Does nothing if the request is
  /// gone.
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
  // An id from `generate_id` does not contain its lane, so this table has the lanes of such ids.
  std::mutex generated_ids_mutex_;
  std::unordered_map<session_id, lane_index, short_id_hash> generated_ids_;
};

}  // namespace gossamer::transport
