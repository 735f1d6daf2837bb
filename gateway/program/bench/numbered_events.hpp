// The scenarios `echo`, `broadcast` and `rooms`. In each group of clients one sends numbered
// events, and all must get each of them once, in order. For `echo`, a group is one client.
//
// In a closed loop, a group with no progress for `stall_time` counts as having nothing in flight.
//
// Runs on: its loop.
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
  /// As far as it is on this thread.
  struct group {
    stream* shared = nullptr;
    std::uint32_t id = 0;
    client* sender = nullptr;
    std::int64_t progress = 0;  // not yet taken from `stream::owed`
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
  void fill_window(group& own_group, time_point now);
  void forgive_stalled(time_point now);
  [[nodiscard]] time_point send_due(time_point now);
  [[nodiscard]] std::uint64_t missing() const;

  std::vector<group> groups_;
  std::vector<receiver> receivers_;  // by slot
  std::vector<group*> senders_;
  std::vector<group*> advanced_;  // in this turn
  std::string event_;             // as JSON
  std::size_t room_offset_ = 0;
  std::size_t stamp_offset_ = 0;
  schedule schedule_;
  std::size_t next_sender_ = 0;
  bool is_looping_ = false;
  time_point sweep_at_{};
};

}  // namespace gossamer::bench
