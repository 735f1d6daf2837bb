// Relays each Engine.IO session's messages, heartbeats and end to the application, and executes
// what the application asks of the session. A session's gate is the `session_gate` through which
// all its output passes.
#include "gateway/program/npm_child/app_sessions.hpp"

#include "actors/ports/fault_listener.hpp"
#include "actors/ports/poll_listener.hpp"
#include "actors/table/callback_scope.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"

#include <algorithm>
#include <charconv>
#include <functional>

namespace gossamer::npm_child {

class app_sessions::relay final : public app_client,
                                  public detail::fault_listener,
                                  public detail::poll_listener {
 public:
  relay(app_sessions& owner, std::uint64_t number, engine_session& engine, bool is_guest)
      : owner_(owner),
        number_(number),
        state_{std::make_shared<session_gate>(owner.context_, number, engine)} {
    state_.is_guest = is_guest;
    owner_.open_[number_] = &state_;
  }

  void on_text(std::string_view message) override {
    if (!is_routed({/*is_binary=*/false, message})) pass(to_app::text{number_, message});
  }
  void on_binary(bytes message) override {
    if (!is_routed({/*is_binary=*/true, message.view()}))
      pass(to_app::binary{number_, message.view()});
  }
  void on_upgrade() override {
    owner_.link_.send(to_app::upgraded{number_});
    route(to_worker::session_event::upgraded);
    state_.gate->on_drain();
  }
  void on_poll() override { state_.gate->on_drain(); }
  void on_drain() override {
    route(to_worker::session_event::drained);
    state_.gate->on_drain();
  }
  void on_ping() override { report_heartbeat(/*is_pong=*/false); }
  void on_pong() override { report_heartbeat(/*is_pong=*/true); }
  void on_fault(std::string_view cause) override { fault_ = cause; }
  void on_close(disconnect_reason reason) override {
    const detail::callback_scope scope(state_.gate->home());
    state_.gate->on_close();
    owner_.open_.erase(number_);
    owner_.listener_.on_close(state_);
    if (owner_.router_ != nullptr) owner_.router_->on_close(number_, reason);
    owner_.link_.send(to_app::closed{number_, reason, fault_});
  }

 private:
  [[nodiscard]] bool is_routed(const frame_view& frame) const {
    return owner_.router_ != nullptr && owner_.router_->takes_input(number_, frame);
  }
  void route(to_worker::session_event event) const {
    if (owner_.router_ != nullptr) owner_.router_->on_event(number_, event);
  }
  void pass(const to_app::message& input) {
    owner_.counts_.events_received.add();
    const bool is_traced = owner_.listener_.is_traced(state_);
    if (std::exchange(state_.is_traced, is_traced) != is_traced)
      owner_.link_.send(to_app::traced{number_, is_traced});
    owner_.link_.send_input(input);
  }
  void report_heartbeat(bool is_pong) {
    owner_.listener_.on_heartbeat(state_, is_pong);
    route(is_pong ? to_worker::session_event::pong : to_worker::session_event::ping);
    if (!owner_.link_.is_full()) owner_.link_.send(to_app::heartbeat{number_, is_pong});
  }

  app_sessions& owner_;
  const std::uint64_t number_;
  app_session state_;
  std::string_view fault_;
};

std::unique_ptr<client> app_sessions::on_session(engine_session& session) {
  const std::string digits = session.handshake()->header(session_header).value_or("");
  std::uint64_t number = 0;
  (void)std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return open(number, session, /*is_guest=*/false);
}

std::unique_ptr<app_client> app_sessions::open(std::uint64_t number, engine_session& session,
                                               bool is_guest) {
  if (number == 0 || open_.contains(number) || !accepts_) return nullptr;
  link_.send(to_app::opened{number, session.id().text()});
  auto session_client = std::make_unique<relay>(*this, number, session, is_guest);
  if (router_ != nullptr) router_->on_open(number, session);
  return session_client;
}

app_session* app_sessions::find(std::uint64_t number) const {
  const auto found = open_.find(number);
  return found == open_.end() ? nullptr : found->second;
}

void app_sessions::execute(const from_app::send& message) {
  if (!message.packet.frames.empty()) last_sent_ = frames_of(message.packet);
  const app_session* const session = find(message.session);
  if (session == nullptr) return;
  const bool is_dropped = message.packet.is_volatile && !session->gate->ready_for_volatile();
  if (listener_.is_traced(*session)) listener_.trace_sent(*session, last_sent_, is_dropped);
  if (is_dropped) return counts_.volatile_dropped.add();
  counts_.events_sent.add();
  if (session->gate->write(last_sent_.frames()) == send_status::over_limit)
    session->gate->check_budget();
}

// The reason tells the Engine.IO server whether the client is meant to reconnect.
void app_sessions::execute(const from_app::close& message) const {
  const app_session* const session = find(message.session);
  if (session == nullptr) return;
  const bool is_final = session->was_disconnected && session->sockets.empty();
  session->gate->close(is_final ? disconnect_reason::forced_server_close : message.reason);
}

void app_sessions::execute(const from_app::divert& message) const {
  if (const app_session* const session = find(message.session)) session->gate->divert();
}

void app_sessions::execute(const from_app::await_drain& message) const {
  if (const app_session* const session = find(message.session)) session->gate->await_drain();
}

void app_sessions::execute(const from_app::count_bytes& message) const {
  if (const app_session* const session = find(message.session))
    link_.send(to_app::bytes_sent{message.session, session->gate->sent_bytes()});
}

void app_sessions::close_all(disconnect_reason reason) const {
  for (const auto& [number, session] : std::vector(open_.begin(), open_.end()))
    session->gate->close(reason);
}

void app_sessions::close_guests() {
  closing_guests_.clear();
  for (const auto& [number, session] : open_) {
    if (session->is_guest) closing_guests_.push_back(number);
  }
  // The oldest guests close first, so that repeated gaps cannot keep one of them waiting.
  std::ranges::sort(closing_guests_, std::greater());
  on_timer(context_.home.now());
}

void app_sessions::on_timer(time_point) {
  constexpr int closes_per_tick = 5;
  for (int i = 0; i < closes_per_tick && !closing_guests_.empty(); ++i) {
    const app_session* const guest = find(closing_guests_.back());
    closing_guests_.pop_back();
    if (guest != nullptr) guest->gate->close(disconnect_reason::forced_close);
  }
  if (!closing_guests_.empty()) context_.home.arm(*this, timer_wheel::tick);
}

void app_sessions::close_unanswered() const {
  for (const auto& [number, session] : std::vector(open_.begin(), open_.end())) {
    const bool has_moved =
        router_ != nullptr && session->sockets.empty() && router_->has_routes(number);
    if (!has_moved) session->gate->close(disconnect_reason::ping_timeout);
  }
}

}  // namespace gossamer::npm_child
