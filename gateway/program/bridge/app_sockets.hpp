// Mirrors the application's sockets as sockets of the server, so that rooms, commands and recovery
// work without the application.
//
//     claim ──> connecting ── attach ──> connected ── its session closes ──> ending ── detach
//
// A socket outlives its session until the application has run its handlers and saved its data.
//
// Runs on: its lane.
// Limits: changes of rooms wait as one mark for each socket while the link is blocked.
#pragma once

#include "actors/table/member_observer.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/program/bridge/app_sessions.hpp"

#include <memory>
#include <set>
#include <unordered_map>

namespace gossamer::bridge {

class app_sockets final : public app_sessions::listener, private detail::member_observer {
 public:
  /// Call it before the node joins its cluster. Runs on: any thread.
  app_sockets(app_link& link, detail::server_core& server);
  ~app_sockets();

  void execute(const from_app::attach& m);
  void execute(const from_app::claim& m);
  void execute(const from_app::save& m);
  void execute(const from_app::detach& m);
  void execute(from_app::change_rooms& m);
  void execute(const from_app::ask_rooms& m);
  void execute(const from_app::watch& m);
  void execute(const from_app::client_ack& m);
  void execute(const from_app::declare& m) { (void)server_.of(m.nsp); }

  [[nodiscard]] app_sessions& sessions() { return sessions_; }
  /// The namespace of this name, which lasts until `server_core::leave`.
  [[nodiscard]] detail::nsp_core& enter(std::string_view name);
  /// Tells the application the rooms that commands have changed.
  void report_rooms();
  /// The application has gone, and detaches no socket any more.
  void end_all();

 private:
  struct mirror;

  void on_heartbeat(const app_session& session, bool is_pong) override;
  void on_close(const app_session& session) override;
  void on_connected(detail::socket_core& /*socket*/) override {}
  void on_joined(detail::socket_core& socket, std::string_view /*room*/) override {
    note_change(socket);
  }
  void on_left(detail::socket_core& socket, std::string_view /*room*/) override {
    note_change(socket);
  }
  void on_closed(detail::socket_core& /*socket*/) override {}
  void on_joined_away(typed_data& /*of_session*/, std::string_view /*room*/) override {}

  [[nodiscard]] mirror* find(std::uint64_t number) const;
  mirror& add(std::uint64_t number, std::uint64_t session, detail::nsp_core& entered);
  void offer(mirror& returning);
  void end(mirror& which, disconnect_reason reason);
  void note_change(const detail::socket_core& socket);
  void send_rooms(const mirror& of, bool is_answer);
  void send_outgoing(std::uint64_t number, std::span<const bytes> frames);

  app_link& link_;
  detail::server_core& server_;
  detail::nsp_core& parent_;  // of the namespaces that are not declared
  app_sessions sessions_;
  std::unordered_map<std::uint64_t, std::unique_ptr<mirror>> all_;
  std::set<std::uint64_t> changed_;
  bool is_own_change_ = false;  // The application knows the change that is being made.
  std::vector<bytes> last_outgoing_;
};

}  // namespace gossamer::bridge
