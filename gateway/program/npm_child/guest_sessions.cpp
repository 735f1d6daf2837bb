// Runs the guests: Engine.IO sessions whose packets come from and go to another child, the front,
// which has the client's connection.
#include "gateway/program/npm_child/guest_sessions.hpp"

#include "runtime/base/accounts.hpp"

#include <algorithm>

namespace gossamer::npm_child {

using to_worker::session_event;

class guest_sessions::guest final : public engine_session {
 public:
  guest(guest_sessions& owner, const from_app::open_guest& message, const node_id& front,
        std::shared_ptr<const handshake_info> handshake)
      : owner_(owner),
        front_(front),
        number_(message.session),
        front_session_(message.front_session),
        nsp_(message.nsp),
        id_(session_id::parse(message.id).value_or(session_id())),
        revision_(message.revision),
        handshake_(std::move(handshake)),
        account_(address_account(handshake_->address())),
        client_(owner.sessions_.open(number_, *this, /*is_guest=*/true)) {}

  [[nodiscard]] bool is_open() const { return client_ != nullptr && !has_ended_; }
  [[nodiscard]] bool has_all_namespaces() const { return nsp_.empty(); }
  [[nodiscard]] const node_id& front() const { return front_; }

  /// `request_number` gets its `outcome` when the front has paused the packets, or is 0.
  void route(route_action action, std::uint64_t request_number) {
    pause_number_ = request_number;
    owner_.channel_.send(front_, to_worker::route{front_session_, number_, nsp_, action});
  }

  void on_input(const frame_view& frame) {
    if (frame.is_binary) return client_->on_binary(bytes(frame.data));
    client_->on_text(frame.data);
  }

  void on_news(session_event event, disconnect_reason reason) {
    switch (event) {
      case session_event::paused: return confirm_pause();
      case session_event::upgraded: return client_->on_upgrade();
      case session_event::ping: return client_->on_ping();
      case session_event::pong: return client_->on_pong();
      case session_event::closed: return end(reason);
      case session_event::congested:
      case session_event::drained:
        is_congested_ = event == session_event::congested;
        return client_->on_drain();
    }
  }

  [[nodiscard]] lane& home() const override { return owner_.home_; }
  [[nodiscard]] const session_id& id() const override { return id_; }
  [[nodiscard]] int revision() const override { return revision_; }
  [[nodiscard]] transport_kind transport() const override { return transport_kind::websocket; }
  [[nodiscard]] std::shared_ptr<const handshake_info> handshake() const override {
    return handshake_;
  }
  [[nodiscard]] account_id account() const override { return account_; }
  void charge_to(account_id account) override { account_ = account; }
  [[nodiscard]] bool ready_for_volatile() const override {
    return !is_congested_ && !owner_.channel_.is_congested(front_);
  }
  /// Only the front knows the size of the client's queue.
  [[nodiscard]] std::size_t queued_bytes() const override { return is_congested_ ? 1 : 0; }

  send_status send(std::span<const shared_frame> frames) override {
    if (frames.empty()) return send_status::queued;
    std::size_t size_bytes = 0;
    for (const shared_frame& frame : frames) size_bytes += frame.size_bytes();
    has_lost_packet_ |= !owner_.channel_.has_room(front_, size_bytes);
    if (has_lost_packet_) return send_status::over_limit;
    to_worker::output packet{front_session_, !frames.front().plain_only()};
    std::vector<shared_frame>& last_frames = owner_.last_frames_[front_];
    const auto address_of = [](const shared_frame& frame) { return frame.wire().data(); };
    if (!std::ranges::equal(frames, last_frames, {}, address_of, address_of)) {
      last_frames.assign(frames.begin(), frames.end());
      for (const shared_frame& frame : frames)
        packet.frames.push_back({frame.kind() == frame_kind::binary, frame.payload()});
    }
    owner_.channel_.send(front_, std::move(packet));
    return send_status::queued;
  }

  void check_budget() override {
    if (has_lost_packet_) close(disconnect_reason::transport_error);
  }

  void close(disconnect_reason reason) override {
    if (has_ended_) return;
    owner_.channel_.send(front_, to_worker::guest_closed{front_session_, number_, reason});
    end(reason);
  }

 private:
  void confirm_pause() {
    if (pause_number_ != 0)
      owner_.link_.send(to_app::outcome{std::exchange(pause_number_, 0), /*is_complete=*/true});
  }

  // The guest is destroyed later, because its callers may still use it.
  void end(disconnect_reason reason) {
    has_ended_ = true;
    (void)home().post([ended_guest = owner_.guests_.extract(number_).mapped()] {});
    confirm_pause();
    client_->on_close(reason);
    owner_.channel_.request_flush();
  }

  guest_sessions& owner_;
  const node_id front_;
  const std::uint64_t number_;
  const std::uint64_t front_session_;
  const std::string nsp_;
  const session_id id_;
  const int revision_;
  const std::shared_ptr<const handshake_info> handshake_;
  account_id account_;
  std::uint64_t pause_number_ = 0;
  bool is_congested_ = false;
  bool has_lost_packet_ = false;
  bool has_ended_ = false;
  const std::unique_ptr<app_client>
      client_;  // It is made last, because it reads the other members.
};

void guest_sessions::open(const from_app::open_guest& message, const node_id& front,
                          std::shared_ptr<const handshake_info> handshake) {
  if (!channel_.is_reachable(front)) return link_.send(to_app::settled{message.session});
  const auto new_guest = std::make_shared<guest>(*this, message, front, std::move(handshake));
  if (!new_guest->is_open()) return link_.send(to_app::settled{message.session});
  guests_[message.session] = new_guest;
  new_guest->route(route_action::take, /*request_number=*/0);
}

bool guest_sessions::execute(const from_app::route_socket& message) {
  // The packets that wait in this child must reach the client before those of the next holder.
  if (guests_.contains(message.session)) sessions_.find(message.session)->gate->release_all();
  const auto entry = guests_.find(message.session);
  if (entry == guests_.end() || entry->second->has_all_namespaces()) return false;
  entry->second->route(message.action, message.number);
  return true;
}

guest_sessions::guest* guest_sessions::find(const node_id& front, std::uint64_t number) const {
  const auto entry = guests_.find(number);
  return entry == guests_.end() || entry->second->front() != front ? nullptr : entry->second.get();
}

void guest_sessions::receive(const node_id& sender, const to_worker::input& message) {
  if (guest* const target = find(sender, message.guest)) target->on_input(message.frame);
}

void guest_sessions::receive(const node_id& sender, const to_worker::session_news& message) {
  if (guest* const target = find(sender, message.guest))
    target->on_news(message.event, known_reason(message.reason));
}

void guest_sessions::receive(const node_id& sender, const to_worker::input_probe&) {
  if (probing_fronts_.insert(sender).second) link_.send(to_app::alive{});
}

// While the link is blocked, the application's answer may be to an older `alive`, so the
// application is asked again.
void guest_sessions::confirm_input() {
  if (probing_fronts_.empty()) return;
  if (link_.is_blocked()) return link_.send(to_app::alive{});
  for (const node_id& front : std::exchange(probing_fronts_, {}))
    channel_.send(front, to_worker::input_confirmed{});
}

void guest_sessions::lose(const node_id& front) {
  for (const auto& [number, session] : std::vector(guests_.begin(), guests_.end())) {
    if (session->front() == front) session->close(disconnect_reason::transport_close);
  }
  last_frames_.erase(front);
}

}  // namespace gossamer::npm_child
