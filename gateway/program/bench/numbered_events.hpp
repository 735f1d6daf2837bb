// The load test scenarios `echo`, `broadcast` and `rooms`. In each group of clients, one client
// sends numbered events, and all must get each event once, in order. For `echo`, a group is one
// client.
//
// Without a fixed rate (a closed loop), a sender keeps `settings::in_flight` events under way. A
// group that makes no progress for `stall_time` then counts as having no event under way.
//
// Runs on: the thread of its `event_loop`.
#pragma once

#include "gateway/program/bench/client_pool.hpp"
#include "gateway/program/bench/schedule.hpp"
#include "gateway/program/bench/sequence_check.hpp"

namespace gossamer::bench {

class numbered_events final : public client_pool {
 public:
  static constexpr duration stall_time = seconds(1);

  numbered_events(const client_context& context, assignment part, time_point now);

  [[nodiscard]] time_point advance(time_point now) override;
  void begin(time_point now) override;
  void end(time_point now) override;
  void finish() override;
  [[nodiscard]] state current_state() const override;

 private:
  /// The part of a group that is on this thread. `sender` is null if another thread has the sender.
  struct group {
    stream* shared = nullptr;
    std::uint32_t id = 0;
    client* sender = nullptr;
    std::int64_t progress = 0;  // The deliveries that are not yet subtracted from `stream::owed`.
    std::uint64_t sent_at_sweep = 0;
    std::int64_t owed_at_sweep = 0;
  };
  struct receiver {
    std::size_t group = 0;
    sequence_check check;
  };

  void prepare(client& participant) override;
  void on_packet(client& participant, const packet& incoming) override;
  void on_gone(client& participant) override;

  [[nodiscard]] group& group_of(std::size_t slot) { return groups_[receivers_[slot].group]; }
  [[nodiscard]] bool is_intact(const packet& incoming, std::string_view after_stamp) const;
  void enter(client& participant);
  void send(group& own_group, time_point scheduled);
  /// In a closed loop, sends until the group has `settings::in_flight` events under way.
  void fill_window(group& own_group, time_point now);
  /// Stops waiting for the deliveries of groups that made no progress since the last call.
  void forgive_stalled(time_point now);
  [[nodiscard]] time_point send_due(time_point now);
  [[nodiscard]] std::uint64_t missing() const;

  std::vector<group> groups_;
  std::vector<receiver> receivers_;  // The index is the client's slot.
  std::vector<group*> senders_;
  std::vector<group*> advanced_;  // The groups that have made progress since the last `advance`.
  std::string event_;             // The event's JSON. Each send overwrites its room and its stamp.
  std::size_t room_offset_ = 0;
  std::size_t stamp_offset_ = 0;
  schedule schedule_;
  std::size_t next_sender_ = 0;
  bool is_looping_ = false;
  time_point sweep_at_{};
};

}  // namespace gossamer::bench
