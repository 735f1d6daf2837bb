// Stands between the server's sockets and one Engine.IO session, and decides when and how their
// packets reach the client.
//
//     broadcast ── send ──┬───────────────────────────────┬── write ── held? ──> session
//                         └─ diverted ──> the application ┘
//
// A session is held after a join, until the other nodes have confirmed the join. So its client
// cannot make another node emit too early. A session is diverted if the application must see its
// packets. The gate outlives the session, because the application ends its sockets later.
//
// Runs on: the child's only lane.
// Limits: beyond `held_bytes_max`, the held packets leave at once. A session is closed if it is
// diverted and a packet finds the link full.
#pragma once

#include "gateway/program/npm_child/room_reports.hpp"
#include "gossamer/engine_session.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace gossamer::npm_child {

/// What the gates of all sessions share.
struct gate_context {
  app_link& link;
  lane& home;
  room_reports& reports;
  /// True if the application's own broadcasts are diverted too, because they need the offsets that
  /// connection state recovery adds here.
  const bool diverts_own_events;
  /// The latest diverted packet. Its frames cross the link only once for consecutive receivers.
  std::vector<shared_frame> last_diverted{};
};

class session_gate final : public engine_session {
 public:
  static constexpr std::size_t held_bytes_max = 4U << 20U;

  session_gate(gate_context& context, std::uint64_t number, engine_session& session);

  /// Sends a packet to the client without diverting it. The packet waits if the session is held.
  send_status write(std::span<const shared_frame> frames);
  void divert() { is_diverted_ = true; }
  [[nodiscard]] bool is_diverted() const { return is_diverted_; }
  /// Makes later packets wait for the `release` of this round, which numbers a batch of joins.
  void hold(std::uint64_t round);
  /// Ends a round, and sends the packets that wait for no other round. Rounds may end in any order.
  void release(std::uint64_t round);
  void release_all() {
    open_rounds_.clear();
    release(round_);
  }
  /// Returns true if all packets so far are in the session's queue, or have left that queue.
  [[nodiscard]] bool is_direct() const { return !is_diverted_ && held_frames_.empty(); }
  /// Sends the application one `drained`, as soon as no packet waits and a WebSocket or a poll
  /// could take the next packet.
  void await_drain();
  void on_drain();
  [[nodiscard]] std::uint64_t sent_bytes() const { return sent_bytes_; }
  /// Forgets the session, which has ended, and drops the held packets.
  void on_close();

  [[nodiscard]] lane& home() const override { return context_.home; }
  [[nodiscard]] const session_id& id() const override { return id_; }
  [[nodiscard]] int revision() const override { return revision_; }
  [[nodiscard]] transport_kind transport() const override;
  [[nodiscard]] std::shared_ptr<const handshake_info> handshake() const override {
    return handshake_;
  }
  [[nodiscard]] detail::account_id account() const override;
  void charge_to(detail::account_id account) override;
  void note_buffered(std::size_t size_bytes) override;
  send_status send(std::span<const shared_frame> frames) override;
  [[nodiscard]] bool ready_for_volatile() const override;
  [[nodiscard]] std::size_t queued_bytes() const override;
  void check_budget() override;
  void close(disconnect_reason reason) override;

 private:
  struct held_frame {
    std::uint64_t round = 0;
    shared_frame frame;
  };

  /// Passes the held frames up to this round to the session. It never closes the session.
  send_status send_held(std::uint64_t round);

  engine_session* session_;  // Null after the session has ended.
  std::uint64_t round_ = 0;  // The round that new packets wait for, or 0 if they are not held.
  std::uint64_t sent_bytes_ = 0;
  bool is_diverted_ = false;
  bool has_lost_packet_ = false;
  bool awaits_drain_ = false;
  const std::uint8_t revision_;
  const session_id id_;
  gate_context& context_;
  const std::uint64_t number_;
  std::vector<std::uint64_t> open_rounds_;  // In ascending order.
  std::vector<held_frame> held_frames_;
  std::size_t held_bytes_ = 0;
  const std::shared_ptr<const handshake_info> handshake_;
  detail::account_id last_account_{};
};

}  // namespace gossamer::npm_child
