// Connects the link with the parts of the child, and watches that the application answers.
//
// Runs on: the server's only lane, except where marked. It must outlive that lane.
#pragma once

#include "gateway/program/npm_child/app_cluster.hpp"
#include "gateway/program/npm_child/child.hpp"
#include "gateway/program/npm_child/operator_events.hpp"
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

/// The descriptors that the application gives its child.
inline constexpr int link_fd = 3;
inline constexpr int upgrades_fd = 4;

class app_driver final : private app_link::receiver, private timer {
 public:
  /// The clients are closed if the application answers nothing for `silence_max`. Runs on: the main
  /// thread, before the node joins its cluster.
  app_driver(server& io, const detail::server_inside& inside, const child_arguments& arguments,
             event_parts& parts, seconds silence_max);

  /// Begins to execute the application's messages. The result is ready after the last one. Runs on:
  /// the main thread.
  [[nodiscard]] std::future<void> start(bool is_first_worker);
  /// Becomes readable when the application's server has closed. Runs on: any thread.
  [[nodiscard]] int retired_fd() const { return retired_.get(); }
  /// Tells the application that its sessions have been handed over. Runs on: any thread.
  void confirm_retirement();

  /// Why new clients should go elsewhere; empty if the worker is ready. Runs on: any thread.
  [[nodiscard]] std::string obstacle() const;

 private:
  void on_message(from_app::message& message) override;
  [[nodiscard]] bool finish_message() override { return cluster_.finish_event(); }
  [[nodiscard]] bool has_space() const override { return !io_.wait_for_space({}); }
  void on_writable() override;
  void on_end(bool is_malformed) override;
  void on_timer(time_point now) override;
  void answer(const from_app::query& message);
  void take_credentials(const from_app::credentials& message) const;
  void stop_serving();

  server& io_;
  const detail::cluster_side& membership_;
  detail::server_core& core_;
  lane& home_;
  const ops::metrics& metrics_;
  forwarding::session_forwarder* const forwarder_;
  const seconds silence_max_;
  std::atomic<seconds> silence_{};
  std::uint64_t retire_number_ = 0;
  bool serves_;
  event_parts& parts_;
  const unique_fd retired_;
  app_link link_;
  relayed_requests requests_;
  passed_websockets websockets_;
  app_sockets sockets_;
  app_cluster cluster_;
  redis_messages redis_;
  operator_events operator_events_;
  std::set<std::tuple<gap_cause, std::string, bool>> unreported_gaps_;
  std::promise<void> ended_;
};

}  // namespace gossamer::npm_child
