// The load test scenario that runs a user's script, with one `script_player` for each client. The
// clients begin the script together, once all have connected.
//
// Runs on: the thread of its `event_loop`.
#pragma once

#include "gateway/program/bench/client_pool.hpp"
#include "gateway/program/bench/script_player.hpp"

#include <set>

namespace gossamer::bench {

class scripted_pool final : public client_pool {
 public:
  scripted_pool(const client_context& context, assignment part, time_point now);

  [[nodiscard]] time_point advance(time_point now) override;
  void begin(time_point now) override;
  void end(time_point now) override;
  void finish() override;
  [[nodiscard]] state current_state() const override;

 private:
  [[nodiscard]] std::string auth_of(std::size_t slot) override;
  void on_packet(client& participant, const packet& incoming) override;
  void on_gone(client& participant) override;
  /// Updates a player's place in `queue_`. It must follow each call of that player.
  void reschedule(std::size_t slot);

  seeded_random random_;
  const script_player::shared_context player_context_;
  std::deque<script_player> players_;  // The index is the client's slot.
  std::vector<time_point> wakes_;      // Each player's time in `queue_`, indexed by slot.
  std::set<std::pair<time_point, std::size_t>> queue_;
  bool has_begun_ = false;
};

}  // namespace gossamer::bench
