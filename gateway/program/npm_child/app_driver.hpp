// Owns the parts of the child, gives each of the application's messages to the part that executes
// it, and watches that the application still answers.
//
// Runs on: the server's only lane, except where marked. The driver must outlive that lane.
#pragma once

#include "gateway/program/npm_child/app_affinity.hpp"
#include "gateway/program/npm_child/app_cluster.hpp"
#include "gateway/program/npm_child/child.hpp"
#include "gateway/program/npm_child/foreign_hosts.hpp"
#include "gateway/program/npm_child/operator_events.hpp"
#include "gateway/program/npm_child/overtaken_joins.hpp"
#include "gateway/program/npm_child/passed_websockets.hpp"
#include "gateway/program/npm_child/redis_messages.hpp"
#include "gateway/program/npm_child/relayed_requests.hpp"
#include "gateway/server/server_inside.hpp"
#include "gossamer/server.hpp"

#include <atomic>
#include <future>
#include <set>
#include <tuple>

namespace gossamer::npm_child {

/// The descriptors that the child inherits: the link, the socket on which WebSockets arrive, and
/// the memory of the board.
inline constexpr int link_fd = 3;
inline constexpr int upgrades_fd = 4;
inline constexpr int board_fd = 5;

class app_driver final : private app_link::receiver, private detail::room_writer, private timer {
 public:
  /// The clients are closed if the application answers nothing for `silence_max`.
  /// Runs on: the main thread, before the node joins its cluster.
  app_driver(server& io, const detail::server_inside& inside, const child_arguments& arguments,
             event_parts& parts, seconds silence_max);

  /// Begins to execute the application's messages. The future is ready after the last message.
  /// Runs on: the main thread.
  [[nodiscard]] std::future<void> start(bool is_first_worker);
  /// Returns a descriptor that becomes readable when the application's server has closed.
  /// Runs on: any thread.
  [[nodiscard]] int retired_fd() const { return retired_.get(); }
  /// Tells the application that its sessions have moved to other nodes. Runs on: any thread.
  void confirm_retirement();
  /// Waits for Node processes to take the last events of clients whose TLS ends there. Returns
  /// false after `silence_max`, when those clients have given up for lack of a ping.
  /// Runs on: the main thread, after the lane has ended.
  [[nodiscard]] bool await_piped_output();

  /// Returns why new clients should go elsewhere, or an empty text if this worker is ready.
  /// Runs on: any thread.
  [[nodiscard]] std::string obstacle() const;

 private:
  void on_message(from_app::message& message) override;
  [[nodiscard]] bool finish_message() override { return cluster_.finish_event(); }
  [[nodiscard]] bool has_space() const override { return !io_.wait_for_space({}); }
  void on_writable() override;
  void on_end(bool is_malformed) override;
  [[nodiscard]] bool is_ahead() const override { return link_.is_ahead(); }
  void catch_up() override { link_.catch_up(); }
  void on_event(const std::vector<std::string>& rooms) override;
  void on_timer(time_point now) override;
  void answer(const from_app::query& message);
  void confirm_sent(std::uint64_t number) const;
  void take_credentials(const from_app::credentials& message) const;
  void stop_serving();
  void count_stall();
  void change_room(std::uint64_t socket);
  void check_paths();

  server& io_;
  const detail::cluster_side& membership_;
  detail::server_core& core_;
  lane& home_;
  const ops::metrics& metrics_;
  forwarding::session_forwarder* const forwarder_;
  const seconds silence_max_;
  std::atomic<seconds> silence_{};
  /// The time since the last report of progress. Other messages do not count, because a handler
  /// that never returns may still emit.
  std::atomic<seconds> stall_{};
  std::atomic<bool> is_leaving_{false};  // True while the application takes no new clients.
  std::uint64_t retire_number_ = 0;
  bool serves_;
  event_parts& parts_;
  const unique_fd retired_;
  /// A copy of `upgrades_fd` for the service lane, because `descriptors_` may close the original.
  const unique_fd confirmations_;
  app_link link_;
  relayed_requests requests_;
  descriptor_exchange descriptors_;
  pipe_links pipes_;
  passed_websockets websockets_;
  app_sockets sockets_;
  app_cluster cluster_;
  redis_messages redis_;
  operator_events operator_events_;
  std::optional<app_affinity> affinity_;
  from_app::change_room last_change_;
  std::string last_room_;  // `last_change_` refers to it.
  overtaken_joins overtaken_;
  foreign_hosts foreign_hosts_;
  time_point checks_paths_at_{};
  std::set<std::tuple<gap_cause, std::string, bool>> unreported_gaps_;
  std::promise<void> ended_;
};

}  // namespace gossamer::npm_child
