// Keeps a native socket, a mirror, for each Socket.IO socket of the application. Recovery means
// Socket.IO's connection state recovery, and a ticket is the private id and offset that a returning
// client presents. A session's gate may hold (delay) its packets after a join, or divert them
// through the application.
#include "gateway/program/npm_child/app_sockets.hpp"

#include "actors/client/client_core.hpp"
#include "actors/client/end_socket.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/sending/acks.hpp"
#include "actors/sending/lane_event.hpp"
#include "actors/socketio/read_back.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <ranges>

namespace gossamer::npm_child {
namespace {

constexpr lane_index only_lane{};
constexpr std::string_view data_key = "data";
constexpr std::string_view stays_key = "stays";
/// Workers that broadcast the same events with `io.local` are assumed to lag behind each other by
/// less than this time.
constexpr seconds feed_lag_max{60};

void accept_any_name(std::string_view, const handshake&, const std::function<void(bool)>& answer) {
  answer(true);
}

void set_user(detail::socket_core& socket, std::string_view user) {
  socket.session->charge_to(user_account(user));
  socket.extra().data["user"] = user;  // Traces read the user from the socket's data.
}

void trace_delivery(const detail::socket_core& socket, const socketio::frame_set& frames) {
  if (detail::socket_tracer* const tracer = socket.nsp.server().tracer)
    tracer->on_sent(socket, frames);
}

}  // namespace

struct app_sockets::mirror final : detail::socket_owner {
  mirror(app_sockets& sockets, std::uint64_t socket_number, std::uint64_t session_number)
      : owner(sockets),
        number(socket_number),
        session(session_number),
        gate(owner.sessions_.find(session)->gate) {}

  // Handles another node's command to disconnect. The socket gets no more events of other nodes,
  // but ends only when the application detaches it.
  void disconnect(detail::socket_core& socket, bool close) override {
    socket.ending = std::max(socket.ending, detail::socket_ending::disconnect);
    owner.reports_.add(number, socket,
                       close ? command_kind::disconnect_and_close : command_kind::disconnect);
  }
  void replace() override { gate->close(disconnect_reason::transport_close); }

  app_sockets& owner;
  const std::uint64_t number;
  const std::uint64_t session;
  const std::shared_ptr<session_gate> gate;
  detail::socket_core* core = nullptr;
  bool is_saved = false;
  // The ticket of a returning client, from its `claim` until its `attach`.
  std::unique_ptr<detail::return_ticket> ticket;
  // The rooms that the application has been told of meanwhile, sorted by their addresses.
  std::vector<rooms::room_ptr> offered_rooms;
};

app_sockets::app_sockets(app_link& link, detail::server_core& server, tracing::recorder& traces,
                         bool has_default_parser)
    : link_(link),
      server_(server),
      traces_(traces),
      parent_(server.of(detail::nsp_matcher(accept_any_name))),
      home_(server.lanes().at(only_lane)),
      reports_(link),
      sessions_({link, home_, reports_, server.recovering != nullptr}, server.counts(only_lane),
                *this),
      local_events_(feed_lag_max) {
  server.lets_leave_own_room = true;
  server.on_command = [this](const auto&, const name_list& rooms) {
    reports_.begin_command(rooms);
  };
  if (server.recovering == nullptr) return;
  server.recovering->has_events_without_offsets = !has_default_parser;
  server.recovering->may_change_node = [this](const auto& nsp, const socket_id& id, auto rooms,
                                              const boost::json::object& data) {
    return !data.contains(stays_key) && !has_local_events(nsp, id, rooms);
  };
}

app_sockets::~app_sockets() = default;

detail::nsp_core& app_sockets::enter(std::string_view name) {
  detail::nsp_core* const nsp = server_.enter_child(parent_, name, {}).child;
  // This cannot fail: there is one thread, and memory would end before the limit of namespaces.
  GOSSAMER_CHECK(nsp != nullptr);
  return *nsp;
}

app_sockets::mirror* app_sockets::find(std::uint64_t number) const {
  const auto found = mirrors_.find(number);
  return found == mirrors_.end() ? nullptr : found->second.get();
}

// -- the beginning --------------------------------------------------------------------------------

app_sockets::mirror& app_sockets::add(std::uint64_t number, std::uint64_t session,
                                      detail::nsp_core& nsp) {
  app_session& session_state = *sessions_.find(session);
  mirror& new_mirror = *(mirrors_[number] = std::make_unique<mirror>(*this, number, session));
  nsp.observer = this;
  new_mirror.core = &detail::make_socket_actor(nsp, new_mirror, *new_mirror.gate);
  server_.enlist(*new_mirror.core);
  session_state.sockets.push_back(number);
  return new_mirror;
}

void app_sockets::execute(const from_app::attach& message) {
  if (sessions_.find(message.session) == nullptr) return;
  mirror* const claimed = find(message.socket);
  if (claimed != nullptr && claimed->ticket == nullptr) return;
  const mirror& admitted =
      claimed != nullptr ? *claimed : add(message.socket, message.session, enter(message.nsp));
  detail::socket_core& socket = *admitted.core;
  std::optional<detail::recovery::resumed_session> resumed_state;
  if (claimed != nullptr) {
    resumed_state = server_.recovering->resume(socket, *std::exchange(claimed->ticket, nullptr));
    // The saved session has ended while middleware decided. The client's next attempt begins anew.
    if (!resumed_state) return socket.session->close(disconnect_reason::forced_close);
  } else if (socket.session->revision() != 3) {
    socket.id = socket_id::parse(message.id).value_or(socket.id);
    const auto pid = session_id::parse(message.pid);
    if (pid && server_.recovering != nullptr)
      server_.recovering->begin(socket, detail::ticket_of(message.ticket).offset, *pid);
  }
  // If the application has another id than the mirror, the room of that id is an ordinary room.
  socket.has_left_own_room = message.id != socket.id.text();
  socket.state = detail::socket_state::connected;
  socket.nsp.add(socket);
  detail::counts_of(socket).sockets_admitted.add();
  if (!message.user.empty()) set_user(socket, message.user);
  detail::trace_step(socket, detail::socket_step::connect);
  hold(admitted, message.id);
  is_own_change_ = true;
  if (!message.rooms.empty()) (void)detail::join(socket.ref(), message.rooms);
  is_own_change_ = false;
  if (!resumed_state) return;
  join_later_rooms(*claimed, resumed_state->rooms);
  detail::counts_of(socket).events_sent.add(resumed_state->missed.size());
  for (const auto& event : resumed_state->missed) {
    trace_delivery(socket, event->frames);
    socket.send(event->frames.frames());
  }
}

void app_sockets::join_later_rooms(mirror& returning, std::span<const rooms::room_ptr> rooms) {
  const auto offered_rooms = std::exchange(returning.offered_rooms, {});
  name_list names;
  for (const auto& room : rooms) {
    if (!std::ranges::binary_search(offered_rooms, room.get(), {}, &rooms::room_ptr::get))
      names.emplace_back(room->name());
  }
  if (names.empty()) return;
  reports_.begin_command({});
  (void)detail::join(returning.core->ref(), std::move(names));
}

void app_sockets::execute(const from_app::claim& message) {
  const auto presented = detail::ticket_of(message.ticket);
  const app_session* const session_state = sessions_.find(message.session);
  if (!presented.pid || server_.recovering == nullptr || session_state == nullptr)
    return link_.send(to_app::claimed{message.socket});
  // A first CONNECT may have lain unread in a blocked application, while its client went elsewhere.
  // So its ticket has the time at which the session opened.
  const detail::return_ticket ticket{
      *presented.pid, presented.offset,
      session_state->sockets.empty() ? session_state->opened_at : home_.now()};
  detail::nsp_core& nsp = enter(message.nsp);
  const auto is_waiting = [this, session = message.session] {
    return sessions_.find(session) != nullptr;
  };
  const auto done = [=, this, &nsp, number = message.socket,
                     session = message.session](bool is_found) {
    if (is_found && is_waiting()) {
      mirror& new_mirror = add(number, session, nsp);
      new_mirror.ticket = std::make_unique<detail::return_ticket>(ticket);
      return offer(new_mirror);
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
  returning.offered_rooms = server_.recovering->rooms_of(only_lane, returning.ticket->pid);
  for (const auto& room : returning.offered_rooms) answer.rooms.push_back(room->name());
  std::ranges::sort(returning.offered_rooms, {}, &rooms::room_ptr::get);
  if (const auto* const data = socket.extra().data[data_key].if_string()) answer.data = *data;
  link_.send(std::move(answer));
  socket.extras.reset();
}

// -- the end --------------------------------------------------------------------------------------

void app_sockets::on_heartbeat(const app_session& session, bool is_pong) {
  // Recovery takes a pong as proof that the packets before its ping have arrived. A ping overtakes
  // the packets that the gate holds or diverts, or that are on their way to the child that has a
  // guest's connection. Such a ping is not reported.
  if (session.is_guest) return;
  if (server_.recovering == nullptr || (!is_pong && !session.gate->is_direct())) return;
  for (const std::uint64_t number : session.sockets) {
    const detail::socket_core& socket = *find(number)->core;
    if (!socket.is_open()) continue;
    if (is_pong) {
      server_.recovering->ponged(socket);
    } else {
      server_.recovering->pinged(socket);
    }
  }
}

// A connected mirror outlives its session until the application detaches it, because recovery needs
// the data that the application saves first. Meanwhile `ending` stops its output, and tells
// recovery that the session may soon be away. A mirror that is still connecting has nothing to
// save, so it ends at once.
void app_sockets::on_close(const app_session& session) {
  for (const std::uint64_t number : session.sockets) {
    mirror& target = *find(number);
    if (target.core->is_open()) target.core->ending = detail::socket_ending::close_connection;
    if (target.core->state == detail::socket_state::connecting)
      end(target, disconnect_reason::transport_close);
  }
}

void app_sockets::execute(const from_app::save& message) {
  mirror* const target = find(message.socket);
  if (target == nullptr) return;
  target->core->extra().data[data_key] = message.data;
  if (!message.may_move) target->core->extra().data[stays_key] = true;
  target->is_saved = true;
}

void app_sockets::execute(const from_app::detach& message) {
  mirror* const target = find(message.socket);
  if (target == nullptr) return;
  const auto& extras = target->core->extras;
  const bool may_have_moved =
      serves_moves_ && message.reason == disconnect_reason::client_namespace_disconnect;
  if (may_have_moved && extras != nullptr && !extras->acks.empty()) {
    link_.send(to_app::acks_kept{message.socket, extras->acks.ids()});
    kept_acks_[message.socket] = std::exchange(extras->acks, {});
  }
  end(*target, known_reason(message.reason));
}

// Ends a mirror. Its state is kept for recovery only if the application has saved the socket's
// data.
void app_sockets::end(mirror& target, disconnect_reason reason) {
  const auto owned = mirrors_.extract(target.number);
  if (app_session* const session = sessions_.find(target.session)) {
    std::erase(session->sockets, target.number);
    session->was_disconnected = reason == disconnect_reason::server_namespace_disconnect;
  }
  detail::recovery* const sessions = server_.recovering;
  const bool lacks_data = sessions != nullptr && !target.is_saved &&
                          target.core->state == detail::socket_state::connected;
  const session_id pid = lacks_data ? sessions->pid_of(*target.core) : session_id();
  target.offered_rooms.clear();  // Rooms must not outlive their namespace.
  detail::end_socket(*target.core, reason);
  if (lacks_data) sessions->discard(only_lane, pid);
  reports_.forget(target.number);
}

void app_sockets::end_all() {
  sessions_.stop_accepting();
  sessions_.close_all(disconnect_reason::server_shutting_down);
  while (!mirrors_.empty()) end(*mirrors_.begin()->second, disconnect_reason::server_shutting_down);
  while (!kept_acks_.empty()) execute(from_app::drop_acks{kept_acks_.begin()->first});
}

// -- rooms ----------------------------------------------------------------------------------------

void app_sockets::execute(const from_app::change_room& message) {
  reports_.count_own_change();
  const mirror* const member = find(message.socket);
  if (member == nullptr) return;
  is_own_change_ = true;
  if (message.joins) {
    (void)detail::join(member->core->ref(), {std::string(message.room)});
  } else {
    (void)detail::leave(member->core->ref(), {std::string(message.room)});
  }
  is_own_change_ = false;
}

void app_sockets::on_joined(detail::socket_core& socket, std::string_view room) {
  const auto& member = *static_cast<const mirror*>(socket.owner);
  hold(member, room);
  if (!is_own_change_) reports_.add(member.number, socket, command_kind::join, room);
}

void app_sockets::on_left(detail::socket_core& socket, std::string_view room) {
  const auto& member = *static_cast<const mirror*>(socket.owner);
  if (!is_own_change_) reports_.add(member.number, socket, command_kind::leave, room);
}

// Delays the session's packets after a join. Its client could otherwise make another node emit to
// the room before that node knows of the join.
void app_sockets::hold(const mirror& joiner, std::string_view room) {
  if (server_.nodes == nullptr || server_.nodes->is_alone()) return;
  if (new_joins_.empty()) (void)home_.post([this] { confirm_joins(); });
  join_round& joins = new_joins_[joiner.number];
  if (joins.gate == nullptr)
    joins = {++last_round_, joiner.gate, std::string(joiner.core->nsp.name())};
  joins.rooms.emplace_back(room);
  joins.gate->hold(joins.number);
}

// Releases each held session once the other nodes know its joins of this turn. A node that does not
// confirm them in time reports any later loss.
void app_sockets::confirm_joins() {
  const auto is_same = [](const join_round& left, const join_round& right) {
    return left.nsp == right.nsp && left.rooms == right.rooms;
  };
  const auto rounds = std::exchange(new_joins_, {});
  // The sockets of one command share a request.
  for (const auto group : rounds | std::views::values | std::views::chunk_by(is_same)) {
    std::vector<std::pair<std::shared_ptr<session_gate>, std::uint64_t>> holds;
    for (const join_round& joins : group) holds.emplace_back(joins.gate, joins.number);
    server_.nodes->when_joined(group.front().nsp, group.front().rooms,
                               [holds = std::move(holds)](const name_list&) {
                                 for (const auto& [gate, round] : holds) gate->release(round);
                               });
  }
}

// -- events ---------------------------------------------------------------------------------------

// A socket that another node has disconnected still gets the event, because the application has not
// disconnected it yet.
void app_sockets::execute(const from_app::deliver& message) {
  const socketio::frame_set frames = frames_of(message.packet);
  std::optional<detail::lane_event> event;
  for (const std::uint64_t number : message.sockets) {
    const mirror* const receiver = find(number);
    if (receiver == nullptr || receiver->core->state != detail::socket_state::connected) continue;
    if (!event) event.emplace(server_.recovering, receiver->core->nsp, only_lane, frames, 0);
    if (!event->record(*receiver->core)) continue;
    server_.counts(only_lane).events_sent.add();
    trace_delivery(*receiver->core, frames);
    if (receiver->gate->send(event->frames().frames()) == send_status::over_limit)
      receiver->gate->check_budget();
  }
}

void app_sockets::note_local_event(const socket_selection& receivers) {
  if (server_.recovering == nullptr || server_.services == nullptr) return;
  if (receivers.rooms.empty()) local_events_.add(receivers.nsp, std::nullopt, home_.now());
  for (const std::string& room : receivers.rooms)
    local_events_.add(receivers.nsp, room, home_.now());
}

bool app_sockets::has_local_events(const detail::nsp_core& nsp, const socket_id& id,
                                   std::span<const rooms::room_ptr> rooms) const {
  const auto has_events = [&](std::optional<std::string_view> room) {
    return local_events_.has(nsp.name(), room, home_.now());
  };
  return has_events(std::nullopt) || has_events(id.text()) ||
         std::ranges::any_of(rooms, [&](const auto& room) { return has_events(room->name()); });
}

void app_sockets::execute(const from_app::client_ack& message) {
  const bytes payload(message.payload);
  socketio::packet answer;
  answer.id = message.ack_id;
  answer.args = args_view("null", 1, {&payload, 1});
  if (const mirror* const sender = find(message.socket))
    return detail::dispatch_ack(*sender->core, answer);
  const auto entry = kept_acks_.find(message.socket);
  if (entry == kept_acks_.end()) return;
  if (const auto handler = entry->second.complete(message.ack_id)) (*handler)(answer.args.keep());
}

bool app_sockets::owes_ack(std::uint64_t session_number) const {
  const app_session* const session = sessions_.find(session_number);
  return session != nullptr && std::ranges::any_of(session->sockets, [this](auto number) {
           const auto& extras = find(number)->core->extras;
           return extras != nullptr && !extras->acks.empty();
         });
}

// -- sockets that move between workers ------------------------------------------------------------

void app_sockets::serve_moves() {
  serves_moves_ = true;
  server_.on_removal = [this](const cluster::message* message) {
    std::optional<cluster::message> removal;
    if (message != nullptr) removal = *message;
    (void)home_.post([this, removal = std::move(removal)] { report_removal(removal); });
  };
}

// While the link is full, the notes of moves are refused too.
void app_sockets::report_removal(const std::optional<cluster::message>& removal) {
  if (link_.is_full()) return;
  const auto selection_of = [](const auto& command) {
    return socket_selection{command.nsp, command.receivers.rooms, command.receivers.except};
  };
  if (!removal) {
    reports_.begin_command({});  // This sends the changes of the command that has ended.
    link_.send(to_app::removal_ends{});
  } else if (const auto* const leave = std::get_if<cluster::sockets_leave>(&*removal)) {
    link_.send(to_app::removal_begins{selection_of(*leave), command_kind::leave, leave->rooms});
  } else if (const auto* const kick = std::get_if<cluster::sockets_disconnect>(&*removal)) {
    const auto kind = kick->close ? command_kind::disconnect_and_close : command_kind::disconnect;
    link_.send(to_app::removal_begins{selection_of(*kick), kind});
  }
}

void app_sockets::execute(const from_app::drop_acks& message) {
  const auto entry = kept_acks_.extract(message.socket);
  if (!entry) return;
  for (const auto& handler : entry.mapped().drain()) handler(make_error_code(errc::disconnected));
}

void app_sockets::expire_acks(time_point now) {
  for (auto& [number, acks] : kept_acks_) {
    for (const auto& handler : acks.expire(now)) handler(make_error_code(errc::ack_timeout));
  }
  std::erase_if(kept_acks_, [](const auto& entry) { return entry.second.empty(); });
}

// -- users and traces -----------------------------------------------------------------------------

// A trace of this user could not recognise the socket at its connect, so the trace gets the
// socket's first line now.
void app_sockets::execute(const from_app::name_user& message) {
  const mirror* const target = find(message.socket);
  if (target == nullptr) return;
  const bool was_followed = traces_.follows(*target->core);
  set_user(*target->core, message.user);
  if (was_followed || !traces_.follows(*target->core)) return;
  detail::trace_step(*target->core, message.is_connecting ? detail::socket_step::connect
                                                          : detail::socket_step::user);
}

void app_sockets::execute(const from_app::received& message) {
  if (const mirror* const sender = find(message.socket))
    traces_.add_received(*sender->core, message.name, message.items, message.size_bytes);
}

void app_sockets::execute(const from_app::refusal& message) {
  if (!traces_.has_watches()) return;
  trace_note note{"refusal", std::string(message.user), std::string(message.id)};
  if (message.nsp != "/") note.details["nsp"] = message.nsp;
  if (const app_session* const session = sessions_.find(message.session))
    note.details["address"] = session->gate->handshake()->address();
  note.details["reason"] = message.reason;
  traces_.add(note);
}

bool app_sockets::is_traced(const app_session& session) const {
  return traces_.has_watches() && std::ranges::any_of(session.sockets, [this](auto number) {
           return traces_.follows(*find(number)->core);
         });
}

// A diverted session (session_gate.hpp) is skipped. Its broadcasts return from the application
// through this function, and have been traced already.
void app_sockets::trace_sent(const app_session& session, const socketio::frame_set& frames,
                             bool is_dropped) const {
  detail::socket_tracer& tracer = traces_;
  const auto packet = socketio::read_back(frames, nullptr);
  if (!packet || packet->type != packet_type::event || session.gate->is_diverted()) return;
  for (const std::uint64_t number : session.sockets) {
    const detail::socket_core& socket = *find(number)->core;
    const std::string_view name = socket.nsp.name();
    if (name.substr(0, name.find(',')) != packet->nsp) continue;
    if (is_dropped) return tracer.on_dropped(socket, frames, "volatile");
    tracer.on_sent(socket, frames);
  }
}

}  // namespace gossamer::npm_child
