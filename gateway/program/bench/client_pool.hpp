// Clients that connect once, and stay. By itself it is the scenario `idle`.
//
// Runs on: its loop.
// Limits: without a ramp-up time, `handshakes_max` connect at once.
// Errors: a client that fails is counted, and does not return.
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
  /// The client is in its namespace. Call `admit` when it can take part.
  virtual void prepare(client& participant) { admit(participant); }
  /// A client that was admitted has failed.
  virtual void on_gone(client&) {}
  void on_packet(client&, const packet&) override {}

  void admit(client& participant);
  [[nodiscard]] bool is_admitted(std::size_t slot) const {
    return phases_[slot] == phase::admitted;
  }

  const client_context& context_;
  const assignment part_;
  std::deque<client> clients_;  // by slot
  bool has_ended_ = false;

 private:
  enum class phase : std::uint8_t { waiting, connecting, admitted, failed };

  void on_ready(client& participant) override { prepare(participant); }
  void on_failed(client& participant, std::string_view error) override;
  [[nodiscard]] time_point connect_more(time_point now);

  const time_point made_at_;
  std::vector<phase> phases_;
  std::vector<time_point> due_at_;  // of those that have started
  std::size_t oldest_slot_ = 0;     // no earlier one is connecting
  std::size_t connecting_count_ = 0;
  std::size_t admitted_count_ = 0;
};

}  // namespace gossamer::bench
