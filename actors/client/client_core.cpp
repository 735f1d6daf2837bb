#include "actors/client/client_core.hpp"

#include "actors/client/client_core_parts.hpp"
#include "actors/client/end_socket.hpp"
#include "actors/handlers/dispatch.hpp"
#include "actors/handlers/room_events.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/acks.hpp"
#include "actors/socketio/connect_query.hpp"
#include "gossamer/ack.hpp"
#include "gossamer/json_string.hpp"
#include "gossamer/waiting.hpp"

#include <algorithm>
#include <iterator>

namespace gossamer::detail {
namespace {

args auth_of_query(std::string_view query) {
  return query.empty() ? args() : args(socketio::query_as_json(query), 1);
}

args auth_of_payload(const socketio::packet& packet) {
  if (!packet.args.empty()) return packet.args.keep();
  return packet.payload.empty() ? args() : args(packet.payload, 1);
}

}  // namespace

client_core::client_core(acceptor& from, engine_session& session)
    : acceptor_(from), session_(session), guard_(std::make_unique<join_guard>(*this)) {
  auto& home = session_.home();
  guard_->opened_at = home.now();
  home.arm(*guard_, home.now() + server().options().connect_timeout);
}

client_core::~client_core() {
  if (more_ != nullptr && more_->self != nullptr) *more_->self = nullptr;
}

// -- the namespaces of this client ----------------------------------------------------------------

client_core::cold_state& client_core::more() {
  if (more_ == nullptr) more_ = std::make_unique<cold_state>();
  return *more_;
}

std::shared_ptr<client_core*> client_core::self() {
  auto& known = more().self;
  if (known == nullptr) known = std::make_shared<client_core*>(this);
  return known;
}

void client_core::add(entry joining) {
  if (!first_.used()) {
    first_ = std::move(joining);
    return;
  }
  more().entries.push_back(std::move(joining));
}

// The last one moves into the gap.
void client_core::erase(entry& which) {
  if (more_ == nullptr || more_->entries.empty()) {
    which = {};
    return;
  }
  auto moved = std::move(more_->entries.back());
  const bool is_last = &which == &more_->entries.back();
  more_->entries.pop_back();
  if (!is_last) which = std::move(moved);
}

std::size_t client_core::entry_count() const {
  return (first_.used() ? 1U : 0U) + (more_ == nullptr ? 0U : more_->entries.size());
}

client_core::entry& client_core::last() {
  return more_ != nullptr && !more_->entries.empty() ? more_->entries.back() : first_;
}

std::string_view client_core::name_of(const entry& one) const {
  return one.socket != nullptr ? std::string_view(one.socket->nsp.name()) : one.pending->nsp;
}

client_core::entry* client_core::find(std::string_view nsp) {
  if (first_.used() && name_of(first_) == nsp) return &first_;
  if (more_ == nullptr) return nullptr;
  for (auto& one : more_->entries) {
    if (name_of(one) == nsp) return &one;
  }
  return nullptr;
}

void client_core::on_text(std::string_view message) {
  const callback_scope scope(session_.home());
  if (server().parser() != nullptr) return take(decode_with(&socketio::decode_text, message));
  const auto before = decoder_.held_bytes();
  auto packet = decoder_.on_text(message, decoding());
  hold_unfinished(before);
  take(std::move(packet));
}

void client_core::on_binary(bytes message) {
  const callback_scope scope(session_.home());
  if (server().parser() != nullptr) return take(decode_with(&socketio::decode_binary, message));
  const auto before = decoder_.held_bytes();
  auto packet = decoder_.on_binary(std::move(message));
  hold_unfinished(before);
  take(std::move(packet));
}

void client_core::on_ping() {
  tell_recovery(&recovery::pinged);
}

void client_core::on_pong() {
  tell_recovery(&recovery::ponged);
}

void client_core::tell_recovery(void (recovery::*what)(const socket_core&)) {
  if (server().recovering == nullptr) return;
  const auto tell = [&](const entry& one) {
    // A pong must not confirm the events that a socket with an ending has not got.
    if (one.socket != nullptr && one.socket->ending == socket_ending::none)
      (server().recovering->*what)(*one.socket);
  };
  tell(first_);
  if (more_ != nullptr) std::ranges::for_each(more_->entries, tell);
}

// The payload of a CONNECT stays with its socket, so what exceeds any real token counts too.
std::size_t client_core::pending_input_bytes() const {
  constexpr std::size_t free_auth_bytes = 16U << 10U;
  std::size_t events = 0;
  std::size_t auth = 0;
  const auto add_waiting = [&](const entry& one) {
    if (one.pending != nullptr) auth += one.pending->auth.items().size();
    const socket_extras* const extras = one.socket == nullptr ? nullptr : one.socket->extras.get();
    if (extras == nullptr) return;
    auth += extras->auth.items().size();
    if (extras->ordered != nullptr) events += extras->ordered->waiting_bytes;
  };
  add_waiting(first_);
  if (more_ != nullptr) std::ranges::for_each(more_->entries, add_waiting);
  return events + auth - std::min(auth, free_auth_bytes);
}

// The members of a room share its cost.
std::size_t client_core::room_bytes() const {
  std::size_t sum = 0;
  const auto add_rooms = [&sum](const entry& one) {
    if (one.socket == nullptr) return;
    for (const rooms::membership& in : one.socket->memberships())
      sum += in.where->size_bytes() / in.where->member_count();
  };
  add_rooms(first_);
  if (more_ != nullptr) std::ranges::for_each(more_->entries, add_rooms);
  return sum - std::min(sum, socket_core::free_room_bytes);
}

void client_core::hold_unfinished(std::size_t before) {
  const auto now = decoder_.held_bytes();
  if (now != before)
    acceptor_.hold_unfinished(session_.home().index(), *this, session_.account(), now);
}

void client_core::give_way() {
  fail(make_error_code(socketio::errc::too_many_attachments));
}

// In protocol 4 a query may follow the namespace.
socketio::decoder_options client_core::decoding() const {
  socketio::decoder_options how;
  how.attachments_max = server().options().attachments_max;
  if (session_.revision() == 3) how.namespace_bytes_max += socketio::connect_query_bytes_max;
  return how;
}

// The parser's memory is in `more_`, because few clients need any.
template <class Decode, class Message>
result<std::optional<socketio::packet>> client_core::decode_with(Decode decode,
                                                                 const Message& message) {
  parser_memory_ptr memory;
  if (more_ != nullptr) memory = std::move(more_->unfinished);
  auto packet = decode(*server().parser(), message, memory);
  if (memory != nullptr) more().unfinished = std::move(memory);
  return packet;
}

void client_core::take(result<std::optional<socketio::packet>> packet) {
  if (!packet) return fail(packet.error());
  if (*packet) handle(**packet);
}

/// A client that never reads must not collect answers without a limit. The check comes in a later
/// delivery, because it may end this object.
void client_core::send(const socketio::frame_set& frames) {
  if (session_.send(frames.frames()) != send_status::over_limit) return;
  if (std::exchange(more().checks_budget, true)) return;
  (void)session_.home().post([self = self(), &home = session_.home()] {
    if (*self == nullptr) return;
    const callback_scope scope(home);
    (*self)->more().checks_budget = false;
    (*self)->session_.check_budget();
  });
}

void client_core::fail(const error_code& why) {
  server().log().debug("client refused address={} reason={}", session_.handshake()->address(),
                       why.message());
  session_.close(disconnect_reason::forced_close);
}

void client_core::handle(socketio::packet& packet) {
  using socketio::packet_type;
  const bool old = session_.revision() == 3;
  const auto query = old ? socketio::take_query(packet.nsp) : std::string_view();
  if (packet.nsp.size() > limits::namespace_bytes_max) {
    return fail(make_error_code(socketio::errc::namespace_too_long));
  }
  if (packet.type == packet_type::connect) {
    return handle_connect(packet.nsp, old ? auth_of_query(query) : auth_of_payload(packet));
  }
  const auto* found = find(packet.nsp);
  if (found == nullptr && is_late(packet.nsp)) {
    return server().counts(session_.home().index()).late_packets.add();
  }
  if (found == nullptr || found->socket == nullptr ||
      found->socket->state != socket_state::connected) {
    return fail(make_error_code(errc::disconnected));
  }
  auto& socket = *found->socket;
  if (socket.ending != socket_ending::none && packet.type != packet_type::disconnect)
    return server().counts(socket.home_lane).late_packets.add();
  switch (packet.type) {
    case packet_type::event: return dispatch_event(socket, packet);
    case packet_type::ack: return dispatch_ack(socket, packet);
    case packet_type::disconnect:
      forget(socket);
      return end_socket(socket, disconnect_reason::client_namespace_disconnect);
    default: return fail(make_error_code(errc::bad_arguments));
  }
}

// -- leaving --------------------------------------------------------------------------------------

void client_core::forget(const socket_core& socket) {
  auto* found = find(socket.nsp.name());
  if (found != nullptr && found->socket == &socket) erase(*found);
}

void client_core::remember_left(std::string_view nsp) {
  auto& left = more().left;
  std::erase_if(left, [nsp](const auto& one) { return one.name == nsp; });
  if (left.size() == left_max) left.erase(left.begin());
  left.push_back({std::string(nsp), session_.home().now() + left_for});
}

bool client_core::is_late(std::string_view nsp) const {
  if (more_ == nullptr) return false;
  return std::any_of(more_->left.begin(), more_->left.end(), [&](const auto& one) {
    return one.name == nsp && session_.home().now() < one.until;
  });
}

void client_core::disconnect(socket_core& socket, bool close) {
  if (!close) {
    if (socket.state == socket_state::connected) {
      send(socketio::encode_disconnect(socket.nsp.address()));
    } else {
      send_refusal(socket.nsp.name(), {"disconnected", {}});
    }
    forget(socket);
    remember_left(socket.nsp.name());
    return end_socket(socket, disconnect_reason::server_namespace_disconnect);
  }
  auto& session = session_;
  while (entry_count() != 0) {
    auto& one = last();
    if (one.socket == nullptr) {
      erase(one);
    } else {
      disconnect(*one.socket, false);
    }
  }
  session.close(disconnect_reason::forced_server_close);
}

void client_core::replace() {
  auto& session = session_;
  while (entry_count() != 0) {
    auto* socket = last().socket;
    erase(last());
    if (socket == nullptr) continue;
    if (socket->state == socket_state::connected) {
      (void)session.send(socketio::encode_disconnect(socket->nsp.address()).frames());
    }
    end_socket(*socket, disconnect_reason::transport_close);
  }
  session.close(disconnect_reason::forced_close);
}

void client_core::on_close(disconnect_reason reason) {
  const callback_scope scope(session_.home());
  guard_.reset();
  const auto held = decoder_.held_bytes();
  decoder_ = socketio::decoder();
  hold_unfinished(held);
  if (more_ != nullptr && more_->self != nullptr) *more_->self = nullptr;
  while (entry_count() != 0) {
    auto* socket = last().socket;
    erase(last());
    if (socket != nullptr) end_socket(*socket, reason);
  }
}

// -- joining --------------------------------------------------------------------------------------

// Drives join_procedure.hpp: asks parents, recovery and middleware, and sends the answer.

void client_core::connect_main() {
  const callback_scope scope(session_.home());
  handle_connect("/", {});
}

void client_core::handle_connect(std::string_view name, args auth) {
  std::size_t restarts = 0;
  if (auto* known = find(name)) {
    restarts = known->pending == nullptr ? 0 : known->pending->restarts + 1;
    if (restarts == 0 || restarts > limits::connect_repeats_max) {
      return fail(make_error_code(errc::bad_arguments));
    }
    // The client has given up this attempt and begins another one.
    (void)take_back(*known, disconnect_reason::client_namespace_disconnect);
  }
  if (entry_count() >= limits::namespaces_per_client_max) {
    return send_refusal(name, {"too many namespaces", {}});
  }
  constexpr std::size_t audited_bytes_min = 4096;
  if (auth.items().size() >= audited_bytes_min) session_.note_buffered(auth.items().size());
  auto join = std::make_unique<pending_join>(*this, name, std::move(auth));
  join->restarts = restarts;
  join->found = server().enter(name);
  if (join->found == nullptr) join->parents = server().parents();
  if (server().recovering != nullptr && session_.revision() != 3) {
    const auto [pid, offset] = ticket_of(join->auth.items());
    join->offset = offset;
    if (pid) join->ticket = {*pid, offset};
  }
  join->state.emplace(join->found != nullptr, join->parents.size(), join->ticket.has_value());
  if (join->state->is_refused()) return send_refusal(name, {"Invalid namespace", {}});

  auto& home = session_.home();
  home.arm(*join, home.now() + server().options().connect_timeout);
  add({nullptr, std::move(join)});
  // A client that asks again knows that the server had left: what follows is not late.
  if (more_ != nullptr) std::erase_if(more_->left, [&](auto& one) { return one.name == name; });
  proceed(*find(name));
}

std::unique_ptr<client_core::pending_join> client_core::take_back(entry& joining,
                                                                  disconnect_reason why) {
  auto join = std::move(joining.pending);
  auto* socket = joining.socket;
  erase(joining);
  if (socket != nullptr) end_socket(*socket, why);
  return join;
}

void client_core::proceed(entry& one) {
  switch (one.pending->state->next()) {
    case join_step::ask_parent: return ask_parent(one);
    case join_step::make_child: return make_child(one);
    case join_step::claim_session: return claim_session(one);
    case join_step::ask_middleware: return ask_middleware(one);
    case join_step::admit: return admit(one);
    default: return turn_away(one);
  }
}

std::uint64_t client_core::ask(pending_join& join) {
  static thread_local std::uint64_t last = 0;
  return join.request_number = ++last;
}

client_core::entry* client_core::asked(std::uint64_t request_number) {
  const auto waits = [request_number](const entry& one) {
    return one.pending != nullptr && one.pending->request_number == request_number;
  };
  if (waits(first_)) return &first_;
  if (more_ == nullptr) return nullptr;
  const auto found = std::find_if(more_->entries.begin(), more_->entries.end(), waits);
  return found == more_->entries.end() ? nullptr : &*found;
}

void client_core::ask_parent(entry& one) {
  auto& join = *one.pending;
  auto& parent = *join.parents[join.state->at()];
  const std::string name = join.nsp;  // the call may destroy `join`
  const gossamer::handshake asking(session_.handshake(), join.auth);
  const next decided(
      [where = resumption(), self = self(), request_number = ask(join)](const admission& decision) {
        where.run([self, request_number, yes = !decision.refused()] {
          auto* found = *self == nullptr ? nullptr : (*self)->asked(request_number);
          if (found == nullptr) return;
          found->pending->state->parent_said(yes);
          (*self)->proceed(*found);
        });
      });
  const auto reply = [decided](bool yes) { yes ? decided() : decided(refuse("")); };
  const handler_scope named(session_.home(), "of_matching");
  if (!call_user(parent, "of_matching", [&] { parent.matcher(name, asking, reply); })) reply(false);
}

void client_core::make_child(entry& one) {
  auto& join = *one.pending;
  const auto request_number = ask(join);
  const std::string name = join.nsp;
  const auto again = [where = resumption(), self = self(), request_number] {
    where.run([self, request_number] {
      auto* found = *self == nullptr ? nullptr : (*self)->asked(request_number);
      if (found != nullptr) (*self)->proceed(*found);
    });
  };
  const auto [child, is_late] = server().enter_child(*join.parents[join.state->at()], name, again);
  if (is_late) return;
  auto* found = asked(request_number);  // a handler for new namespaces may have ended the join
  if (found == nullptr) {
    if (child != nullptr) server().leave(*child);
    return;
  }
  found->pending->found = child;
  found->pending->state->child_made(child != nullptr);
  proceed(*found);
}

// The answer may come later, because the session may be on another lane.
void client_core::claim_session(entry& one) {
  auto& join = *one.pending;
  const auto here = session_.home().index();
  // The CONNECT may have lain unread during a pause, while its client has gone on to another node.
  join.ticket->presented_at = guard_ != nullptr ? guard_->opened_at : session_.home().now();
  const auto request_number = ask(join);
  server().recovering->claim(
      *join.found, here, *join.ticket,
      [self = self(), request_number] {
        return *self != nullptr && (*self)->asked(request_number) != nullptr;
      },
      [self = self(), request_number, &server = server(), &nsp = *join.found,
       pid = join.ticket->pid, here](bool yes) {
        auto* found = *self == nullptr ? nullptr : (*self)->asked(request_number);
        if (found == nullptr) {
          if (yes) server.recovering->give_up(here, pid);
          return server.leave(nsp);
        }
        if (!yes) found->pending->ticket.reset();
        found->pending->state->session_claimed(yes, server.recovering->skips_middlewares());
        (*self)->proceed(*found);
      });
}

void client_core::begin_socket(entry& one) {
  auto& join = *one.pending;
  auto& socket = make_socket_actor(*join.found, *this, session_);
  server().enlist(socket);
  if (!join.auth.empty()) socket.extra().auth = std::move(join.auth);
  one.socket = &socket;
  if (join.ticket) server().recovering->prepare(socket, join.ticket->pid);
}

void client_core::ask_middleware(entry& one) {
  if (one.socket == nullptr) begin_socket(one);
  auto& socket = *one.socket;
  auto& join = *one.pending;
  const auto handlers = socket.nsp.shard(socket.home_lane).handlers;
  const auto at = join.state->at();
  if (at >= handlers->middleware.size()) {
    join.state->no_more_middleware();
    return admit(one);
  }
  const auto ref = socket.ref();
  const turn_scope turn(socket.nsp.turns());  // `resumption` remembers the turn
  const next decided([where = resumption(), ref, request_number = ask(join)](admission decision) {
    where.run([ref, request_number, decision = std::move(decision)] {
      const nsp_use in(ref);
      const auto* joining = in ? ref.nsp->server().find(ref) : nullptr;
      if (joining == nullptr || joining->state != socket_state::connecting) return;
      auto& session = static_cast<client_core&>(*joining->owner);
      if (auto* found = session.asked(request_number)) session.middleware_said(*found, decision);
    });
  });
  const handler_scope named(socket.home(), "middleware");
  if (!call_user(ref, {}, "middleware", [&] { handlers->middleware[at](ref, decided); })) {
    decided(refuse("internal error"));
  }
}

void client_core::middleware_said(entry& one, const admission& decision) {
  auto& join = *one.pending;
  if (decision.starts_anew() && join.ticket) {
    server().recovering->discard(session_.home().index(), join.ticket->pid);
    return join_anew(one, std::string(join.nsp));
  }
  if (decision.refused()) {
    join.why = *decision.refused();
  } else if (decision.data() != nullptr) {
    (void)set_typed_data(one.socket->ref(), decision.data(), decision.data_type());
  }
  join.state->middleware_said(!decision.refused());
  proceed(one);
}

// The socket has the id and the data of a session that has ended.
void client_core::join_anew(entry& one, const std::string& nsp) {
  auto auth = std::move(one.socket->extra().auth);
  const auto ended = take_back(one, disconnect_reason::server_namespace_disconnect);
  handle_connect(nsp, std::move(auth));
}

void client_core::admit(entry& one) {
  if (one.socket == nullptr) begin_socket(one);
  auto& socket = *one.socket;
  const auto join = std::move(one.pending);
  guard_.reset();
  if (join->ticket && resume(socket, *join)) {
    if (socket.state == socket_state::connected) dispatch_connection(socket);
    return;
  }
  if (join->ticket) return join_anew(one, join->nsp);  // it has ended while middleware decided
  if (server().recovering != nullptr && session_.revision() != 3)
    server().recovering->begin(socket, join->offset);
  socket.state = socket_state::connected;
  socket.nsp.add(socket);
  const auto ref = socket.ref();
  auto& table = server();
  dispatch_own_room(socket, room_change::created);
  if (table.find(ref) == nullptr) return;  // a handler has disconnected it
  send_connect(socket);
  dispatch_connection(socket);
}

// No handler runs before the missed events are sent, so no newer event can overtake them.
bool client_core::resume(socket_core& socket, const pending_join& join) {
  auto back = server().recovering->resume(socket, *join.ticket);
  socket.recovered = back.has_value();
  if (!back) return false;
  const turn_scope turn(room_turns(socket));
  socket.state = socket_state::connected;
  socket.nsp.add(socket);
  std::vector<std::pair<const rooms::room*, rooms::membership_change>> joined;
  for (const auto& room : back->rooms) {
    joined.emplace_back(room.get(), socket.enter_room(*room));
  }
  for (const auto& event : back->missed) {
    server().counts(socket.home_lane).events_sent.add();
    send(event->frames);
    if (socket_tracer* const tracer = server().tracer) tracer->on_sent(socket, event->frames);
  }
  send_connect(socket);
  const auto ref = socket.ref();
  auto& table = server();
  dispatch_own_room(socket, room_change::created);
  for (const auto& [room, change] : joined) {
    if (table.find(ref) == nullptr) break;
    if (change.edge) dispatch_room(socket, room->name(), room_change::created);
    if (change) dispatch_room(socket, room->name(), room_change::joined);
  }
  return true;
}

void client_core::pending_join::on_timer(time_point) {
  const callback_scope scope(owner.session_.home());
  state->time_is_up();
  owner.proceed(*owner.find(nsp));
}

// -- what the client gets -------------------------------------------------------------------------

// In protocol 4 CONNECT has no payload: these clients know their id.
void client_core::send_connect(const socket_core& socket) {
  const auto nsp = socket.nsp.address();
  const bool old = session_.revision() == 3;
  std::optional<std::string_view> pid;
  if (server().recovering != nullptr && !old) pid = server().recovering->pid_of(socket).text();
  const auto frames = old ? socketio::encode_packet(socketio::packet_type::connect, nsp, {}, {})
                          : socketio::encode_connect(nsp, socket.id.text(), pid);
  send(frames);
}

namespace {

// In protocol 4 the payload is the data alone, or the message if the data is falsy in JavaScript.
std::string data_of_old_refusal(const refusal& why) {
  constexpr std::string_view nothing[] = {"", "null", "false", "0", "-0", "\"\""};
  std::string json = why.data_json.value_or(std::string());
  if (std::find(std::begin(nothing), std::end(nothing), json) == std::end(nothing)) return json;
  json.clear();
  append_json_string(json, why.message);
  return json;
}

}  // namespace

void client_core::turn_away(entry& one) {
  if (one.socket != nullptr)
    trace_step(*one.socket, socket_step::refusal,
               one.pending->state->next() == join_step::refuse_as_told ? one.pending->why.message
                                                                       : "connect timeout");
  const auto join = take_back(one, disconnect_reason::server_namespace_disconnect);
  const auto step = join->state->next();
  if (step == join_step::refuse_unknown) return send_refusal(join->nsp, {"Invalid namespace", {}});
  if (step == join_step::refuse_too_many) {
    return send_refusal(join->nsp, {"too many namespaces", {}});
  }
  const auto why = step == join_step::refuse_as_told ? join->why : refusal{"connect timeout", {}};
  if (session_.revision() != 3) return send_refusal(join->nsp, why);
  server().counts(session_.home().index()).sockets_refused.add();
  send(socketio::encode_packet(socketio::packet_type::connect_error, {join->nsp, server().parser()},
                               {}, data_of_old_refusal(why)));
}

void client_core::send_refusal(std::string_view nsp, const refusal& why) {
  server().counts(session_.home().index()).sockets_refused.add();
  send(socketio::encode_connect_error({nsp, server().parser()}, why.message,
                                      why.data_json.value_or(std::string())));
}

}  // namespace gossamer::detail
