// Keeps broadcasts for sockets that wait for a decision about their rooms. Like a session that is
// away, a hold promises its rooms to its lane and announces them to the other nodes.
#include "actors/sending/lane_holds.hpp"

#include "actors/recovery/recovery.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace gossamer::detail {
namespace {

std::size_t bytes_of(const std::vector<std::string>& names) {
  std::size_t sum = 0;
  for (const auto& name : names) sum += sizeof(std::string) + name.size();
  return sum;
}

/// The selection of a broadcast or a command, which the holds of a lane share. It has names,
/// because it is applied to the rooms that a socket has in the end, and those need not exist yet.
struct held_selection {
  std::vector<std::string> to;  // The selected rooms that have holds. Empty selects all sockets.
  std::vector<std::string> except;
  std::shared_ptr<void> reservation{};

  [[nodiscard]] bool selects(const std::unordered_set<std::string>& socket_rooms) const {
    const auto is_in = [&socket_rooms](const auto& name) { return socket_rooms.contains(name); };
    return (to.empty() || std::ranges::any_of(to, is_in)) && std::ranges::none_of(except, is_in);
  }
};

struct held_broadcast : held_selection {
  socketio::frame_set frames;
};

/// A join, or a removal that follows one.
struct held_command : held_selection {
  bool is_join = false;
  std::optional<std::vector<std::string>> rooms;  // A disconnect or a close has none.
};

struct socket_hold {
  socket_core& socket;
  byte_reserver reserve;
  std::vector<rooms::room_ptr> rooms{};  // A null pointer stands for the whole namespace.
  std::vector<std::shared_ptr<const held_broadcast>> events{};
  std::vector<std::shared_ptr<const held_command>> commands{};
  std::map<std::string, std::uint64_t, std::less<>> joined_us{};  // Only joins cover these rooms.
  std::size_t size_bytes = 0;
  std::uint64_t began_us = wall_microseconds();
  bool has_overflowed = false;
  bool has_lost_commands = false;  // No restart makes such a hold whole again.

  void forget_events() {
    events = decltype(events)();
    size_bytes = 0;
    has_overflowed = has_lost_commands;
  }
  void overflow() {
    has_lost_commands |= !std::exchange(commands, {}).empty();
    forget_events();
    has_overflowed = true;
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

struct selected_holds {
  std::vector<socket_hold*> holds;
  held_selection selection;
};

/// Finds the holds that a job may select, except those whose sockets have `mark`.
selected_holds holds_of(const selection_job& job, lane_index current_lane, std::uint64_t mark) {
  if (!job.except_names || job.skips_sockets) return {};
  const auto& by_room = job.nsp.shard(current_lane).holds->by_room;
  selected_holds selected;
  const auto select = [&](const rooms::room* room) {
    const auto found = by_room.find(room);
    if (found == by_room.end()) return;
    if (room != nullptr) selected.selection.to.emplace_back(room->name());
    for (socket_hold* const hold : found->second) {
      if (std::exchange(hold->socket.fan_out_mark, mark) != mark &&
          !is_stored_by_recovery(hold->socket, job))
        selected.holds.push_back(hold);
    }
  };
  if (job.whole_nsp) select(nullptr);
  for (const auto& room : job.rooms) select(room.get());
  if (!selected.holds.empty()) selected.selection.except = *job.except_names;
  return selected;
}

/// Appends a broadcast or a command to that list of each hold, which overflows if it does not fit.
template <class Item>
void keep_item(const std::vector<socket_hold*>& holds,
               std::vector<std::shared_ptr<const Item>> socket_hold::* list, Item content,
               std::size_t content_bytes) {
  const std::size_t size_bytes = content_bytes + bytes_of(content.to) + bytes_of(content.except);
  content.reservation =
      holds.front()->reserve(size_bytes + holds.size() * sizeof(std::shared_ptr<Item>));
  const auto item = std::make_shared<const Item>(std::move(content));
  for (socket_hold* const hold : holds) {
    (hold->*list).push_back(item);
    hold->size_bytes += size_bytes;
    if (item->reservation == nullptr || hold->size_bytes > held_bytes_max ||
        hold->events.size() + hold->commands.size() > held_events_max)
      hold->overflow();
  }
}

std::unordered_set<std::string> room_set_of(const socket_core& socket) {
  return rooms_of(socket.ref()) | std::views::as_rvalue | std::ranges::to<std::unordered_set>();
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
  if (job.flags.is_volatile) return;
  auto [holds, selection] = holds_of(job, current_lane, mark);
  std::erase_if(holds, [](const socket_hold* hold) { return hold->has_overflowed; });
  if (holds.empty()) return;
  keep_item(holds, &socket_hold::events, held_broadcast{std::move(selection), frames},
            frames.size_bytes());
}

void hold_join(const selection_job& job, lane_index current_lane,
               const std::vector<std::string>& names, std::optional<time_point> late_since) {
  if (job.nsp.shard(current_lane).holds == nullptr) return;
  auto [holds, selection] = holds_of(job, current_lane, next_mark());
  // The join itself reaches a connected socket, and a recovering one through its session.
  std::erase_if(holds, [late_since](const socket_hold* hold) {
    return hold->socket.state != socket_state::connecting || hold->socket.recovered ||
           hold->has_lost_commands || (late_since && hold->socket.created_at > *late_since);
  });
  if (holds.empty()) return;
  keep_item(holds, &socket_hold::commands, held_command{std::move(selection), true, names},
            bytes_of(names));
  const std::uint64_t now_us = wall_microseconds();
  for (socket_hold* const hold : holds) {
    // A removal may have overtaken a late join, so only a new connection is safe.
    if (late_since) hold->overflow();
    if (hold->has_lost_commands) continue;
    const std::size_t covered_count = hold->rooms.size();
    cover_new_rooms(*hold, names);
    for (const auto& room : hold->rooms | std::views::drop(covered_count))
      hold->joined_us.emplace(room->name(), now_us);
  }
}

void hold_removal(const nsp_core& nsp, lane_index current_lane, const socket_removal& removal) {
  const auto& all_holds = nsp.shard(current_lane).holds;
  if (all_holds == nullptr) return;
  std::vector<socket_hold*> holds;
  for (socket_hold& hold : all_holds->by_socket | std::views::values) {
    if (!hold.commands.empty()) holds.push_back(&hold);
  }
  if (holds.empty()) return;
  keep_item(holds, &socket_hold::commands,
            held_command{{removal.to, removal.except}, false, removal.rooms},
            removal.rooms ? bytes_of(*removal.rooms) : 0);
}

std::vector<std::string> take_held_joins(const socket_core& socket) {
  socket_hold* const hold = hold_of(&socket);
  if (hold == nullptr || hold->commands.empty()) return {};
  auto socket_rooms = room_set_of(socket);
  std::set<std::string> new_rooms;
  for (const auto& command : std::exchange(hold->commands, {})) {
    if (!command->selects(socket_rooms)) continue;
    const auto names = command->rooms ? *command->rooms : std::vector(std::from_range, new_rooms);
    for (const auto& name : names) {
      if (command->is_join) {
        if (socket_rooms.insert(name).second) new_rooms.insert(name);
      } else if (new_rooms.erase(name) != 0) {
        socket_rooms.erase(name);
      }
    }
  }
  return {new_rooms.begin(), new_rooms.end()};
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
  const auto joined = hold->joined_us.find(room);
  return std::max(hold->began_us, joined == hold->joined_us.end() ? 0 : joined->second);
}

// -- functions of <gossamer/detail/held_events.hpp>; socket_operations.cpp has the others ---------

void extend_hold(const socket_ref& socket_handle, const std::vector<std::string>& rooms) {
  if (socket_hold* const hold = hold_of(on_lane(socket_handle))) cover_new_rooms(*hold, rooms);
}

void restart_hold(const socket_ref& socket_handle) {
  socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return;
  hold->forget_events();
  hold->began_us = wall_microseconds();
}

hold_state state_of_hold(const socket_ref& socket_handle) {
  const socket_hold* const hold = hold_of(on_lane(socket_handle));
  if (hold == nullptr) return hold_state::none;
  return hold->has_overflowed ? hold_state::overflowed : hold_state::whole;
}

}  // namespace gossamer::detail
