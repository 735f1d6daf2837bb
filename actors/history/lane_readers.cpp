#include "actors/history/lane_readers.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/history/public_forms.hpp"
#include "actors/sending/emit.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/data_types.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/room_pattern.hpp"
#include "runtime/history/reader_table.hpp"
#include "runtime/history/stored_readers.hpp"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::room_history {

/// Data of a session that is away. Other nodes know it by its name and those of its members.
struct session_readers {
  std::map<std::string, reader_state> rooms;
};
BOOST_DESCRIBE_STRUCT(position, (), (epoch, offset))
BOOST_DESCRIBE_STRUCT(reader_state, (), (since, last, from_time, cursor, began, quiet_until))
BOOST_DESCRIBE_STRUCT(session_readers, (), (rooms))
static_assert(detail::survives_json<session_readers>());

}  // namespace gossamer::room_history

namespace gossamer::detail {
namespace {

using room_history::reader_state;
using room_history::reply_status;
using room_history::session_readers;

struct room_position {
  std::string room;
  std::string position;
  std::optional<std::string> replaces{};
  std::optional<std::string> original{};
};
BOOST_DESCRIBE_STRUCT(room_position, (), (room, position, replaces, original))

struct entry_frames {
  socketio::frame_set frames;  // empty if clients get no event
  std::string except;
};

entry_frames frames_of(const nsp_core& in, const history_options& how, const std::string& room,
                       const room_history::reader_set::cached_entry& what) {
  auto read = decode_entry(what.value, room, what.at, what.replaces, what.original);
  if (!read) return {};
  const history_entry& entry = read->entry;
  std::optional<args> shown;
  if (how.arguments_for_clients) {
    call_user(in, "arguments_for_clients", [&] { shown = how.arguments_for_clients(entry); });
  } else {
    shown = make_args(entry.arguments,
                      room_position{room, entry.position, entry.replaces, entry.original});
  }
  if (!shown) return {};
  auto frames = encode_event(in.ref(), std::nullopt, entry.event, *shown);
  return {frames ? std::move(*frames) : socketio::frame_set(), std::move(read->except)};
}

std::unique_ptr<room_history::reader_set> make_reader_set(room_history::reader_set::driver& owner,
                                                          const history_options& how,
                                                          bool has_store) {
  if (has_store) return std::make_unique<room_history::stored_readers>(owner);
  return std::make_unique<room_history::reader_table>(owner, limits_of(how));
}

bool holds_readers(const member_observer::typed_data::value_type& one) {
  return one.first == data_key<session_readers>();
}

session_readers& readers_in(member_observer::typed_data& data) {
  auto found = std::ranges::find_if(data, holds_readers);
  if (found == data.end())
    found = data.emplace(found, data_key<session_readers>(), std::make_shared<session_readers>());
  return *static_cast<session_readers*>(found->second.get());
}

}  // namespace

bool has_history(const history_options& how, std::string_view room) {
  return !room.empty() && matches_room(how.rooms, room);
}

room_history::log_limits limits_of(const history_options& how) {
  const auto kept = [](std::size_t size, milliseconds age) {
    return room_history::retention{size == 0 ? room_history::unlimited : size,
                                   age.count() == 0
                                       ? room_history::unlimited
                                       : static_cast<std::uint64_t>(age.count()) * 1000};
  };
  const auto [size, age] = kept(how.size, how.age);
  room_history::log_limits made{size, age, how.bytes_max, how.copies};
  for (const history_rule& one : how.rules)
    made.rules.push_back({one.rooms, kept(one.size.value_or(how.size), one.age.value_or(how.age))});
  return made;
}

lane_readers::lane_readers(lane& home, source& from, const history_options& how, bool has_store,
                           std::shared_ptr<rate_table> replay_rates)
    : home_(home.shared_from_this()),
      source_(from),
      how_(how),
      has_store_(has_store),
      replay_rates_(std::move(replay_rates)),
      table_(make_reader_set(*this, how, has_store)) {}

void lane_readers::close() {
  is_closed_ = true;
  cancel();
  const callback_scope scope(*home_);
  // The coroutines that wait for a replay end with these.
  const auto sockets = std::exchange(sockets_, {});
  const auto removed = std::exchange(removed_, {});
}

void lane_readers::request_turn() {
  if (!std::exchange(is_turn_requested_, true))
    (void)post<table>([this](table&) { is_turn_requested_ = false; });
}

void lane_readers::turn(const std::function<void(table&)>& step) {
  if (is_closed_) return;
  const callback_scope scope(*home_);
  const time_point now = home_->now();
  if (step) step(*table_);
  if (is_turn_requested_) return;
  const time_point next = table_->run(now, wall_microseconds());
  for (const auto& one : std::exchange(removed_, {})) {
    for (const auto& done : one.mapped().replays) done(not_a_member());
  }
  if (next > now) return next == time_point::max() ? cancel() : home_->arm(*this, next);
  home_->end_slice();
  request_turn();
}

// -- sockets --------------------------------------------------------------------------------------

lane_readers::socket_reader* lane_readers::find(const socket_core& socket, std::string_view room) {
  const auto rooms = sockets_.find(&socket);
  if (rooms == sockets_.end()) return nullptr;
  const auto found = rooms->second.find(room);
  return found == rooms->second.end() ? nullptr : &found->second;
}

void lane_readers::add(socket_core& socket, std::string_view room, const reader_state& state) {
  if (!has_history(how_, room)) return;
  const auto [at, is_new] = sockets_[&socket].try_emplace(std::string(room));
  if (!is_new) return;
  at->second.socket = &socket;
  at->second.state = state;
  table_->add(at->second, room, wall_microseconds());
  request_turn();
}

void lane_readers::remove(by_room::node_type gone) {
  table_->remove(gone.mapped());
  removed_.push_back(std::move(gone));
  request_turn();
}

void lane_readers::on_connected(socket_core& socket) {
  session_readers earlier;
  if (socket.recovered && socket.extras != nullptr) {
    earlier = readers_in(socket.extras->typed_data);
    std::erase_if(socket.extras->typed_data, holds_readers);
  }
  for (const auto& one : socket.memberships()) {
    const std::string_view room = one.where->name();
    add(socket, room, earlier.rooms.empty() ? reader_state() : earlier.rooms[std::string(room)]);
  }
}

void lane_readers::on_joined(socket_core& socket, std::string_view room) {
  if (socket.state == socket_state::connecting || socket.state == socket_state::closed ||
      !has_history(how_, room))
    return;
  // A handler may have made the socket leave since it joined.
  const auto joined = socket.nsp.rooms().find(room);
  if (joined && socket.in(*joined)) add(socket, room, {});
}

void lane_readers::on_left(socket_core& socket, std::string_view room) {
  if (find(socket, room) != nullptr) remove(sockets_[&socket].extract(std::string(room)));
}

void lane_readers::on_closed(socket_core& socket) {
  auto rooms = sockets_.extract(&socket);
  while (rooms && !rooms.mapped().empty()) {
    remove(rooms.mapped().extract(rooms.mapped().begin()));
    const auto& gone = removed_.back();
    if (socket.nsp.server().recovering != nullptr)
      readers_in(socket.extra().typed_data).rooms[gone.key()] = gone.mapped().state;
  }
}

void lane_readers::on_joined_away(typed_data& of_session, std::string_view room) {
  if (has_history(how_, room))
    readers_in(of_session).rooms[std::string(room)] = {.from_time = wall_microseconds()};
}

void lane_readers::replay(const socket_core& socket, std::string_view room,
                          const reader_state& from, page_handler done) {
  constexpr std::size_t replays_max = 64;
  socket_reader* const who = find(socket, room);
  if (who == nullptr) return done(not_a_member());
  if (who->replays.size() >= replays_max) return done(*failure_of(reply_status::overloaded));
  if (who->replays.empty()) who->reset_cause = reply_status::ok;
  who->replays.push_back(std::move(done));
  if (from.has_start()) charge_replay(*who);
  table_->restart(*who, from);
  request_turn();
}

void lane_readers::charge_replay(socket_reader& who) {
  if (how_.replay_bytes_per_second_max == 0 || who.socket->session == nullptr) return;
  const account_id account = who.socket->session->account();
  const std::uint64_t sender =
      is_user(account) ? static_cast<std::uint64_t>(account) : connection_key(who.socket->ref());
  who.paused_until = replay_rates_->spend(
      sender, (std::exchange(who.uncharged_bytes, 0) + 1023) / 1024, home_->now());
}

std::optional<std::string> lane_readers::position_of(const socket_core& socket,
                                                     std::string_view room) {
  const socket_reader* const who = find(socket, room);
  if (who == nullptr || !who->state.cursor) return std::nullopt;
  return text_of(*who->state.cursor, room);
}

// -- the table's host -----------------------------------------------------------------------------

void lane_readers::fetch(room_history::request what) {
  what.lane = static_cast<std::uint8_t>(home_->index());
  source_.fetch(std::move(what));
}

void lane_readers::unwatch(const std::string& room) {
  source_.end_watch({room, static_cast<std::uint8_t>(home_->index())});
}

void lane_readers::send(const std::string& room, table::cached_entry& what,
                        std::span<table::reader* const> to) {
  const nsp_core& in = static_cast<socket_reader*>(to.front())->socket->nsp;
  if (what.encoded == nullptr)
    what.encoded = std::make_shared<entry_frames>(frames_of(in, how_, room, what));
  const auto& [frames, except] = *static_cast<const entry_frames*>(what.encoded.get());
  if (socket_tracer* const tracer = in.server().tracer)
    tracer->on_entry(in, room, frames, to.size());
  std::optional<lane_event> event;
  for (table::reader* const one : to) {
    if (one->is_removed()) continue;
    auto& reader = *static_cast<socket_reader*>(one);
    socket_core& socket = *reader.socket;
    if (!frames.empty() && (except.empty() || except != socket.id.text())) {
      constexpr std::size_t uncharged_bytes_max = 16U << 10U;
      if (!reader.replays.empty() && (reader.uncharged_bytes += static_cast<std::uint32_t>(
                                          frames.size_bytes())) > uncharged_bytes_max)
        charge_replay(reader);
      // Sockets share a stored event only while no handler can send another one in between.
      if (!event || socket.watches_outgoing)
        event.emplace(in.server().recovering, in, home_->index(), frames, 0);
      (void)send_now(socket, *event, false);
    }
    one->state.cursor = what.at;
  }
}

bool lane_readers::is_writable(const table::reader& who) {
  constexpr std::size_t queued_bytes_max = std::size_t{256} << 10U;
  const auto& own = static_cast<const socket_reader&>(who);
  return own.socket->session->queued_bytes() < queued_bytes_max &&
         (own.replays.empty() || own.paused_until <= home_->now());
}

void lane_readers::reset(const std::string& room, table::reader& who, reply_status why) {
  auto& own = static_cast<socket_reader&>(who);
  if (why != reply_status::ok) own.reset_cause = why;
  ++reset_count_;
  (void)emit(own.socket->ref(), "gossamer:reset",
             make_args(room_position{room, text_of(*who.state.cursor, room)}), {});
}

void lane_readers::settled(const std::string& room, table::reader& who, reply_status how) {
  auto& own = static_cast<socket_reader&>(who);
  if (own.replays.empty()) return;
  charge_replay(own);
  if (std::exchange(who.lacks_entries, false)) own.reset_cause = reply_status::entries_removed;
  const auto page = how == reply_status::ok
                        ? page_of(own.reset_cause, text_of(*who.state.cursor, room))
                        : outcome<history_page>(
                              *failure_of(how, has_store_ ? "the store does not answer" : nullptr));
  for (const auto& done : std::exchange(own.replays, {})) done(page);
}

}  // namespace gossamer::detail
