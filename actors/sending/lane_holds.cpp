// Keeps broadcasts for sockets that wait for a decision about their rooms. Like a session that is
// away, a hold promises its rooms to its lane and announces them to the other nodes.
#include "actors/sending/lane_holds.hpp"

#include "actors/recovery/recovery.hpp"
#include "actors/sending/join_log.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/exact_selection.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace gossamer::detail {
namespace {

struct socket_hold {
  socket_core& socket;
  byte_reserver reserve;
  std::vector<rooms::room_ptr> rooms{};  // A null pointer stands for the whole namespace.
  std::vector<std::shared_ptr<const held_broadcast>> events{};
  std::optional<join_log::reader> reader{};  // Only the hold of a new socket has one.
  join_log::joined_rooms joins{};            // It is empty until `take_held_joins`.
  std::size_t size_bytes = 0;                // The bytes of the events.
  std::uint64_t began_us = wall_microseconds();
  bool has_overflowed = false;

  void forget_events(bool is_overflow) {
    events = decltype(events)();
    size_bytes = 0;
    has_overflowed = is_overflow;
  }
};

}  // namespace

struct lane_holds {
  explicit lane_holds(join_log::room_coverer cover) : log(std::move(cover)) {}

  join_log log;
  std::unordered_map<const socket_core*, socket_hold> by_socket;
  std::unordered_map<const rooms::room*, std::unordered_set<socket_hold*>> by_room;
};

namespace {

std::shared_ptr<lane_holds>& holds_beside(const socket_core& socket) {
  return socket.nsp.shard(socket.home_lane).holds;
}

socket_hold* hold_of(const socket_core* socket) {
  lane_holds* const holds = socket == nullptr ? nullptr : holds_beside(*socket).get();
  if (holds == nullptr) return nullptr;
  const auto found = holds->by_socket.find(socket);
  return found == holds->by_socket.end() ? nullptr : &found->second;
}

/// Returns the rooms for which recovery stores the events of a socket that is about to recover.
std::unordered_set<const rooms::room*> rooms_in_recovery(const socket_core& socket) {
  std::unordered_set<const rooms::room*> stored_rooms;
  if (!socket.recovered || socket.state != socket_state::connecting) return stored_rooms;
  const recovery& sessions = *socket.nsp.server().recovering;
  for (const auto& room : sessions.rooms_of(socket.home_lane, sessions.pid_of(socket)))
    stored_rooms.insert(room.get());
  return stored_rooms;
}

bool is_stored_by_recovery(const socket_core& socket, const selection_job& job) {
  if (!socket.recovered || socket.state != socket_state::connecting) return false;
  const auto stored_rooms = rooms_in_recovery(socket);
  return std::ranges::contains(job.ids, socket.id, &selection_job::own_room::id) ||
         std::ranges::any_of(job.rooms,
                             [&](const auto& room) { return stored_rooms.contains(room.get()); });
}

void announce_hold(const socket_core& socket, const rooms::room* room, bool begins) {
  const auto& nodes = socket.nsp.server().nodes;
  if (nodes == nullptr) return;
  using directory::joiner;
  if (room == nullptr)
    return nodes->room_changed(socket.nsp.name(), std::nullopt, joiner::members, begins);
  const bool is_own = room->name() == id_of(socket.ref());
  nodes->room_changed(socket.nsp.name(), room->name(), is_own ? joiner::own_id : joiner::members,
                      begins);
}

void cover_room(socket_hold& hold, rooms::room_ptr room) {
  if (!holds_beside(hold.socket)->by_room[room.get()].insert(&hold).second) return;
  if (room) room->promise(hold.socket.home_lane);
  announce_hold(hold.socket, room.get(), /*begins=*/true);
  hold.rooms.push_back(std::move(room));
}

void cover_new_rooms(socket_hold& hold, const std::vector<std::string>& names) {
  const socket_core& socket = hold.socket;
  const auto stored_rooms = rooms_in_recovery(socket);
  for (const auto& name : names) {
    auto room = socket.nsp.rooms().find_or_create(name);
    if (socket.is_open() && socket.in(*room)) continue;
    if (!stored_rooms.contains(room.get())) cover_room(hold, std::move(room));
  }
}

/// Promises a room of the join log to its lane, and announces it, until its destruction.
class logged_room {
 public:
  logged_room(nsp_core& nsp, lane_index home, const std::string& name)
      : nsp_(nsp), home_(home), room_(nsp.rooms().find_or_create(name)) {
    room_->promise(home_);
    announce(/*begins=*/true);
  }
  logged_room(const logged_room&) = delete;
  logged_room& operator=(const logged_room&) = delete;
  ~logged_room() {
    announce(/*begins=*/false);
    room_->withdraw(home_);
  }

 private:
  void announce(bool begins) const {
    if (const auto& nodes = nsp_.server().nodes)
      nodes->room_changed(nsp_.name(), room_->name(), directory::joiner::members, begins);
  }

  nsp_core& nsp_;
  const lane_index home_;
  const rooms::room_ptr room_;
};

/// Appends a broadcast to each hold, which overflows if it does not fit.
void keep_event(const std::vector<socket_hold*>& holds, held_broadcast content) {
  const std::size_t size_bytes = content.frames.size_bytes() + content.size_bytes();
  content.reservation =
      holds.front()->reserve(size_bytes + holds.size() * sizeof(std::shared_ptr<held_broadcast>));
  const auto event = std::make_shared<const held_broadcast>(std::move(content));
  for (socket_hold* const hold : holds) {
    hold->events.push_back(event);
    hold->size_bytes += size_bytes;
    if (event->reservation == nullptr || hold->size_bytes > held_bytes_max ||
        hold->events.size() > held_events_max)
      hold->forget_events(/*is_overflow=*/true);
  }
}

room_name_set room_set_of(const socket_core& socket) {
  return rooms_of(socket.ref()) | std::views::as_rvalue | std::ranges::to<std::unordered_set>();
}

/// Returns what the lane's joins give to the socket in its present rooms, or no value if the hold
/// has lost something.
std::optional<join_log::joined_rooms> replay_joins(const socket_hold& hold) {
  if (hold.has_overflowed) return std::nullopt;
  if (!hold.reader) return join_log::joined_rooms();
  const join_log& log = holds_beside(hold.socket)->log;
  return log.replay(*hold.reader, log.has_joins() ? room_set_of(hold.socket) : room_name_set());
}

}  // namespace

std::vector<std::string> begin_hold(socket_core& socket, const std::vector<std::string>& names,
                                    byte_reserver reserve) {
  drop_hold(socket);
  auto& holds = holds_beside(socket);
  if (holds == nullptr) {
    holds = std::make_shared<lane_holds>(
        [&nsp = socket.nsp, home = socket.home_lane](const std::string& name) {
          return std::make_shared<logged_room>(nsp, home, name);
        });
  }
  socket_hold& hold =
      holds->by_socket.emplace(&socket, socket_hold{socket, std::move(reserve)}).first->second;
  ++socket.nsp.hold_count;
  if (socket.state == socket_state::connecting && !socket.recovered) {
    hold.reader = holds->log.add_reader(socket.created_at);
    cover_room(hold, {});
    cover_room(hold, socket.nsp.rooms().find_or_create(cluster::undecided_mark));
    cover_room(hold, socket.nsp.rooms().find_or_create(id_of(socket.ref())));
  }
  cover_new_rooms(hold, names);
  std::vector<std::string> covered_rooms;
  for (const auto& room : hold.rooms) {
    if (room) covered_rooms.emplace_back(room->name());
  }
  return covered_rooms;
}

void hold_broadcast(const selection_job& job, lane_index current_lane,
                    const socketio::frame_set& frames, std::uint64_t mark) {
  if (job.flags.is_volatile || !job.except_names || job.skips_sockets) return;
  lane_holds& all_holds = *job.nsp.shard(current_lane).holds;
  std::vector<socket_hold*> holds;
  std::vector<std::string> held_rooms;
  std::vector<std::string> logged_rooms;
  const auto select = [&](const rooms::room* room) {
    if (room != nullptr && all_holds.log.covers(room->name()))
      logged_rooms.emplace_back(room->name());
    const auto found = all_holds.by_room.find(room);
    if (found == all_holds.by_room.end()) return;
    if (room != nullptr) held_rooms.emplace_back(room->name());
    for (socket_hold* const hold : found->second) {
      if (std::exchange(hold->socket.fan_out_mark, mark) != mark && !hold->has_overflowed &&
          !is_stored_by_recovery(hold->socket, job))
        holds.push_back(hold);
    }
  };
  if (job.whole_nsp) select(nullptr);
  for (const auto& room : job.rooms) select(room.get());
  const std::uint64_t number = all_holds.log.next_number();
  if (!holds.empty())
    keep_event(holds, {{number, std::move(held_rooms), *job.except_names}, frames});
  if (!logged_rooms.empty())
    all_holds.log.add(held_broadcast{{number, std::move(logged_rooms), *job.except_names}, frames});
}

void hold_join(const selection_job& job, lane_index current_lane,
               const std::vector<std::string>& names, std::optional<time_point> late_since) {
  const auto& holds = job.nsp.shard(current_lane).holds;
  if (holds == nullptr || !holds->log.has_readers() || !job.except_names || job.skips_sockets)
    return;
  std::vector<std::string> selected;
  selected.reserve(job.rooms.size());
  for (const auto& room : job.rooms) selected.emplace_back(room->name());
  if (selected.empty() && !job.whole_nsp) return;
  holds->log.add(held_command{{holds->log.next_number(), std::move(selected), *job.except_names},
                              names,
                              /*is_join=*/true,
                              wall_microseconds(),
                              late_since});
}

void hold_removal(const nsp_core& nsp, lane_index current_lane, const socket_removal& removal) {
  const auto& holds = nsp.shard(current_lane).holds;
  if (holds == nullptr || !holds->log.has_joins()) return;
  holds->log.add(
      held_command{{holds->log.next_number(), removal.to, removal.except}, removal.rooms});
}

std::vector<std::string> take_held_joins(const socket_core& socket) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr) return {};
  hold->joins = replay_joins(*hold).value_or(join_log::joined_rooms());
  if (hold->joins.empty()) return {};
  auto events = holds_beside(socket)->log.events_of(hold->joins);
  for (const auto& event : hold->events) events.try_emplace(event->number, event);
  hold->events.assign_range(events | std::views::values);
  std::vector<std::string> new_rooms;
  for (const auto& [name, join] : hold->joins) {
    if (join.is_new) new_rooms.push_back(name);
  }
  return new_rooms;
}

std::vector<socketio::frame_set> take_held_events(const socket_core& socket) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr || hold->events.empty()) return {};
  const auto socket_rooms = room_set_of(socket);
  std::vector<socketio::frame_set> due_events;
  for (auto& event : std::exchange(hold->events, {})) {
    if (event->selects(socket_rooms)) {
      due_events.push_back(event->frames);
    } else {
      hold->events.push_back(std::move(event));
    }
  }
  return due_events;
}

void drop_hold(socket_core& socket) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr) return;
  auto& holds = holds_beside(socket);
  for (const auto& room : hold->rooms) {
    const auto entry = holds->by_room.find(room.get());
    entry->second.erase(hold);
    if (entry->second.empty()) holds->by_room.erase(entry);
    announce_hold(socket, room.get(), /*begins=*/false);
    if (room) room->withdraw(socket.home_lane);
  }
  if (hold->reader) holds->log.remove_reader(*hold->reader);
  holds->by_socket.erase(&socket);
  if (holds->by_socket.empty()) holds.reset();
  --socket.nsp.hold_count;
}

std::optional<std::uint64_t> held_since(const socket_core& socket, std::string_view room) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr) return std::nullopt;
  const auto& by_room = holds_beside(socket)->by_room;
  const auto named_room = socket.nsp.rooms().find(room);
  const auto covering = named_room ? by_room.find(named_room.get()) : by_room.end();
  if (covering != by_room.end() && covering->second.contains(hold)) return hold->began_us;
  const auto join = hold->joins.find(room);
  if (join == hold->joins.end()) return std::nullopt;
  return std::max(hold->began_us, join->second.arrived_us);
}

// -- functions of <gossamer/detail/held_events.hpp>; socket_operations.cpp has the others ---------

void extend_hold(const socket_ref& socket_handle, const std::vector<std::string>& rooms) {
  if (socket_hold* const hold = hold_of(on_lane(socket_handle))) cover_new_rooms(*hold, rooms);
}

void restart_hold(const socket_ref& socket_handle) {
  socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return;
  hold->forget_events(/*is_overflow=*/false);
  if (hold->reader) hold->reader->events_after = holds_beside(hold->socket)->log.next_number();
  hold->began_us = wall_microseconds();
}

hold_state state_of_hold(const socket_ref& socket_handle) {
  const socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return hold_state::none;
  return replay_joins(*hold) ? hold_state::whole : hold_state::overflowed;
}

}  // namespace gossamer::detail
