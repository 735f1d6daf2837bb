#include "gateway/program/bridge/app_sockets.hpp"

#include "actors/client/client_core.hpp"
#include "actors/client/end_socket.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/sending/acks.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>

namespace gossamer::bridge {
namespace {

constexpr lane_index only_lane{};
constexpr std::string_view data_key = "data";

/// Stands in for a session that has closed.
class closed_session final : public engine_session {
 public:
  explicit closed_session(const engine_session& of)
      : home_(of.home()),
        id_(of.id()),
        revision_(of.revision()),
        transport_(of.transport()),
        handshake_(of.handshake()),
        account_(of.account()) {}

  [[nodiscard]] lane& home() const override { return home_; }
  [[nodiscard]] const session_id& id() const override { return id_; }
  [[nodiscard]] int revision() const override { return revision_; }
  [[nodiscard]] transport_kind transport() const override { return transport_; }
  [[nodiscard]] std::shared_ptr<const handshake_info> handshake() const override {
    return handshake_;
  }
  [[nodiscard]] detail::account_id account() const override { return account_; }
  send_status send(std::span<const shared_frame> /*frames*/) override {
    return send_status::closed;
  }
  [[nodiscard]] bool ready_for_volatile() const override { return false; }
  [[nodiscard]] std::size_t queued_bytes() const override { return 0; }
  void check_budget() override {}
  void close(disconnect_reason /*reason*/) override {}

 private:
  lane& home_;
  session_id id_;
  int revision_;
  transport_kind transport_;
  std::shared_ptr<const handshake_info> handshake_;
  detail::account_id account_;
};

void accept_any_name(std::string_view, const handshake&, const std::function<void(bool)>& answer) {
  answer(true);
}

}  // namespace

struct app_sockets::mirror final : detail::socket_owner {
  mirror(app_sockets& its_owner, std::uint64_t its_number, std::uint64_t its_session)
      : owner(its_owner), number(its_number), session(its_session) {}

  void disconnect(detail::socket_core& /*socket*/, bool close) override {
    owner.report_rooms();
    owner.link_.send(to_app::disconnect{number, close});
    owner.end(*this, disconnect_reason::server_namespace_disconnect);
  }
  void replace() override { core->session->close(disconnect_reason::transport_close); }

  app_sockets& owner;
  const std::uint64_t number;
  const std::uint64_t session;
  detail::socket_core* core = nullptr;
  std::uint64_t change_count = 0;
  bool is_saved = false;
  std::unique_ptr<detail::return_ticket> ticket;  // from its claim until it is attached
  std::shared_ptr<engine_session> closed;
};

app_sockets::app_sockets(app_link& link, detail::server_core& server)
    : link_(link),
      server_(server),
      parent_(server.of(detail::nsp_matcher(accept_any_name))),
      sessions_(link, server.counts(only_lane), *this) {}

app_sockets::~app_sockets() = default;

detail::nsp_core& app_sockets::enter(std::string_view name) {
  detail::nsp_core* const found = server_.enter_child(parent_, name, {}).child;
  GOSSAMER_CHECK(found != nullptr);  // There is one lane, and no limit that memory could reach.
  return *found;
}

app_sockets::mirror* app_sockets::find(std::uint64_t number) const {
  const auto found = all_.find(number);
  return found == all_.end() ? nullptr : found->second.get();
}

// -- the beginning --------------------------------------------------------------------------------

app_sockets::mirror& app_sockets::add(std::uint64_t number, std::uint64_t session,
                                      detail::nsp_core& entered) {
  app_session& of = *sessions_.find(session);
  mirror& made = *(all_[number] = std::make_unique<mirror>(*this, number, session));
  entered.observer = this;
  made.core = &detail::make_socket_actor(entered, made, of.engine);
  server_.enlist(*made.core);
  of.sockets.push_back(number);
  return made;
}

void app_sockets::execute(const from_app::attach& m) {
  if (sessions_.find(m.session) == nullptr) return;
  mirror* const claimed = find(m.socket);
  if (claimed != nullptr && claimed->ticket == nullptr) return;
  detail::socket_core& socket =
      *(claimed != nullptr ? *claimed : add(m.socket, m.session, enter(m.nsp))).core;
  std::optional<detail::recovery::resumed_session> back;
  if (claimed != nullptr) {
    back = server_.recovering->resume(socket, *std::exchange(claimed->ticket, nullptr));
    // The session has ended while middleware decided. The client's next attempt begins anew.
    if (!back) return socket.session->close(disconnect_reason::forced_close);
  } else if (socket.session->revision() != 3) {
    socket.id = socket_id::parse(m.id).value_or(socket.id);
    const auto pid = session_id::parse(m.pid);
    if (pid && server_.recovering != nullptr)
      server_.recovering->begin(socket, detail::ticket_of(m.ticket).offset, *pid);
  }
  socket.state = detail::socket_state::connected;
  socket.nsp.add(socket);
  detail::counts_of(socket).sockets_admitted.add();
  is_own_change_ = true;
  if (!m.rooms.empty()) (void)detail::join(socket.ref(), m.rooms);
  is_own_change_ = false;
  if (!back) return;
  detail::counts_of(socket).events_sent.add(back->missed.size());
  for (const auto& event : back->missed) socket.send(event->frames.frames());
}

void app_sockets::execute(const from_app::claim& m) {
  const auto presented = detail::ticket_of(m.ticket);
  const app_session* const of = sessions_.find(m.session);
  if (!presented.pid || server_.recovering == nullptr || of == nullptr)
    return link_.send(to_app::claimed{m.socket});
  // A first CONNECT may have lain unread in a blocked application, while its client went elsewhere.
  const detail::return_ticket ticket{*presented.pid, presented.offset,
                                     of->sockets.empty() ? of->opened_at : of->engine.home().now()};
  detail::nsp_core& nsp = enter(m.nsp);
  const auto is_waiting = [this, session = m.session] {
    return sessions_.find(session) != nullptr;
  };
  const auto done = [=, this, &nsp, number = m.socket, session = m.session](bool is_found) {
    if (is_found && is_waiting()) {
      mirror& made = add(number, session, nsp);
      made.ticket = std::make_unique<detail::return_ticket>(ticket);
      return offer(made);
    }
    if (is_found) server_.recovering->give_up(only_lane, ticket.pid);
    server_.leave(nsp);
    link_.send(to_app::claimed{number});
  };
  server_.recovering->claim(nsp, only_lane, ticket, is_waiting, done);
}

void app_sockets::offer(mirror& returning) {
  detail::socket_core& socket = *returning.core;
  server_.recovering->prepare(socket, returning.ticket->pid);
  to_app::claimed answer{returning.number, socket.id.text()};
  const auto rooms = server_.recovering->rooms_of(only_lane, returning.ticket->pid);
  for (const auto& room : rooms) answer.rooms.push_back(room->name());
  if (const auto* const data = socket.extra().data[data_key].if_string()) answer.data = *data;
  link_.send(std::move(answer));
  socket.extras.reset();
}

// -- the end --------------------------------------------------------------------------------------

void app_sockets::on_heartbeat(const app_session& session, bool is_pong) {
  if (server_.recovering == nullptr) return;
  for (const std::uint64_t number : session.sockets) {
    const detail::socket_core& socket = *find(number)->core;
    if (socket.is_open())
      is_pong ? server_.recovering->ponged(socket) : server_.recovering->pinged(socket);
  }
}

void app_sockets::on_close(const app_session& session) {
  if (session.sockets.empty()) return;
  const auto closed = std::make_shared<closed_session>(session.engine);
  for (const std::uint64_t number : session.sockets) {
    mirror& one = *find(number);
    one.closed = closed;
    one.core->session = closed.get();
    if (one.core->is_open()) one.core->ending = detail::socket_ending::close_connection;
    if (one.core->state == detail::socket_state::connecting)
      end(one, disconnect_reason::transport_close);
  }
}

void app_sockets::execute(const from_app::save& m) {
  mirror* const of = find(m.socket);
  if (of == nullptr) return;
  of->core->extra().data[data_key] = m.data;
  of->is_saved = true;
}

void app_sockets::execute(const from_app::detach& m) {
  if (mirror* const which = find(m.socket))
    end(*which, std::min(m.reason, disconnect_reason::server_namespace_disconnect));
}

void app_sockets::end(mirror& which, disconnect_reason reason) {
  const auto owned = all_.extract(which.number);
  if (app_session* const of = sessions_.find(which.session)) {
    std::erase(of->sockets, which.number);
    of->was_disconnected = reason == disconnect_reason::server_namespace_disconnect;
  }
  detail::recovery* const sessions = server_.recovering;
  const bool lacks_data = sessions != nullptr && !which.is_saved &&
                          which.core->state == detail::socket_state::connected;
  const session_id pid = lacks_data ? sessions->pid_of(*which.core) : session_id();
  detail::end_socket(*which.core, reason);
  if (lacks_data) sessions->discard(only_lane, pid);
  changed_.erase(which.number);
}

void app_sockets::end_all() {
  sessions_.close_all(disconnect_reason::server_shutting_down);
  while (!all_.empty()) end(*all_.begin()->second, disconnect_reason::server_shutting_down);
}

// -- rooms ----------------------------------------------------------------------------------------

void app_sockets::execute(from_app::change_rooms& m) {
  mirror* const of = find(m.socket);
  if (of == nullptr) return;
  ++of->change_count;
  is_own_change_ = true;
  (void)(m.joins ? detail::join : detail::leave)(of->core->ref(), std::move(m.rooms));
  is_own_change_ = false;
}

void app_sockets::execute(const from_app::ask_rooms& m) {
  if (const mirror* const of = find(m.socket)) send_rooms(*of, true);
}

void app_sockets::note_change(const detail::socket_core& socket) {
  if (is_own_change_) return;
  changed_.insert(static_cast<const mirror*>(socket.owner)->number);
  link_.request_turn();
}

void app_sockets::report_rooms() {
  for (const std::uint64_t number : std::exchange(changed_, {})) send_rooms(*find(number), false);
}

void app_sockets::send_rooms(const mirror& of, bool is_answer) {
  to_app::socket_rooms list{of.number, of.change_count, is_answer};
  for (const auto& one : of.core->memberships()) list.rooms.push_back(one.where->name());
  link_.send(std::move(list));
}

// -- the events of other nodes --------------------------------------------------------------------

void app_sockets::execute(const from_app::watch& m) {
  const mirror* const which = find(m.socket);
  if (which == nullptr || which->core->watches_outgoing || server_.nodes == nullptr) return;
  const auto tell = [this, number = m.socket](const auto&, auto, const args_view& event) {
    if (!link_.is_executing()) send_outgoing(number, event.attachments());
  };
  (void)detail::on_any_outgoing(which->core->ref(), tell, detail::position::last);
}

void app_sockets::send_outgoing(std::uint64_t number, std::span<const bytes> frames) {
  if (link_.is_full()) return server_.on_gap({gap_cause::blocked_lane, {}, false}, 0);
  to_app::outgoing event{number};
  if (!std::ranges::equal(frames, last_outgoing_)) {
    last_outgoing_.assign(frames.begin(), frames.end());
    for (const bytes& one : frames) event.frames.push_back(one.view());
  }
  link_.send(std::move(event));
}

void app_sockets::execute(const from_app::client_ack& m) {
  const mirror* const from = find(m.socket);
  if (from == nullptr) return;
  const bytes payload(m.payload);
  socketio::packet answer;
  answer.id = m.ack_id;
  answer.args = args_view("null", 1, {&payload, 1});
  detail::dispatch_ack(*from->core, answer);
}

}  // namespace gossamer::bridge
