// Keeps the room history of one namespace in the server's store, its database. It runs the queries
// that the pure `stored_calls` and `stored_feeds` ask for. Each node records its limits of size and
// age in the store, and deletes old entries as its `removal_schedule` says.
//
// Runs on: the service lane, except for the constructor.
#pragma once

#include "actors/history/history_driver.hpp"
#include "actors/store/store_service.hpp"
#include "runtime/history/database/stored_feeds.hpp"
#include "runtime/history/database/stored_removal.hpp"

#include <memory>
#include <optional>
#include <string>

namespace gossamer::detail {

class stored_history final : public history_driver, private room_history::stored_feeds::driver {
 public:
  /// `nodes` is null without a cluster.
  stored_history(history_options options, std::shared_ptr<store_service> store, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

 private:
  void begin_call(room_history::request request, room_history::reply_handler done) override;
  void begin_fetch(const room_history::request& request) override;
  void unwatch(const room_history::unwatch& message) override { feeds_.end_watch(message); }
  void end_calls() override;

  time_point turn(time_point now) override;
  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override {
    feeds_.receive(sender, message.view());
  }
  void on_lost(const node_id& peer_id) override;
  [[nodiscard]] std::string_view variant_suffix() const override { return store_suffix; }
  [[nodiscard]] bool has_left() const override { return !calls_.has_writes(); }

  void send(const node_id& target, bytes encoded) override {
    service_driver::send(target, std::move(encoded));
  }
  [[nodiscard]] std::vector<node_id> nodes_with(const std::string& room) override {
    return nodes_with_room(options_.nsp, room);
  }
  void deliver(std::uint64_t lanes, const room_history::stored_push& message) override;
  void on_compared(std::uint64_t lanes, const std::string& room,
                   const room_history::position& newest) override;

  /// Runs `work(session)` on a thread of the store, and then `done(result, fault)` and `turn` on
  /// the service lane.
  template <class Work, class Done>
  void query(Work work, Done done);
  void write(std::vector<storage::log_write> writes);
  void read(std::vector<storage::log_range> ranges);
  struct maintenance {
    bool have_rules_changed = false;
    std::uint64_t last_id = 0;  // See `room_page`.
    room_history::removal_plan plan{};
    bool has_more = false;  // A room of the removals has further entries that may be due.
  };
  /// Compares this node's limits with those in the store, and deletes one batch of old entries.
  void maintain();
  /// Visits the rooms, and with a position also one page of a pass. Runs on: a thread of the store.
  [[nodiscard]] maintenance remove_old(storage::session& session, std::vector<std::string> rooms,
                                       std::optional<std::uint64_t> pass_position);
  /// Schedules what follows from a batch, and returns the pause before the next batch.
  [[nodiscard]] duration reschedule(const maintenance& outcome, time_point now);

  const std::shared_ptr<store_service> store_;
  room_history::stored_calls calls_;
  room_history::stored_feeds feeds_{*this};
  room_history::stored_rules rules_;  // Only the query of `maintain` uses the rules.
  bool knows_members_ = false;
  bool is_first_node_ = false;
  bool has_ended_calls_ = false;
  time_point maintain_at_{};
  room_history::removal_schedule schedule_;
};

}  // namespace gossamer::detail
