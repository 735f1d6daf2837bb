// Passes the messages of Engine.IO sessions between the clients and the application, without
// decoding them. The application gives each session and each socket a number.
//
// Runs on: the child's only lane.
#pragma once

#include "actors/ports/heartbeat_listener.hpp"
#include "actors/ports/upgrade_listener.hpp"
#include "actors/socketio/frame_set.hpp"
#include "actors/table/counters.hpp"
#include "gateway/program/npm_child/session_gate.hpp"
#include "gateway/program/npm_child/worker_messages.hpp"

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
  bool is_guest = false;  // True if another child has the connection; see guest_sessions.hpp.
};

/// Takes the events of one session.
class app_client : public client,
                   public detail::heartbeat_listener,
                   public detail::upgrade_listener {};

class app_sessions final : public session_acceptor, private timer {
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

  /// Passes the packets and events of sessions to other workers; see front_sessions.hpp.
  class router {
   public:
    virtual void on_open(std::uint64_t number, const engine_session& session) = 0;
    /// Returns false if the client's frame is for this child's application.
    [[nodiscard]] virtual bool takes_input(std::uint64_t number, const frame_view& frame) = 0;
    virtual void on_event(std::uint64_t number, to_worker::session_event event) = 0;
    virtual void on_close(std::uint64_t number, disconnect_reason reason) = 0;
    /// Returns true if some namespace of the session is served by way of the router.
    [[nodiscard]] virtual bool has_routes(std::uint64_t number) const = 0;

   protected:
    ~router() = default;
  };

  app_sessions(gate_context context, detail::lane_counts& counts, listener& owner)
      : context_(std::move(context)), link_(context_.link), counts_(counts), listener_(owner) {}

  /// Accepts a session whose handshake has come through the application, and refuses any other.
  [[nodiscard]] std::unique_ptr<client> on_session(engine_session& session) override;
  /// Gives a session to the application under this number. Returns null if the session is refused.
  [[nodiscard]] std::unique_ptr<app_client> open(std::uint64_t number, engine_session& session,
                                                 bool is_guest);
  void set_router(router& routes) { router_ = &routes; }
  void execute(const from_app::send& message);
  void execute(const from_app::close& message) const;
  void execute(const from_app::divert& message) const;
  void execute(const from_app::await_drain& message) const;
  void execute(const from_app::count_bytes& message) const;

  /// Returns the session with this number, or null if the session has closed.
  [[nodiscard]] app_session* find(std::uint64_t number) const;
  [[nodiscard]] std::size_t count() const { return open_.size(); }
  void close_all(disconnect_reason reason) const;
  /// Closes the sessions whose connection another child has, so that their clients reconnect. It
  /// closes 500 a second, as the engine does with its own sessions.
  void close_guests();
  /// Closes the sessions that need this child's application, because that is blocked.
  void close_unanswered() const;
  /// Refuses all further sessions.
  void stop_accepting() { accepts_ = false; }

 private:
  class relay;

  void on_timer(time_point now) override;

  gate_context context_;
  app_link& link_;
  detail::lane_counts& counts_;
  listener& listener_;
  router* router_ = nullptr;  // It is null without rules of affinity.
  std::unordered_map<std::uint64_t, app_session*> open_;
  std::vector<std::uint64_t> closing_guests_;
  socketio::frame_set last_sent_;
  bool accepts_ = true;
};

}  // namespace gossamer::npm_child
