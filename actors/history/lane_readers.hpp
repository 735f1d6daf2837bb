// Sends the entries of room history to the sockets of one lane. Each socket is a *reader* of each
// of its rooms that has a history, and the pure `reader_set` decides what a reader gets next.
//
// With connection state recovery, an entry is stored for each socket as it is sent. A session that
// is kept for recovery gets no entries, but has its positions in its data, and continues from them
// on any node.
//
// Runs on: its lane.
#pragma once

#include "actors/table/member_observer.hpp"
#include "gossamer/history_entry.hpp"
#include "gossamer/history_options.hpp"
#include "gossamer/socket.hpp"
#include "runtime/history/reader_set.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/sync/rate_table.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

using page_handler = std::function<void(outcome<history_page>)>;

[[nodiscard]] bool has_history(const history_options& options, std::string_view room);
[[nodiscard]] room_history::log_limits limits_of(const history_options& options);

class lane_readers final : public member_observer,
                           private room_history::reader_set::driver,
                           private timer,
                           public std::enable_shared_from_this<lane_readers> {
 public:
  /// The way to the history on the service lane. The source must live until `close`.
  class source {
   public:
    virtual void fetch(room_history::request request) = 0;
    virtual void end_watch(room_history::unwatch message) = 0;

   protected:
    ~source() = default;
  };
  /// `options` must live until `close`. All lanes share `replay_rates`, which counts KiB.
  lane_readers(lane& home, source& service, const history_options& options, bool has_store,
               std::shared_ptr<rate_table> replay_rates);
  ~lane_readers() override = default;

  /// Calls `step` with the `reader_set` on the lane, unless `close` comes first. `Table` must be
  /// the set's actual type. Runs on: any thread.
  template <class Table, class Step>
  post_result post(Step step, std::size_t cost_bytes = 64, post_kind kind = post_kind::control) {
    return home_->post(
        [self = shared_from_this(), step = std::move(step)] {
          self->turn([&step](table& readers) { step(static_cast<Table&>(readers)); });
        },
        cost_bytes, kind);
  }
  [[nodiscard]] lane& home() const { return *home_; }
  /// Runs on: any thread.
  [[nodiscard]] std::uint64_t reset_count() const { return reset_count_; }
  void close();

  /// Sends the socket the room's entries after `start`, and then calls `done`.
  /// Limits: at most 64 replays of one socket and room wait.
  void replay(const socket_core& socket, std::string_view room,
              const room_history::reader_state& start, page_handler done);
  [[nodiscard]] std::optional<std::string> position_of(const socket_core& socket,
                                                       std::string_view room);

  void on_connected(socket_core& socket) override;
  void on_joined(socket_core& socket, std::string_view room) override;
  void on_left(socket_core& socket, std::string_view room) override;
  void on_closed(socket_core& socket) override;
  void on_joined_away(typed_data& session_data, std::string_view room) override;
  void on_recovering(typed_data& session_data) override;

 private:
  using table = room_history::reader_set;
  struct socket_reader : table::reader {
    socket_core* socket = nullptr;
    std::vector<page_handler> replays;
    /// The replayed bytes that `charge_replay` has not counted yet.
    std::uint32_t uncharged_bytes = 0;
    time_point paused_until{};
    /// Why the reader has had a reset during the waiting replays, or `ok`.
    room_history::reply_status reset_cause = room_history::reply_status::ok;
  };
  using by_room = std::map<std::string, socket_reader, std::less<>>;

  [[nodiscard]] socket_reader* find(const socket_core& socket, std::string_view room);
  void add(socket_core& socket, std::string_view room, const room_history::reader_state& state);
  void remove(by_room::node_type removed);
  /// Counts replayed bytes against the rate of the user or connection, and pauses a replay that
  /// exceeds the rate.
  void charge_replay(socket_reader& subscriber);
  void request_turn();
  void turn(const std::function<void(table&)>& step);
  void on_timer(time_point) override { turn({}); }

  void fetch(room_history::request request) override;
  void unwatch(const std::string& room) override;
  void send(const std::string& room, table::cached_entry& cached,
            std::span<table::reader* const> receivers) override;
  [[nodiscard]] bool is_writable(const table::reader& subscriber) override;
  void on_reset(const std::string& room, table::reader& subscriber,
                room_history::reply_status reason) override;
  void on_settled(const std::string& room, table::reader& subscriber,
                  room_history::reply_status status) override;

  const std::shared_ptr<lane> home_;
  source& source_;
  const history_options& options_;
  const bool has_store_;
  const std::shared_ptr<rate_table> replay_rates_;
  const std::unique_ptr<table> table_;
  std::unordered_map<const socket_core*, by_room> sockets_;
  /// Removed readers live until the end of the next call of `turn`, because `table_` may still
  /// refer to them.
  std::vector<by_room::node_type> removed_;
  std::atomic<std::uint64_t> reset_count_{0};
  bool is_turn_requested_ = false;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
