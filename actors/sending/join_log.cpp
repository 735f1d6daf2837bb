// Keeps the commands and broadcasts of a lane from its oldest reader on, and replays those that
// name one socket's rooms.
#include "actors/sending/join_log.hpp"

#include <algorithm>

namespace gossamer::detail {
namespace {

constexpr std::size_t held_entry_bytes = 128;

/// Walks over the shorter of the two, because both the list and the socket may have many rooms.
bool names_one_of(const std::vector<std::string>& sorted, const room_name_set& socket_rooms) {
  if (sorted.size() <= socket_rooms.size())
    return std::ranges::any_of(sorted,
                               [&](const auto& name) { return socket_rooms.contains(name); });
  return std::ranges::any_of(
      socket_rooms, [&](const auto& name) { return std::ranges::binary_search(sorted, name); });
}

/// A removal undoes only joins. The caller of the replay answers for the socket's other rooms.
void undo_joins(const held_command& removal, join_log::joined_rooms& joins,
                room_name_set& socket_rooms) {
  const auto undo = [&](const std::string& name) {
    const auto join = joins.extract(name);
    if (join && join.mapped().is_new) socket_rooms.erase(join.key());
  };
  if (removal.rooms) std::ranges::for_each(*removal.rooms, undo);
  while (!removal.rooms && !joins.empty()) undo(joins.begin()->first);
}

}  // namespace

std::size_t held_bytes_of(const std::vector<std::string>& names) {
  std::size_t sum = 0;
  for (const auto& name : names) sum += held_entry_bytes + name.size();
  return sum;
}

held_selection::held_selection(std::uint64_t place, std::vector<std::string> selected,
                               std::vector<std::string> excepted)
    : number(place), to(std::move(selected)), except(std::move(excepted)) {
  std::ranges::sort(to);
  std::ranges::sort(except);
}

bool held_selection::selects(const room_name_set& socket_rooms) const {
  return (to.empty() || names_one_of(to, socket_rooms)) && !names_one_of(except, socket_rooms);
}

template <class Item>
void join_log::indexed_items<Item>::push(Item content, std::size_t content_bytes) {
  const std::size_t item_bytes = 2 * held_entry_bytes + content.size_bytes() + content_bytes;
  const auto item = std::make_shared<const Item>(std::move(content));
  if (item->to.empty()) index.try_emplace({"", item->number}, item);
  for (const auto& room : item->to) index.try_emplace({room, item->number}, item);
  items.emplace_back(item, item_bytes);
  size_bytes += item_bytes;
}

template <class Item>
std::shared_ptr<const Item> join_log::indexed_items<Item>::pop() {
  auto item = std::move(items.front().first);
  size_bytes -= items.front().second;
  items.pop_front();
  if (item->to.empty()) index.erase({"", item->number});
  for (const auto& room : item->to) index.erase({room, item->number});
  return item;
}

template <class Item>
void join_log::indexed_items<Item>::find(std::string_view room, std::uint64_t after,
                                         by_number<Item>& found) const {
  for (auto entry = index.upper_bound({room, after});
       entry != index.end() && entry->first.first == room; ++entry)
    found.try_emplace(entry->first.second, entry->second);
}

join_log::reader join_log::add_reader(time_point created_at) {
  readers_.insert(last_number_);
  return {last_number_, last_number_, created_at};
}

void join_log::remove_reader(const reader& position) {
  readers_.erase(readers_.find(position.commands_after));
  trim();
}

void join_log::add(held_command command) {
  for (std::size_t i = 0; command.is_join && i < command.rooms->size(); ++i) {
    const std::string& name = (*command.rooms)[i];
    if (covered_room& room = rooms_[name]; room.join_count++ == 0) room.cover = cover_(name);
  }
  const std::size_t room_bytes = command.rooms ? held_bytes_of(*command.rooms) : 0;
  commands_.push(std::move(command), room_bytes);
  trim();
}

void join_log::add(held_broadcast event) {
  const std::size_t frame_bytes = event.frames.size_bytes();
  events_.push(std::move(event), frame_bytes);
  trim();
}

void join_log::forget_command() {
  const auto command = commands_.pop();
  if (!command->is_join) return;
  forgotten_join_ = command->number;
  for (const auto& name : *command->rooms) {
    if (const auto room = rooms_.find(name); --room->second.join_count == 0) rooms_.erase(room);
  }
}

void join_log::forget_event() {
  const auto event = events_.pop();
  for (const auto& name : event->to) {
    if (const auto room = rooms_.find(name); room != rooms_.end())
      room->second.forgotten_event = event->number;
  }
}

void join_log::trim() {
  const std::uint64_t read_through = readers_.empty() ? last_number_ : *readers_.begin();
  while (has_joins() && (commands_.oldest().number <= read_through || !commands_.oldest().is_join ||
                         commands_.size_bytes > bytes_max))
    forget_command();
  while (!events_.items.empty() &&
         (!has_joins() || events_.oldest().number < commands_.oldest().number ||
          events_.size_bytes > bytes_max))
    forget_event();
}

std::optional<join_log::joined_rooms> join_log::replay(const reader& position,
                                                       room_name_set socket_rooms) const {
  if (forgotten_join_ > position.commands_after) return std::nullopt;
  by_number<held_command> due;
  commands_.find("", position.commands_after, due);
  for (const auto& room : socket_rooms) commands_.find(room, position.commands_after, due);
  joined_rooms joins;
  room_name_set followed_rooms;
  // A join adds the later commands of its rooms to `due`, and this loop visits them too.
  for (const auto& [number, command] : due) {
    if (!command->selects(socket_rooms)) continue;
    if (!command->is_join) {
      undo_joins(*command, joins, socket_rooms);
    } else if (command->late_since) {
      if (position.created_at <= *command->late_since) return std::nullopt;
    } else {
      for (const auto& name : *command->rooms) {
        const bool is_new = socket_rooms.insert(name).second;
        joins.try_emplace(name, std::max(number, position.events_after), command->arrived_us,
                          is_new);
        if (is_new && followed_rooms.insert(name).second) commands_.find(name, number, due);
      }
    }
  }
  for (const auto& [name, join] : joins) {
    if (rooms_.at(name).forgotten_event > join.events_after) return std::nullopt;
  }
  return joins;
}

join_log::by_number<held_broadcast> join_log::events_of(const joined_rooms& joins) const {
  by_number<held_broadcast> found;
  for (const auto& [name, join] : joins) events_.find(name, join.events_after, found);
  return found;
}

}  // namespace gossamer::detail
