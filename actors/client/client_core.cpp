// Handles the Socket.IO packets of one connection: joins and leaves namespaces, and passes events
// and acks to the client's sockets. It runs on the connection's lane. Protocol 4 is that of clients
// 1.x and 2.x.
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
#include "runtime/base/check.hpp"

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

client_core::client_core(acceptor& owner, engine_session& session)
    : acceptor_(owner), session_(session), guard_(std::make_unique<join_guard>(*this)) {
  auto& home = session_.home();
  guard_->opened_at = home.now();
  home.arm(*guard_, home.now() + server().options().connect_timeout);
}

client_core::~client_core() {
  if (cold_ != nullptr && cold_->self != nullptr) *cold_->self = nullptr;
  if (cold_ != nullptr && cold_->work != nullptr) cold_->work->close();
}

// -- the namespaces of this client ----------------------------------------------------------------

client_core::cold_state& client_core::cold() {
  if (cold_ == nullptr) cold_ = std::make_unique<cold_state>();
  return *cold_;
}

std::shared_ptr<client_core*> client_core::self() {
  auto& pointer = cold().self;
  if (pointer == nullptr) pointer = std::make_shared<client_core*>(this);
  return pointer;
}

void client_core::add(entry joining) {
  if (!first_.is_used()) {
    first_ = std::move(joining);
    return;
  }
  cold().entries.push_back(std::move(joining));
}

// The last entry takes the place of the removed entry.
void client_core::erase(entry& removed) {
  if (cold_ == nullptr || cold_->entries.empty()) {
    removed = {};
    return;
  }
  auto moved = std::move(cold_->entries.back());
  const bool is_last = &removed == &cold_->entries.back();
  cold_->entries.pop_back();
  if (!is_last) removed = std::move(moved);
}

std::size_t client_core::entry_count() const {
  return (first_.is_used() ? 1U : 0U) + (cold_ == nullptr ? 0U : cold_->entries.size());
}

client_core::entry& client_core::last() {
  return cold_ != nullptr && !cold_->entries.empty() ? cold_->entries.back() : first_;
}

std::string_view client_core::name_of(const entry& nsp_entry) const {
  return nsp_entry.socket != nullptr ? std::string_view(nsp_entry.socket->nsp.name())
                                     : nsp_entry.pending->nsp;
}

client_core::entry* client_core::find(std::string_view nsp) {
  if (first_.is_used() && name_of(first_) == nsp) return &first_;
  if (cold_ == nullptr) return nullptr;
  for (auto& nsp_entry : cold_->entries) {
    if (name_of(nsp_entry) == nsp) return &nsp_entry;
  }
  return nullptr;
}

void client_core::on_text(std::string_view message) {
  const callback_scope scope(session_.home());
  if (server().parser() != nullptr) return on_decoded(decode_with(&socketio::decode_text, message));
  const auto bytes_before = decoder_.held_bytes();
  auto packet = decoder_.on_text(message, decoder_limits());
  hold_unfinished(bytes_before);
  on_decoded(std::move(packet));
}

void client_core::on_binary(bytes message) {
  const callback_scope scope(session_.home());
  if (server().parser() != nullptr)
    return on_decoded(decode_with(&socketio::decode_binary, message));
  const auto bytes_before = decoder_.held_bytes();
  auto packet = decoder_.on_binary(std::move(message));
  hold_unfinished(bytes_before);
  on_decoded(std::move(packet));
}

void client_core::on_ping() {
  notify_recovery(&recovery::pinged);
}

void client_core::on_pong() {
  notify_recovery(&recovery::ponged);
}

void client_core::on_stop() {
  notify_recovery(&recovery::stopping);
}

void client_core::notify_recovery(void (recovery::*notify)(const socket_core&)) {
  if (server().recovering == nullptr) return;
  const auto notify_for = [&](const entry& nsp_entry) {
    // A socket that is about to end is sent no events, so a pong must not confirm them.
    if (nsp_entry.socket != nullptr && nsp_entry.socket->ending == socket_ending::none)
      (server().recovering->*notify)(*nsp_entry.socket);
  };
  notify_for(first_);
  if (cold_ != nullptr) std::ranges::for_each(cold_->entries, notify_for);
}

// Counts the events that wait for `in_order` handlers. The auth of a CONNECT stays with its socket,
// so it counts too, beyond the size of any real token.
std::size_t client_core::pending_input_bytes() const {
  constexpr std::size_t free_auth_bytes = 16U << 10U;
  std::size_t event_bytes = 0;
  std::size_t auth_bytes = 0;
  const auto add_waiting = [&](const entry& nsp_entry) {
    if (nsp_entry.pending != nullptr) auth_bytes += nsp_entry.pending->auth.items().size();
    const socket_extras* const extras =
        nsp_entry.socket == nullptr ? nullptr : nsp_entry.socket->extras.get();
    if (extras == nullptr) return;
    auth_bytes += extras->auth.items().size();
    if (extras->ordered != nullptr) event_bytes += extras->ordered->waiting_bytes;
  };
  add_waiting(first_);
  if (cold_ != nullptr) std::ranges::for_each(cold_->entries, add_waiting);
  return event_bytes + auth_bytes - std::min(auth_bytes, free_auth_bytes);
}

// The members of a room share its cost.
std::size_t client_core::room_bytes() const {
  std::size_t sum = 0;
  const auto add_rooms = [&sum](const entry& nsp_entry) {
    if (nsp_entry.socket == nullptr) return;
    for (const rooms::membership& membership : nsp_entry.socket->memberships())
      sum += membership.joined_room->size_bytes() / membership.joined_room->member_count();
  };
  add_rooms(first_);
  if (cold_ != nullptr) std::ranges::for_each(cold_->entries, add_rooms);
  return sum - std::min(sum, socket_core::free_room_bytes);
}

void client_core::hold_unfinished(std::size_t bytes_before) {
  const auto held_bytes = decoder_.held_bytes();
  if (held_bytes != bytes_before)
    acceptor_.hold_unfinished(session_.home().index(), *this, session_.account(), held_bytes);
}

void client_core::evict() {
  fail(make_error_code(socketio::errc::too_many_attachments));
}

// In protocol 4 a query may follow the namespace.
socketio::decoder_options client_core::decoder_limits() const {
  socketio::decoder_options options;
  options.attachments_max = server().options().attachments_max;
  if (session_.revision() == 3) options.namespace_bytes_max += socketio::connect_query_bytes_max;
  return options;
}

// The parser's memory is in `cold_`, because few clients need any.
template <class Decode, class Message>
result<std::optional<socketio::packet>> client_core::decode_with(Decode decode,
                                                                 const Message& message) {
  parser_memory_ptr memory;
  if (cold_ != nullptr) memory = std::move(cold_->unfinished);
  auto packet = decode(*server().parser(), message, memory);
  if (memory != nullptr) cold().unfinished = std::move(memory);
  return packet;
}

void client_core::on_decoded(result<std::optional<socketio::packet>> packet) {
  if (!packet) return fail(packet.error());
  if (*packet) handle(**packet);
}

/// A client that never reads must not collect answers without a limit. Its budget is checked in a
/// posted task, because the check may close the session and destroy this object.
void client_core::send(const socketio::frame_set& frames) {
  if (session_.send(frames.frames()) != send_status::over_limit) return;
  if (std::exchange(cold().is_budget_check_posted, true)) return;
  (void)session_.home().post([self = self(), &home = session_.home()] {
    if (*self == nullptr) return;
    const callback_scope scope(home);
    (*self)->cold().is_budget_check_posted = false;
    (*self)->session_.check_budget();
  });
}

void client_core::fail(const error_code& error) {
  server().log().debug("client refused address={} reason={}", session_.handshake()->address(),
                       error.message());
  session_.close(disconnect_reason::forced_close);
}

void client_core::handle(socketio::packet& packet) {
  using socketio::packet_type;
  const bool is_revision_3 = session_.revision() == 3;
  const auto query = is_revision_3 ? socketio::take_query(packet.nsp) : std::string_view();
  if (packet.nsp.size() > limits::namespace_bytes_max) {
    return fail(make_error_code(socketio::errc::namespace_too_long));
  }
  if (packet.type == packet_type::connect) {
    return handle_connect(packet.nsp,
                          is_revision_3 ? auth_of_query(query) : auth_of_payload(packet));
  }
  const auto* nsp_entry = find(packet.nsp);
  if (nsp_entry == nullptr && is_late(packet.nsp)) {
    return server().counts(session_.home().index()).late_packets.add();
  }
  if (nsp_entry == nullptr || nsp_entry->socket == nullptr ||
      nsp_entry->socket->state != socket_state::connected) {
    return fail(make_error_code(errc::disconnected));
  }
  auto& socket = *nsp_entry->socket;
  if (socket.ending != socket_ending::none && packet.type != packet_type::disconnect)
    return server().counts(socket.home_lane).late_packets.add();
  switch (packet.type) {
    case packet_type::event: return handle_event(socket, packet);
    case packet_type::ack: return dispatch_ack(socket, packet);
    case packet_type::disconnect:
      forget(socket);
      return end_socket(socket, disconnect_reason::client_namespace_disconnect);
    default: return fail(make_error_code(errc::bad_arguments));
  }
}

// A client that asks for no answer could not learn of a dropped event, except by its disconnect.
void client_core::handle_event(socket_core& socket, const socketio::packet& packet) {
  const std::size_t size_bytes = packet.name().size() + argument_bytes(packet.args);
  if (may_begin_work(size_bytes)) {
    const work_scope charged(*this, size_bytes);
    return dispatch_event(socket, packet);
  }
  if (!packet.id) return session_.close(disconnect_reason::forced_close);
  answer_failure(socket.ref(), packet.id, packet.name(),
                 {"overloaded", std::string(work_budget::refusal_text)});
}

bool client_core::may_begin_work(std::size_t size_bytes) {
  const work_budget& budget = *server().work;
  if (budget.is_roomy(size_bytes)) return true;
  const bool has_work = cold_ != nullptr && cold_->work != nullptr;
  if (budget.admits(session_.account(), has_work ? holder_of_work()->bytes() : 0, size_bytes))
    return true;
  server().counts(session_.home().index()).overloads.add();
  if (server().limiter().allows("unfinished work", session_.home().now())) {
    server().log().warn(
        "handlers or actors do not keep up: refusing events of the clients with most unfinished "
        "work address={} bytes={} bytes_max={}",
        session_.handshake()->address(), budget.bytes(), budget.bytes_max());
  }
  return false;
}

std::shared_ptr<work_holder> client_core::holder_of_work() {
  auto& holder = cold().work;
  if (holder == nullptr) holder = std::make_shared<work_holder>(server().work, session_.account());
  holder->charge_to(session_.account());
  return holder;
}

// -- leaving --------------------------------------------------------------------------------------

void client_core::forget(const socket_core& socket) {
  auto* nsp_entry = find(socket.nsp.name());
  if (nsp_entry != nullptr && nsp_entry->socket == &socket) erase(*nsp_entry);
}

void client_core::remember_left(std::string_view nsp) {
  auto& departures = cold().left;
  std::erase_if(departures, [nsp](const auto& departure) { return departure.name == nsp; });
  if (departures.size() == left_namespaces_max) departures.erase(departures.begin());
  departures.push_back({std::string(nsp), session_.home().now() + late_packet_time});
}

bool client_core::is_late(std::string_view nsp) const {
  if (cold_ == nullptr) return false;
  return std::any_of(cold_->left.begin(), cold_->left.end(), [&](const auto& departure) {
    return departure.name == nsp && session_.home().now() < departure.until;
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
    auto& nsp_entry = last();
    if (nsp_entry.socket == nullptr) {
      erase(nsp_entry);
    } else {
      disconnect(*nsp_entry.socket, /*close=*/false);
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
  const auto held_bytes = decoder_.held_bytes();
  decoder_ = socketio::decoder();
  hold_unfinished(held_bytes);
  if (cold_ != nullptr && cold_->self != nullptr) *cold_->self = nullptr;
  while (entry_count() != 0) {
    auto* socket = last().socket;
    erase(last());
    if (socket != nullptr) end_socket(*socket, reason);
  }
}

// -- joining --------------------------------------------------------------------------------------

// These functions drive join_procedure.hpp: they ask parent namespaces, recovery and middleware,
// and answer the client.

void client_core::connect_main() {
  const callback_scope scope(session_.home());
  handle_connect("/", {});
}

void client_core::handle_connect(std::string_view name, args auth) {
  // Clients reconnect after a close, but not after a CONNECT_ERROR.
  if (!may_begin_work(auth.items().size())) return session_.close(disconnect_reason::forced_close);
  const work_scope charged(*this, auth.items().size());
  std::size_t restarts = 0;
  if (auto* existing = find(name)) {
    restarts = existing->pending == nullptr ? 0 : existing->pending->restarts + 1;
    if (restarts == 0 || restarts > limits::connect_repeats_max) {
      return fail(make_error_code(errc::bad_arguments));
    }
    // A second CONNECT means that the client has given up its pending join.
    (void)cancel_join(*existing, disconnect_reason::client_namespace_disconnect);
  }
  if (entry_count() >= limits::namespaces_per_client_max) {
    return send_refusal(name, {"too many namespaces", {}});
  }
  constexpr std::size_t audited_bytes_min = 4096;
  if (auth.items().size() >= audited_bytes_min) session_.note_buffered(auth.items().size());
  auto join = std::make_unique<pending_join>(*this, name, std::move(auth));
  join->restarts = restarts;
  join->entered_nsp = server().enter(name);
  if (join->entered_nsp == nullptr) join->parents = server().parents();
  if (server().recovering != nullptr && session_.revision() != 3) {
    const auto [pid, offset] = ticket_of(join->auth.items());
    join->offset = offset;
    if (pid && server().recovering->may_know(offset)) join->ticket = {*pid, offset};
  }
  join->state.emplace(join->entered_nsp != nullptr, join->parents.size(), join->ticket.has_value());
  if (join->state->is_refused()) return send_refusal(name, {"Invalid namespace", {}});

  auto& home = session_.home();
  home.arm(*join, home.now() + server().options().connect_timeout);
  add({nullptr, std::move(join)});
  // A client that joins again knows of its earlier disconnect, so its next packets are not late.
  if (cold_ != nullptr)
    std::erase_if(cold_->left, [&](auto& departure) { return departure.name == name; });
  proceed(*find(name));
}

std::unique_ptr<client_core::pending_join> client_core::cancel_join(entry& joining,
                                                                    disconnect_reason reason) {
  auto join = std::move(joining.pending);
  auto* socket = joining.socket;
  erase(joining);
  if (socket != nullptr) end_socket(*socket, reason);
  return join;
}

void client_core::proceed(entry& joining) {
  GOSSAMER_CHECK(joining.pending != nullptr);
  switch (joining.pending->state->next()) {
    case join_step::ask_parent: return ask_parent(joining);
    case join_step::make_child: return make_child(joining);
    case join_step::claim_session: return claim_session(joining);
    case join_step::ask_middleware: return ask_middleware(joining);
    case join_step::admit: return admit(joining);
    default: return refuse_join(joining);
  }
}

std::uint64_t client_core::begin_request(pending_join& join) {
  static thread_local std::uint64_t last = 0;
  return join.request_number = ++last;
}

client_core::entry* client_core::find_waiting(std::uint64_t request_number) {
  const auto is_waiting = [request_number](const entry& nsp_entry) {
    return nsp_entry.pending != nullptr && nsp_entry.pending->request_number == request_number;
  };
  if (is_waiting(first_)) return &first_;
  if (cold_ == nullptr) return nullptr;
  const auto waiting = std::find_if(cold_->entries.begin(), cold_->entries.end(), is_waiting);
  return waiting == cold_->entries.end() ? nullptr : &*waiting;
}

void client_core::ask_parent(entry& joining) {
  auto& join = *joining.pending;
  auto& parent = *join.parents[join.state->index()];
  const std::string name = join.nsp;  // The name is copied, because the matcher may destroy `join`.
  const gossamer::handshake client_handshake(session_.handshake(), join.auth);
  const next on_decision([context = resumption(), self = self(),
                          request_number = begin_request(join)](const admission& decision) {
    context.run([self, request_number, is_match = !decision.refused()] {
      auto* waiting = *self == nullptr ? nullptr : (*self)->find_waiting(request_number);
      if (waiting == nullptr) return;
      waiting->pending->state->parent_said(is_match);
      (*self)->proceed(*waiting);
    });
  });
  const auto reply = [on_decision](bool is_match) {
    if (is_match) {
      on_decision();
    } else {
      on_decision(refuse(""));
    }
  };
  const handler_scope watchdog_label(session_.home(), "of_matching");
  if (!call_user(parent, "of_matching", [&] { parent.matcher(name, client_handshake, reply); }))
    reply(/*is_match=*/false);
}

void client_core::make_child(entry& joining) {
  auto& join = *joining.pending;
  const auto request_number = begin_request(join);
  const std::string name = join.nsp;
  const auto retry = [context = resumption(), self = self(), request_number] {
    context.run([self, request_number] {
      auto* waiting = *self == nullptr ? nullptr : (*self)->find_waiting(request_number);
      if (waiting != nullptr) (*self)->proceed(*waiting);
    });
  };
  const auto [child, is_late] =
      server().enter_child(*join.parents[join.state->index()], name, retry);
  if (is_late) return;
  // A handler for new namespaces may have ended the join.
  auto* waiting = find_waiting(request_number);
  if (waiting == nullptr) {
    if (child != nullptr) server().leave(*child);
    return;
  }
  waiting->pending->entered_nsp = child;
  waiting->pending->state->child_made(child != nullptr);
  proceed(*waiting);
}

// The answer may come later, because the session may be on another lane.
void client_core::claim_session(entry& joining) {
  auto& join = *joining.pending;
  const auto current_lane = session_.home().index();
  // The CONNECT may have lain unread while this process was paused, while its client has gone on to
  // another node.
  join.ticket->presented_at = guard_ != nullptr ? guard_->opened_at : session_.home().now();
  const auto request_number = begin_request(join);
  server().recovering->claim(
      *join.entered_nsp, current_lane, *join.ticket,
      [self = self(), request_number] {
        return *self != nullptr && (*self)->find_waiting(request_number) != nullptr;
      },
      [self = self(), request_number, &server = server(), &nsp = *join.entered_nsp,
       pid = join.ticket->pid, current_lane](bool is_claimed) {
        auto* waiting = *self == nullptr ? nullptr : (*self)->find_waiting(request_number);
        if (waiting == nullptr) {
          if (is_claimed) server.recovering->give_up(current_lane, pid);
          return server.leave(nsp);
        }
        if (!is_claimed) waiting->pending->ticket.reset();
        waiting->pending->state->session_claimed(is_claimed,
                                                 server.recovering->skips_middlewares());
        (*self)->proceed(*waiting);
      });
}

void client_core::begin_socket(entry& joining) {
  auto& join = *joining.pending;
  GOSSAMER_CHECK(join.entered_nsp != nullptr && joining.socket == nullptr);
  auto& socket = make_socket_actor(*join.entered_nsp, *this, session_);
  server().enlist(socket);
  if (!join.auth.empty()) socket.extra().auth = std::move(join.auth);
  joining.socket = &socket;
  if (join.ticket) server().recovering->prepare(socket, join.ticket->pid);
}

void client_core::ask_middleware(entry& joining) {
  if (joining.socket == nullptr) begin_socket(joining);
  auto& socket = *joining.socket;
  auto& join = *joining.pending;
  const auto handlers = socket.nsp.shard(socket.home_lane).handlers;
  const auto index = join.state->index();
  if (index >= handlers->middleware.size()) {
    join.state->no_more_middleware();
    return admit(joining);
  }
  const auto socket_handle = socket.ref();
  // The `resumption` below remembers this lock of single_lane handlers, and takes it again for a
  // later decision.
  const turn_scope turn(socket.nsp.turns());
  const next on_decision([context = resumption(), socket_handle,
                          request_number = begin_request(join)](admission decision) {
    context.run([socket_handle, request_number, decision = std::move(decision)] {
      const nsp_use pinned_nsp(socket_handle);
      const auto* joining_socket =
          pinned_nsp ? socket_handle.nsp->server().find(socket_handle) : nullptr;
      if (joining_socket == nullptr || joining_socket->state != socket_state::connecting) return;
      auto& core = static_cast<client_core&>(*joining_socket->owner);
      if (auto* waiting = core.find_waiting(request_number))
        core.on_middleware_decision(*waiting, decision);
    });
  });
  const handler_scope watchdog_label(socket.home(), "middleware");
  if (!call_user(socket_handle, {}, "middleware",
                 [&] { handlers->middleware[index](socket_handle, on_decision); })) {
    on_decision(refuse("internal error"));
  }
}

void client_core::on_middleware_decision(entry& joining, const admission& decision) {
  auto& join = *joining.pending;
  if (decision.starts_anew() && join.ticket) {
    server().recovering->discard(session_.home().index(), join.ticket->pid);
    return join_anew(joining, std::string(join.nsp));
  }
  if (decision.refused()) {
    join.rejection = *decision.refused();
  } else if (decision.data() != nullptr) {
    (void)set_typed_data(joining.socket->ref(), decision.data(), decision.data_type());
  }
  join.state->middleware_said(!decision.refused());
  proceed(joining);
}

// Restarts the join with a new socket, because the present socket has the id and the data of a
// session that has ended.
void client_core::join_anew(entry& joining, const std::string& nsp) {
  auto auth = std::move(joining.socket->extra().auth);
  const auto ended = cancel_join(joining, disconnect_reason::server_namespace_disconnect);
  handle_connect(nsp, std::move(auth));
}

void client_core::admit(entry& joining) {
  if (joining.socket == nullptr) begin_socket(joining);
  auto& socket = *joining.socket;
  GOSSAMER_CHECK(socket.state == socket_state::connecting);
  const auto join = std::move(joining.pending);
  guard_.reset();
  if (join->ticket && resume(socket, *join)) {
    if (socket.state == socket_state::connected) dispatch_connection(socket);
    return;
  }
  // The session could not be resumed: it has ended while the middleware decided.
  if (join->ticket) return join_anew(joining, join->nsp);
  if (server().recovering != nullptr && session_.revision() != 3)
    server().recovering->begin(socket, join->offset);
  socket.state = socket_state::connected;
  socket.nsp.add(socket);
  socket.on_connected();
  const auto socket_handle = socket.ref();
  auto& table = server();
  dispatch_own_room(socket, room_change::created);
  if (table.find(socket_handle) == nullptr) return;  // A room handler has disconnected the socket.
  send_connect(socket);
  dispatch_connection(socket);
}

// No handler runs before the missed events are sent, so no newer event can overtake them.
bool client_core::resume(socket_core& socket, const pending_join& join) {
  auto resumed = server().recovering->resume(socket, *join.ticket);
  socket.recovered = resumed.has_value();
  if (!resumed) return false;
  const turn_scope turn(room_turns(socket));
  socket.state = socket_state::connected;
  socket.nsp.add(socket);
  socket.on_connected();
  std::vector<std::pair<const rooms::room*, rooms::membership_change>> joined;
  for (const auto& room : resumed->rooms) {
    joined.emplace_back(room.get(), socket.enter_room(*room));
  }
  for (const auto& event : resumed->missed) {
    server().counts(socket.home_lane).events_sent.add();
    send(event->frames);
    if (socket_tracer* const tracer = server().tracer) tracer->on_sent(socket, event->frames);
  }
  send_connect(socket);
  const auto socket_handle = socket.ref();
  auto& table = server();
  dispatch_own_room(socket, room_change::created);
  for (const auto& [room, change] : joined) {
    if (table.find(socket_handle) == nullptr) break;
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
  const bool is_revision_3 = session_.revision() == 3;
  std::optional<std::string_view> pid;
  if (server().recovering != nullptr && !is_revision_3)
    pid = server().recovering->pid_of(socket).text();
  const auto frames = is_revision_3
                          ? socketio::encode_packet(socketio::packet_type::connect, nsp, {}, {})
                          : socketio::encode_connect(nsp, socket.id.text(), pid);
  send(frames);
}

namespace {

// In protocol 4 the payload is the data alone, or the message if the data is falsy in JavaScript.
std::string data_of_old_refusal(const refusal& rejection) {
  constexpr std::string_view falsy_values[] = {"", "null", "false", "0", "-0", "\"\""};
  std::string json = rejection.data_json.value_or(std::string());
  if (std::find(std::begin(falsy_values), std::end(falsy_values), json) == std::end(falsy_values))
    return json;
  json.clear();
  append_json_string(json, rejection.message);
  return json;
}

}  // namespace

void client_core::refuse_join(entry& joining) {
  GOSSAMER_CHECK(joining.pending->state->is_refused());
  if (joining.socket != nullptr)
    trace_step(*joining.socket, socket_step::refusal,
               joining.pending->state->next() == join_step::refuse_as_told
                   ? joining.pending->rejection.message
                   : "connect timeout");
  const auto join = cancel_join(joining, disconnect_reason::server_namespace_disconnect);
  const auto step = join->state->next();
  if (step == join_step::refuse_unknown) return send_refusal(join->nsp, {"Invalid namespace", {}});
  if (step == join_step::refuse_too_many) {
    return send_refusal(join->nsp, {"too many namespaces", {}});
  }
  const auto rejection =
      step == join_step::refuse_as_told ? join->rejection : refusal{"connect timeout", {}};
  if (session_.revision() != 3) return send_refusal(join->nsp, rejection);
  server().counts(session_.home().index()).sockets_refused.add();
  send(socketio::encode_packet(socketio::packet_type::connect_error, {join->nsp, server().parser()},
                               {}, data_of_old_refusal(rejection)));
}

void client_core::send_refusal(std::string_view nsp, const refusal& rejection) {
  server().counts(session_.home().index()).sockets_refused.add();
  send(socketio::encode_connect_error({nsp, server().parser()}, rejection.message,
                                      rejection.data_json.value_or(std::string())));
}

}  // namespace gossamer::detail
