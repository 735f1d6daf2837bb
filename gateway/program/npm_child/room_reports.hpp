// Tells the application what the commands of other nodes have done to its sockets, in their order.
//
// Runs on: its lane.
// Limits: while the link is blocked, all changes of a socket's rooms wait as one mark.
#pragma once

#include "actors/table/socket_core.hpp"
#include "gateway/program/npm_child/app_link.hpp"

#include <map>

namespace gossamer::npm_child {

class room_reports {
 public:
  explicit room_reports(app_link& link) : link_(link) {}

  /// The next changes are those of a command that selects these rooms.
  void begin_command(const name_list& selected_rooms);
  /// `socket` must live until `forget` or `send_all`.
  void add(std::uint64_t number, const detail::socket_core& socket, command_kind kind,
           std::string_view room = {});
  void forget(std::uint64_t number) { marked_.erase(number); }
  /// Call it before each `change_room` of the application is executed.
  void count_own_change();
  void send_all();
  /// The application's changes so far. All reports with a lower count have been sent.
  [[nodiscard]] std::uint64_t change_count() const { return change_count_; }

 private:
  void send_command();

  app_link& link_;
  to_app::command command_;
  std::map<std::uint64_t, const detail::socket_core*> marked_;
  std::uint64_t change_count_ = 0;
};

}  // namespace gossamer::npm_child
