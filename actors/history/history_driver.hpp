// Carries calls and fetches from the lanes to the room history of one namespace, which runs on the
// service lane. It also tells each lane's `lane_readers` when sockets join and leave rooms. It is
// the base of `copied_history` (in memory) and `stored_history` (in a database).
//
// Runs on: any thread, except where marked.
#pragma once

#include "actors/history/lane_readers.hpp"
#include "runtime/history/memory/memory_logs.hpp"
#include "runtime/node/service_driver.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace gossamer::detail {

struct history_status {
  room_history::memory_logs::totals stored;
  std::size_t shards = 0;
  std::size_t underreplicated = 0;
  std::size_t confined = 0;
  std::size_t members_without = 0;
  std::uint64_t fetches = 0;
  std::uint64_t emptied = 0;
  std::uint64_t resets = 0;
};

class history_driver : public node::service_driver,
                       public member_observer,
                       private lane_readers::source {
 public:
  const bool has_store;
  /// Returns true while this node is on a partition's smaller side. It is empty for a history in a
  /// store, which all sides share. Set it before `start`. Runs on: any thread.
  std::function<bool()> is_outnumbered;
  [[nodiscard]] const history_options& options() const { return options_; }
  [[nodiscard]] history_status status() const;
  /// Makes a write or a read. `done` runs on the caller's lane, or else on the first lane. After
  /// `close`, and if the service lane is full, `done` runs at once.
  void call(room_history::request request, room_history::reply_handler done);
  /// Returns the readers of the current lane, or null unless this history observes the socket's
  /// namespace.
  [[nodiscard]] lane_readers* readers_of(const socket_core* socket) const;

  /// Ends all calls. Call it while the lanes run, after the history has stopped observing its
  /// namespace.
  void close() override;

  void on_connected(socket_core& socket) override { current_readers().on_connected(socket); }
  void on_joined(socket_core& socket, std::string_view room) override {
    current_readers().on_joined(socket, room);
  }
  void on_left(socket_core& socket, std::string_view room) override {
    current_readers().on_left(socket, room);
  }
  void on_closed(socket_core& socket) override { current_readers().on_closed(socket); }
  void on_joined_away(typed_data& session_data, std::string_view room) override {
    current_readers().on_joined_away(session_data, room);
  }
  void on_recovering(typed_data& session_data) override {
    current_readers().on_recovering(session_data);
  }

 protected:
  /// Ends the service's name if the history uses a store. No namespace has a comma in its name.
  static constexpr std::string_view store_suffix = ",store";

  history_driver(history_options options, bool uses_store, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

  // Run on: the service lane.
  virtual void begin_call(room_history::request request, room_history::reply_handler done) = 0;
  virtual void begin_fetch(const room_history::request& request) = 0;
  virtual void unwatch(const room_history::unwatch& message) = 0;
  virtual void end_calls() = 0;
  /// Counts the cluster's members that do not run this history, for `status`.
  void count_members_without(const cluster::roster& members);

  const history_options options_;
  std::vector<std::shared_ptr<lane_readers>> readers_;  // One object for each lane.
  mutable std::mutex mutex_;                            // Guards `status_` and `is_closed_`.
  history_status status_;

 private:
  /// Runs on: a lane.
  [[nodiscard]] lane_readers& current_readers() const;
  template <class Step>
  void post(Step step);
  void fetch(room_history::request request) override;
  void end_watch(room_history::unwatch message) override;
  [[nodiscard]] bool is_relayed() const override { return true; }

  const lane_group* const lanes_;  // Only compared, to recognise this server's lanes.
  std::atomic<std::uint64_t> fetch_count_{0};
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
