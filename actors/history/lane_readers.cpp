// Follows the joins and leaves of sockets, and sends them the entries of room history as events. A
// *replay* sends earlier entries.
#include "actors/history/lane_readers.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/history/public_forms.hpp"
#include "actors/sending/emit.hpp"
#include "actors/sending/lane_holds.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/data_types.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/room_pattern.hpp"
#include "runtime/history/database/stored_readers.hpp"
#include "runtime/history/memory/reader_table.hpp"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::room_history {

/// The positions of a session that is away. The names of this type and its members are a format,
/// because other nodes read the data by them.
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
  socketio::frame_set frames;  // Empty if clients get no event for the entry.
  std::string except;
};

entry_frames frames_of(const nsp_core& nsp, const history_options& options, const std::string& room,
                       const room_history::reader_set::cached_entry& cached) {
  auto decoded = decode_entry(cached.value, room, cached.place, cached.replaces, cached.original);
  if (!decoded) return {};
  const history_entry& entry = decoded->entry;
  std::optional<args> arguments;
  if (options.arguments_for_clients) {
    call_user(nsp, "arguments_for_clients",
              [&] { arguments = options.arguments_for_clients(entry); });
  } else {
    arguments = make_args(entry.arguments,
                          room_position{room, entry.position, entry.replaces, entry.original});
  }
  if (!arguments) return {};
  auto frames = encode_event(nsp.ref(), std::nullopt, entry.event, *arguments);
  return {frames ? std::move(*frames) : socketio::frame_set(), std::move(decoded->except)};
}

std::unique_ptr<room_history::reader_set> make_reader_set(room_history::reader_set::driver& owner,
                                                          const history_options& options,
                                                          bool has_store) {
  if (has_store) return std::make_unique<room_history::stored_readers>(owner);
  return std::make_unique<room_history::reader_table>(owner, limits_of(options));
}

bool holds_readers(const member_observer::typed_data::value_type& datum) {
  return datum.first == data_key<session_readers>();
}

session_readers& readers_in(member_observer::typed_data& data) {
  auto entry = std::ranges::find_if(data, holds_readers);
  if (entry == data.end())
    entry = data.emplace(entry, data_key<session_readers>(), std::make_shared<session_readers>());
  return *static_cast<session_readers*>(entry->second.get());
}

}  // namespace

bool has_history(const history_options& options, std::string_view room) {
  return !room.empty() && matches_room(options.rooms, room);
}

room_history::log_limits limits_of(const history_options& options) {
  const auto retention_of = [](std::size_t size, milliseconds age) {
    return room_history::retention{size == 0 ? room_history::unlimited : size,
                                   age.count() == 0
                                       ? room_history::unlimited
                                       : static_cast<std::uint64_t>(age.count()) * 1000};
  };
  const auto [size, age] = retention_of(options.size, options.age);
  room_history::log_limits limits{size, age, options.bytes_max, options.copies};
  for (const history_rule& rule : options.rules)
    limits.rules.push_back({rule.rooms, retention_of(rule.size.value_or(options.size),
                                                     rule.age.value_or(options.age))});
  return limits;
}

lane_readers::lane_readers(lane& home, source& service, const history_options& options,
                           bool has_store, std::shared_ptr<rate_table> replay_rates)
    : home_(home.shared_from_this()),
      source_(service),
      options_(options),
      has_store_(has_store),
      replay_rates_(std::move(replay_rates)),
      table_(make_reader_set(*this, options, has_store)) {}

void lane_readers::close() {
  is_closed_ = true;
  cancel();
  const callback_scope scope(*home_);
  // Destroying the readers ends the coroutines that wait for their replays.
  const auto sockets = std::exchange(sockets_, {});
  const auto removed = std::exchange(removed_, {});
}

void lane_readers::request_turn() {
  if (!std::exchange(is_turn_requested_, true))
    (void)post<table>([this](table&) { is_turn_requested_ = false; });
}

// Applies `step`, and then lets the table send what is due. If a further call is already queued,
// the sending is left to that call, so that a burst of pushes shares one run of the table. Work
// that remains goes to the lane's next turn, so that a long replay does not hold up other clients.
void lane_readers::turn(const std::function<void(table&)>& step) {
  if (is_closed_) return;
  const callback_scope scope(*home_);
  const time_point now = home_->now();
  if (step) step(*table_);
  if (is_turn_requested_) return;
  const time_point next = table_->run(now, wall_microseconds());
  for (const auto& removed : std::exchange(removed_, {})) {
    for (const auto& done : removed.mapped().replays) done(not_a_member());
  }
  if (next == time_point::max()) return cancel();
  if (next > now) return home_->arm(*this, next);
  home_->end_slice();
  request_turn();
}

// -- sockets --------------------------------------------------------------------------------------

lane_readers::socket_reader* lane_readers::find(const socket_core& socket, std::string_view room) {
  const auto rooms = sockets_.find(&socket);
  if (rooms == sockets_.end()) return nullptr;
  const auto entry = rooms->second.find(room);
  return entry == rooms->second.end() ? nullptr : &entry->second;
}

void lane_readers::add(socket_core& socket, std::string_view room, const reader_state& state) {
  if (!has_history(options_, room)) return;
  const auto [entry, is_new] = sockets_[&socket].try_emplace(std::string(room));
  if (!is_new) return;
  entry->second.socket = &socket;
  entry->second.state = state;
  if (!state.has_start() && !state.cursor) entry->second.state.from_time = held_since(socket, room);
  table_->add(entry->second, room, wall_microseconds());
  request_turn();
}

void lane_readers::remove(by_room::node_type removed) {
  GOSSAMER_CHECK(!removed.empty() && !removed.mapped().is_removed());
  table_->remove(removed.mapped());
  removed_.push_back(std::move(removed));
  request_turn();
}

void lane_readers::on_connected(socket_core& socket) {
  session_readers earlier;
  if (socket.recovered && socket.extras != nullptr) {
    earlier = readers_in(socket.extras->typed_data);
    std::erase_if(socket.extras->typed_data, holds_readers);
  }
  for (const auto& membership : socket.memberships()) {
    const std::string_view room = membership.joined_room->name();
    add(socket, room, earlier.rooms.empty() ? reader_state() : earlier.rooms[std::string(room)]);
  }
}

void lane_readers::on_joined(socket_core& socket, std::string_view room) {
  if (socket.state == socket_state::connecting || socket.state == socket_state::closed ||
      !has_history(options_, room))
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
    const auto& removed = removed_.back();
    if (socket.nsp.server().recovering != nullptr)
      readers_in(socket.extra().typed_data).rooms[removed.key()] = removed.mapped().state;
  }
}

void lane_readers::on_joined_away(typed_data& session_data, std::string_view room) {
  if (has_history(options_, room))
    readers_in(session_data).rooms[std::string(room)] = {.from_time = wall_microseconds()};
}

// A join may come while middleware decides about the socket.
void lane_readers::on_recovering(typed_data& session_data) {
  (void)readers_in(session_data);
}

void lane_readers::replay(const socket_core& socket, std::string_view room,
                          const reader_state& start, page_handler done) {
  constexpr std::size_t replays_max = 64;
  socket_reader* const subscriber = find(socket, room);
  if (subscriber == nullptr) return done(not_a_member());
  if (subscriber->replays.size() >= replays_max) return done(*failure_of(reply_status::overloaded));
  if (subscriber->replays.empty()) subscriber->reset_cause = reply_status::ok;
  subscriber->replays.push_back(std::move(done));
  if (start.has_start()) charge_replay(*subscriber);
  table_->restart(*subscriber, start);
  request_turn();
}

void lane_readers::charge_replay(socket_reader& subscriber) {
  if (options_.replay_bytes_per_second_max == 0 || subscriber.socket->session == nullptr) return;
  const account_id account = subscriber.socket->session->account();
  const std::uint64_t sender = is_user(account) ? static_cast<std::uint64_t>(account)
                                                : connection_key(subscriber.socket->ref());
  subscriber.paused_until = replay_rates_->spend(
      sender, (std::exchange(subscriber.uncharged_bytes, 0) + 1023) / 1024, home_->now());
}

std::optional<std::string> lane_readers::position_of(const socket_core& socket,
                                                     std::string_view room) {
  const socket_reader* const subscriber = find(socket, room);
  if (subscriber == nullptr || !subscriber->state.cursor) return std::nullopt;
  return text_of(*subscriber->state.cursor, room);
}

// -- the set's driver -----------------------------------------------------------------------------

void lane_readers::fetch(room_history::request request) {
  request.lane = static_cast<std::uint8_t>(home_->index());
  source_.fetch(std::move(request));
}

void lane_readers::unwatch(const std::string& room) {
  source_.end_watch({room, static_cast<std::uint8_t>(home_->index())});
}

void lane_readers::send(const std::string& room, table::cached_entry& cached,
                        std::span<table::reader* const> receivers) {
  const nsp_core& nsp = static_cast<socket_reader*>(receivers.front())->socket->nsp;
  if (cached.encoded == nullptr)
    cached.encoded = std::make_shared<entry_frames>(frames_of(nsp, options_, room, cached));
  const auto& [frames, except] = *static_cast<const entry_frames*>(cached.encoded.get());
  if (socket_tracer* const tracer = nsp.server().tracer)
    tracer->on_entry(nsp, room, frames, receivers.size());
  std::optional<lane_event> event;
  for (table::reader* const receiver : receivers) {
    if (receiver->is_removed()) continue;
    auto& reader = *static_cast<socket_reader*>(receiver);
    socket_core& socket = *reader.socket;
    if (!frames.empty() && (except.empty() || except != socket.id.text())) {
      constexpr std::size_t uncharged_bytes_max = 16U << 10U;
      if (!reader.replays.empty() && (reader.uncharged_bytes += static_cast<std::uint32_t>(
                                          frames.size_bytes())) > uncharged_bytes_max)
        charge_replay(reader);
      // Sockets share the event that is stored for recovery only while no handler of outgoing
      // events can send another event in between.
      if (!event || socket.watches_outgoing)
        event.emplace(nsp.server().recovering, nsp, home_->index(), frames, 0);
      (void)send_now(socket, *event, /*is_volatile=*/false);
    }
    receiver->state.cursor = cached.place;
  }
}

bool lane_readers::is_writable(const table::reader& subscriber) {
  constexpr std::size_t queued_bytes_max = std::size_t{256} << 10U;
  const auto& member = static_cast<const socket_reader&>(subscriber);
  return member.socket->session->queued_bytes() < queued_bytes_max &&
         (member.replays.empty() || member.paused_until <= home_->now());
}

void lane_readers::on_reset(const std::string& room, table::reader& subscriber,
                            reply_status reason) {
  auto& member = static_cast<socket_reader&>(subscriber);
  if (reason != reply_status::ok) member.reset_cause = reason;
  ++reset_count_;
  GOSSAMER_CHECK(subscriber.state.cursor.has_value());
  (void)emit(member.socket->ref(), "gossamer:reset",
             make_args(room_position{room, text_of(*subscriber.state.cursor, room)}), {});
}

void lane_readers::on_settled(const std::string& room, table::reader& subscriber,
                              reply_status status) {
  auto& member = static_cast<socket_reader&>(subscriber);
  if (member.replays.empty()) return;
  charge_replay(member);
  if (std::exchange(subscriber.lacks_entries, false))
    member.reset_cause = reply_status::entries_removed;
  const auto page = status == reply_status::ok
                        ? page_of(member.reset_cause, text_of(*subscriber.state.cursor, room))
                        : outcome<history_page>(*failure_of(
                              status, has_store_ ? "the store does not answer" : nullptr));
  for (const auto& done : std::exchange(member.replays, {})) done(page);
}

}  // namespace gossamer::detail
