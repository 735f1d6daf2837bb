// The child's side of affinity by key (docs/affinity.md). It runs the table of keys for the
// application, carries the application's notes to single workers, and owns the sessions that cross
// between workers (front_sessions.hpp and guest_sessions.hpp). The table answers other nodes even
// while the application's event loop is blocked.
//
// A child has this part only if there are rules.
//
// Runs on: the child's only lane, except where marked.
// Limits: a note that finds the channel or the link full is dropped, and both applications get
// `worker_lost`.
#pragma once

#include "gateway/http/trusted_proxies.hpp"
#include "gateway/ops/affinity_metrics.hpp"
#include "gateway/program/npm_child/child.hpp"
#include "gateway/program/npm_child/front_sessions.hpp"
#include "gateway/program/npm_child/guest_sessions.hpp"
#include "gateway/server/server_inside.hpp"
#include "gossamer/server.hpp"
#include "runtime/affinity/key_table.hpp"

namespace gossamer::npm_child {

class app_affinity final : private worker_channel::receiver,
                           private affinity::key_table::listener,
                           private timer {
 public:
  /// Runs on: the main thread, before the node joins its cluster.
  app_affinity(server& io, const detail::server_inside& inside, const child_arguments& arguments,
               app_link& link, app_sessions& sessions, descriptor_exchange& descriptors);

  void execute(const from_app::serve_keys& message);
  void execute(const from_app::locate_key& message);
  void execute(const from_app::hold_key& message);
  void execute(const from_app::release_key& message);
  void execute(const from_app::tell_worker& message);
  void execute(const from_app::open_guest& message);
  void execute(const from_app::route_socket& message);
  void execute(const from_app::route_input& message) { fronts_.execute(message); }
  void execute(const from_app::key_report& message);

  /// Returns true if a room has the name of a key that the application has lost and not yet
  /// released, or has made and not yet won. On other nodes, that room belongs to the winner, so
  /// nothing for it may leave.
  [[nodiscard]] bool names_lost_key(const name_list& rooms) const;

  /// Call it when the application has answered an `alive`.
  void confirm_input() { guests_.confirm_input(); }
  void on_second();
  /// Frees all keys, because the application has gone or its server has closed.
  void end();
  /// Returns true once the worker takes no new keys. Runs on: any thread.
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }

 private:
  void on_roster() override;
  void on_message(const node_id& sender, const to_worker::message& message) override;
  void on_lost(const node_id& peer_id) override;
  void before_flush() override;
  void on_timer(time_point) override { channel_.request_flush(); }

  void send(const node_id& target, const affinity::key_update& update) override;
  void on_located(std::uint64_t number, affinity::lookup_result result,
                  const node_id& node) override;
  void on_taken(const std::string& key, const affinity::tenure& terms) override;
  void on_displaced(const std::string& key, const node_id& holder, bool is_conflict) override;
  void on_lapsed(const std::string& key) override;
  void on_abandoned(std::size_t key_count) override;
  [[nodiscard]] std::uint64_t wall_time_us() const override { return wall_microseconds(); }

  void receive_update(const node_id& sender, const affinity::key_update& update);
  void receive_note(const node_id& sender, std::string_view payload);
  /// Tells the application that its exchanges with a worker have ended, if it had any.
  void end_notes(const node_id& peer_id);
  void refuse_notes(const node_id& peer_id);
  void report_workers();
  void report_lease();
  /// Tells the other workers what this one still has, if it is stopping.
  void report_drain();
  /// Gives `gossamer members` the latest counts of the workers that are stopping.
  void publish_drains();
  /// Returns a handshake that has only the client's address, as trusted proxies name it.
  [[nodiscard]] std::shared_ptr<const handshake_info> identify(const client_origin& origin) const;
  [[nodiscard]] std::string name_of(const node_id& node) const;
  void trace_change(std::string_view key, std::string_view change) const;

  server& io_;
  detail::server_core& core_;
  const detail::cluster_side& membership_;
  lane& home_;
  app_link& link_;
  const app_sessions& sessions_;
  tracing::recorder& traces_;
  const http::trusted_proxies& proxies_;
  const std::shared_ptr<ops::affinity_counts> counts_ = std::make_shared<ops::affinity_counts>();
  worker_channel channel_;
  affinity::key_table table_{*this};
  front_sessions fronts_;
  guest_sessions guests_;
  /// The workers with which the application has exchanged notes since their last `worker_lost`.
  std::set<node_id> correspondents_;
  /// The application releases each of these keys when its `disconnect` handlers have ended.
  std::set<std::string, std::less<>> lost_keys_;
  std::map<node_id, to_worker::drain_report> drains_;
  std::atomic<bool> is_stopping_{false};
  bool has_ended_ = false;
};

}  // namespace gossamer::npm_child
