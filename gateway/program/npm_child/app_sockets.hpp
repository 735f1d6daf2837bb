// Keeps a socket of this server, a mirror, for each of the application's Socket.IO sockets. So
// rooms, commands (join, leave or disconnect from another node) and connection state recovery work
// without waiting for the application.
//
//     claim ──> connecting ── attach ──> connected ── its session closes ──> ending ── detach
//
// A socket outlives its session until the application has run its handlers and saved its data. A
// command of another node takes effect here at once, and the application follows.
//
// Runs on: the child's only lane.
#pragma once

#include "actors/socketio/ack_table.hpp"
#include "actors/table/member_observer.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/program/npm_child/app_sessions.hpp"
#include "gateway/program/npm_child/local_events.hpp"
#include "gateway/trace/recorder.hpp"

#include <map>
#include <memory>
#include <unordered_map>

namespace gossamer::npm_child {

class app_sockets final : public app_sessions::listener, private detail::member_observer {
 public:
  /// Must be constructed before the node joins its cluster. Runs on: any thread.
  app_sockets(app_link& link, detail::server_core& server, tracing::recorder& traces,
              bool has_default_parser);
  ~app_sockets();

  void execute(const from_app::attach& message);
  void execute(const from_app::claim& message);
  void execute(const from_app::save& message);
  void execute(const from_app::detach& message);
  void execute(const from_app::change_room& message);
  void execute(const from_app::deliver& message);
  void execute(const from_app::client_ack& message);
  void execute(const from_app::drop_acks& message);
  void execute(const from_app::name_user& message);
  void execute(const from_app::received& message);
  void execute(const from_app::refusal& message);
  void execute(const from_app::declare& message) { (void)server_.of(message.nsp); }

  [[nodiscard]] app_sessions& sessions() { return sessions_; }
  /// Finds or makes the namespace with this name. The caller releases it with `server_core::leave`.
  [[nodiscard]] detail::nsp_core& enter(std::string_view name);
  [[nodiscard]] room_reports& reports() { return reports_; }
  /// Records a broadcast that has stayed on this node. For a while, sessions in its rooms can move
  /// neither from nor to this node, because they could miss such broadcasts or get them twice.
  void note_local_event(const socket_selection& receivers);
  /// Reports what sockets need that move between workers: see `to_app::removal_begins` and
  /// `to_app::acks_kept`. Call it before the node joins its cluster.
  void serve_moves();
  /// Returns true while a broadcast of another node awaits an ack of this session's client.
  [[nodiscard]] bool owes_ack(std::uint64_t session_number) const;
  /// Ends the kept acks that are overdue. Call it about once a second.
  void expire_acks(time_point now);
  /// Closes all sessions and ends all mirrors, when the application will detach no more sockets.
  void end_all();

 private:
  struct mirror;
  /// The rooms that one socket has joined in one turn.
  struct join_round {
    std::uint64_t number = 0;
    std::shared_ptr<session_gate> gate;
    std::string nsp;
    name_list rooms{};
  };

  void on_heartbeat(const app_session& session, bool is_pong) override;
  void on_close(const app_session& session) override;
  [[nodiscard]] bool is_traced(const app_session& session) const override;
  void trace_sent(const app_session& session, const socketio::frame_set& frames,
                  bool is_dropped) const override;
  void on_connected(detail::socket_core& /*socket*/) override {}
  void on_joined(detail::socket_core& socket, std::string_view room) override;
  void on_left(detail::socket_core& socket, std::string_view room) override;
  void on_closed(detail::socket_core& /*socket*/) override {}
  void on_joined_away(typed_data& /*session_data*/, std::string_view /*room*/) override {}
  void on_recovering(typed_data& /*session_data*/) override {}

  [[nodiscard]] mirror* find(std::uint64_t number) const;
  mirror& add(std::uint64_t number, std::uint64_t session, detail::nsp_core& nsp);
  /// Answers a `claim` with the id, the rooms and the data that the returning client had.
  void offer(mirror& returning);
  /// Joins those of the session's `rooms` that a command has added while middleware decided.
  void join_later_rooms(mirror& returning, std::span<const rooms::room_ptr> rooms);
  void end(mirror& target, disconnect_reason reason);
  /// Holds the session's later packets until the other nodes know the room.
  void hold(const mirror& joiner, std::string_view room);
  void confirm_joins();
  void report_removal(const std::optional<cluster::message>& removal);
  [[nodiscard]] bool has_local_events(const detail::nsp_core& nsp, const socket_id& id,
                                      std::span<const rooms::room_ptr> rooms) const;

  app_link& link_;
  detail::server_core& server_;
  tracing::recorder& traces_;
  detail::nsp_core& parent_;  // The parent of all namespaces that the application has not declared.
  lane& home_;
  room_reports reports_;
  app_sessions sessions_;
  std::unordered_map<std::uint64_t, std::unique_ptr<mirror>> mirrors_;
  /// True while a room changes at the application's own request, which needs no report.
  bool is_own_change_ = false;
  bool serves_moves_ = false;
  /// The key is the number of a detached socket. The application limits how many there are.
  std::map<std::uint64_t, socketio::ack_table<detail::ack_handler>> kept_acks_;
  local_events local_events_;
  std::uint64_t last_round_ = 0;
  std::map<std::uint64_t, join_round> new_joins_;  // The key is the socket's number.
};

}  // namespace gossamer::npm_child
