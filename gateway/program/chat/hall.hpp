// What all visitors of the chat share: names, rooms, and who is in them.
//
// In a cluster each node has one, and they tell each other what changes.
//
// Pure: no socket, no clock. Not thread-safe; chat_app keeps it in a gossamer::guarded.
// Limits: rooms_max rooms.
#pragma once

#include "words.hpp"
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace chat {

class hall {
 public:
  hall();

  /// Gives a person a name, and takes the old one back. False if somebody else has it.
  [[nodiscard]] bool rename(const person& who, const std::string& old_name,
                            const std::vector<std::string>& rooms);
  /// The person has gone. Somebody else may have the name by now.
  void forget_name(const person& who);

  /// Puts a person into a room, which begins to exist if need be. False if there are too many.
  [[nodiscard]] bool join(const person& who, const std::string& room);
  /// Takes a person out of a room; with the last one the room ends (but for the lobby).
  /// True if the room is empty then.
  bool leave(const person& who, const std::string& room);

  /// A person of this node has changed. Returns what to tell the others, with the next version.
  [[nodiscard]] presence record(presence now);
  /// The person has come from another node to this one.
  void forget_elsewhere(const std::string& id);
  /// A person on another node has this name and is in these rooms now. Returns what was known
  /// before, or nothing if that is newer.
  std::optional<presence> place(const presence& now);
  /// gossamer::presence lists the person, and will say when its node has lost it.
  void confirm(const std::string& id) { confirmed_.insert(id); }
  /// Presence lists the person no more. Returns it unless its node has said so.
  std::optional<presence> lose(const std::string& id);
  /// The node has gone. Removes and returns those of its people that are not confirmed.
  std::vector<presence> forget_node(const std::string& id);

  /// Without the history.
  [[nodiscard]] join_answer about(const std::string& room) const;
  /// The rooms with the most people, the lobby always among them.
  [[nodiscard]] std::vector<summary> rooms() const;

  /// A change of a room's count is to be told: true if nobody else is about to do so.
  [[nodiscard]] bool announce() { return !std::exchange(announced_, true); }
  void told() { announced_ = false; }

 private:
  struct room {
    std::map<std::string, std::string> people;  // id -> name
  };
  std::unordered_map<std::string, std::string> names_;  // folded name -> id
  std::unordered_map<std::string, room> rooms_;
  static constexpr std::size_t gone_max = 1000;
  void remove(const presence& one);
  void remember_gone(const presence& nobody);

  std::map<std::string, presence> here_;       // by id
  std::map<std::string, presence> elsewhere_;  // by id, with the last ones that have gone
  std::deque<std::string> gone_;               // their ids
  std::set<std::string> confirmed_;
  bool announced_ = false;
};

}  // namespace chat
