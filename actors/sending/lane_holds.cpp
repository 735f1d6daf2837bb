// Keeps broadcasts for sockets that wait for a decision about their rooms. Like a session that is
// away, a hold promises its rooms to its lane and announces them to the other nodes.
#include "actors/sending/lane_holds.hpp"

#include "actors/recovery/recovery.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace gossamer::detail {
namespace {

/// One broadcast, which the holds of a lane share. Its selection has names, because it is applied
/// to the rooms that a socket has in the end, and those need not exist yet.
struct held_broadcast {
  socketio::frame_set frames;
  std::vector<std::string> to;  // The selected rooms that have holds. Empty selects all sockets.
  std::vector<std::string> except;
  std::shared_ptr<void> reservation{};

  [[nodiscard]] std::size_t size_bytes() const {
    std::size_t sum = frames.size_bytes();
    for (const auto& name : to) sum += sizeof(std::string) + name.size();
    for (const auto& name : except) sum += sizeof(std::string) + name.size();
    return sum;
  }
  [[nodiscard]] bool selects(const std::unordered_set<std::string>& socket_rooms) const {
    const auto is_in = [&socket_rooms](const auto& name) { return socket_rooms.contains(name); };
    return (to.empty() || std::ranges::any_of(to, is_in)) && std::ranges::none_of(except, is_in);
  }
};
using held_broadcast_ptr = std::shared_ptr<const held_broadcast>;

struct socket_hold {
  socket_core& socket;
  byte_reserver reserve;
  std::vector<rooms::room_ptr> rooms{};  // A null pointer stands for the whole namespace.
  std::vector<held_broadcast_ptr> events{};
  std::size_t size_bytes = 0;
  std::uint64_t began_us = wall_microseconds();
  bool has_overflowed = false;

  void forget_events(bool is_overflow) {
    events = std::vector<held_broadcast_ptr>();
    size_bytes = 0;
    has_overflowed = is_overflow;
  }
};

}  // namespace

struct lane_holds {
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
std::vector<rooms::room_ptr> rooms_in_recovery(const socket_core& socket) {
  if (!socket.recovered || socket.state != socket_state::connecting) return {};
  const recovery& sessions = *socket.nsp.server().recovering;
  return sessions.rooms_of(socket.home_lane, sessions.pid_of(socket));
}

bool is_stored_by_recovery(const socket_core& socket, const selection_job& job) {
  if (!socket.recovered || socket.state != socket_state::connecting) return false;
  const auto is_selected = [&job](const rooms::room_ptr& room) {
    return std::ranges::contains(job.rooms, room.get(), &rooms::room_ptr::get);
  };
  return std::ranges::contains(job.ids, socket.id, &selection_job::own_room::id) ||
         std::ranges::any_of(rooms_in_recovery(socket), is_selected);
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
    if (std::ranges::contains(stored_rooms, room.get(), &rooms::room_ptr::get)) continue;
    cover_room(hold, std::move(room));
  }
}

}  // namespace

std::vector<std::string> begin_hold(socket_core& socket, const std::vector<std::string>& names,
                                    byte_reserver reserve) {
  drop_hold(socket);
  auto& holds = holds_beside(socket);
  if (holds == nullptr) holds = std::make_shared<lane_holds>();
  socket_hold& hold =
      holds->by_socket.emplace(&socket, socket_hold{socket, std::move(reserve)}).first->second;
  ++socket.nsp.hold_count;
  if (socket.state == socket_state::connecting && !socket.recovered) {
    cover_room(hold, {});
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
  if (!job.except_names || job.flags.is_volatile || job.skips_sockets) return;
  const auto& by_room = job.nsp.shard(current_lane).holds->by_room;
  std::vector<socket_hold*> receivers;
  std::vector<std::string> held_rooms;
  const auto select = [&](const rooms::room* room) {
    const auto found = by_room.find(room);
    if (found == by_room.end()) return;
    if (room != nullptr) held_rooms.emplace_back(room->name());
    for (socket_hold* const hold : found->second) {
      if (std::exchange(hold->socket.fan_out_mark, mark) != mark && !hold->has_overflowed &&
          !is_stored_by_recovery(hold->socket, job))
        receivers.push_back(hold);
    }
  };
  if (job.whole_nsp) select(nullptr);
  for (const auto& room : job.rooms) select(room.get());
  if (receivers.empty()) return;
  const auto event = std::make_shared<held_broadcast>(
      held_broadcast{frames, std::move(held_rooms), *job.except_names});
  const std::size_t size_bytes = event->size_bytes();
  event->reservation =
      receivers.front()->reserve(size_bytes + receivers.size() * sizeof(held_broadcast_ptr));
  for (socket_hold* const hold : receivers) {
    hold->events.push_back(event);
    hold->size_bytes += size_bytes;
    if (event->reservation == nullptr || hold->events.size() > held_events_max ||
        hold->size_bytes > held_bytes_max)
      hold->forget_events(/*is_overflow=*/true);
  }
}

std::vector<socketio::frame_set> take_held_events(const socket_core& socket) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr || hold->events.empty()) return {};
  std::unordered_set<std::string> socket_rooms;
  for (auto& name : rooms_of(socket.ref())) socket_rooms.insert(std::move(name));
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
  holds->by_socket.erase(&socket);
  if (holds->by_socket.empty()) holds.reset();
  --socket.nsp.hold_count;
}

std::optional<std::uint64_t> held_since(const socket_core& socket, std::string_view room) {
  const socket_hold* const hold = hold_of(&socket);
  const auto is_named = [room](const rooms::room_ptr& held) {
    return held && held->name() == room;
  };
  if (hold == nullptr || std::ranges::none_of(hold->rooms, is_named)) return std::nullopt;
  return hold->began_us;
}

// -- functions of <gossamer/detail/held_events.hpp>; socket_operations.cpp has the others ---------

void extend_hold(const socket_ref& socket_handle, const std::vector<std::string>& rooms) {
  if (socket_hold* const hold = hold_of(on_lane(socket_handle))) cover_new_rooms(*hold, rooms);
}

void restart_hold(const socket_ref& socket_handle) {
  socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return;
  hold->forget_events(/*is_overflow=*/false);
  hold->began_us = wall_microseconds();
}

hold_state state_of_hold(const socket_ref& socket_handle) {
  const socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return hold_state::none;
  return hold->has_overflowed ? hold_state::overflowed : hold_state::whole;
}

}  // namespace gossamer::detail
