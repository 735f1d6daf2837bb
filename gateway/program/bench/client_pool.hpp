// Connects one thread's clients of a load test, and keeps them connected. By itself it is the
// scenario `idle`, and other scenarios derive from it. A slot is a client's index in the pool.
//
// Runs on: the thread of its `event_loop`.
// Limits: without a ramp-up time, at most `handshakes_max` clients connect at once.
// Errors: a client that fails is counted, and does not reconnect.
#pragma once

#include "gateway/program/bench/scenario.hpp"

#include <deque>

namespace gossamer::bench {

class client_pool : public scenario, private client::listener {
 public:
  static constexpr std::size_t handshakes_max = 50;

  client_pool(const client_context& context, assignment part, time_point now);

  [[nodiscard]] time_point advance(time_point now) override;
  void begin(time_point) override {}
  void end(time_point) override { has_ended_ = true; }
  void finish() override;
  [[nodiscard]] state current_state() const override;

 protected:
  [[nodiscard]] virtual std::string auth_of(std::size_t slot) {
    return auth_text(context_.config.auth, part_.clients[slot], part_.run);
  }
  /// Is called when a client has joined its namespace. An override calls `admit` once the client
  /// can take part in the load.
  virtual void prepare(client& participant) { admit(participant); }
  /// Is called when an admitted client has failed.
  virtual void on_gone(client&) {}
  void on_packet(client&, const packet&) override {}

  void admit(client& participant);
  [[nodiscard]] bool is_admitted(std::size_t slot) const {
    return phases_[slot] == phase::admitted;
  }

  const client_context& context_;
  const assignment part_;
  std::deque<client> clients_;  // The index is the slot.
  bool has_ended_ = false;

 private:
  enum class phase : std::uint8_t { waiting, connecting, admitted, failed };

  void on_ready(client& participant) override { prepare(participant); }
  void on_failed(client& participant, std::string_view error) override;
  [[nodiscard]] time_point connect_more(time_point now);

  const time_point made_at_;
  std::vector<phase> phases_;
  std::vector<time_point> due_at_;  // The scheduled start of each client that has started.
  std::size_t oldest_slot_ = 0;     // No client in an earlier slot is still connecting.
  std::size_t connecting_count_ = 0;
  std::size_t admitted_count_ = 0;
};

}  // namespace gossamer::bench
