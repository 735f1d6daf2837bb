// Passes the messages of Engine.IO sessions between the clients and the application, without
// decoding them. The application gives each session and each socket a number.
//
// The application is the Node process that has started this program as its child; see child.hpp.
//
// Runs on: the child's only lane (event-loop thread).
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/table/counters.hpp"
#include "gateway/program/npm_child/session_gate.hpp"

#include <unordered_map>
#include <vector>

namespace gossamer::npm_child {

struct app_session {
  std::shared_ptr<session_gate> gate;
  time_point opened_at = gate->home().now();
  std::vector<std::uint64_t> sockets{};
  /// True if the application itself has disconnected the socket that ended last.
  bool was_disconnected = false;
  /// True if the application has been told that `gossamer trace` follows the session.
  bool is_traced = false;
};

class app_sessions final : public session_acceptor {
 public:
  class listener {
   public:
    virtual void on_heartbeat(const app_session& session, bool is_pong) = 0;
    virtual void on_close(const app_session& session) = 0;
    /// Returns true if a trace follows one of the session's sockets.
    [[nodiscard]] virtual bool is_traced(const app_session& session) const = 0;
    /// Records a packet that the application sends to a session for which `is_traced` is true.
    virtual void trace_sent(const app_session& session, const socketio::frame_set& frames,
                            bool is_dropped) const = 0;

   protected:
    ~listener() = default;
  };

  app_sessions(gate_context context, detail::lane_counts& counts, listener& owner)
      : context_(std::move(context)), link_(context_.link), counts_(counts), listener_(owner) {}

  /// Accepts a session whose handshake has come through the application, and refuses any other.
  [[nodiscard]] std::unique_ptr<client> on_session(engine_session& session) override;
  void execute(const from_app::send& message);
  void execute(const from_app::close& message) const;
  void execute(const from_app::divert& message) const;
  void execute(const from_app::await_drain& message) const;
  void execute(const from_app::count_bytes& message) const;

  /// Returns the session with this number, or null if the session has closed.
  [[nodiscard]] app_session* find(std::uint64_t number) const;
  void close_all(disconnect_reason reason) const;
  /// Refuses all further sessions.
  void stop_accepting() { accepts_ = false; }

 private:
  class relay;

  gate_context context_;
  app_link& link_;
  detail::lane_counts& counts_;
  listener& listener_;
  std::unordered_map<std::uint64_t, app_session*> open_;
  socketio::frame_set last_sent_;
  bool accepts_ = true;
};

}  // namespace gossamer::npm_child
