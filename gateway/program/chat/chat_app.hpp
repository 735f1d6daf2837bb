// The chat of PROTOCOL.md on a Socket.IO server.
//
//     gossamer::server io;
//     chat::chat_app chat(io);
//
// Handlers of different sockets run in parallel. What belongs to one socket (its name, its rooms,
// who sees it type) is kept with the socket and needs no lock; what all share is in a guarded hall.
// Events are sent outside the lock, since sending may end a slow client, whose `disconnect` handler
// wants the lock too.
//
// A node tells the others of each change at once. gossamer::presence brings what they miss that
// way: at a start, a crash, a pause or a gap.
//
// Any thread. Must not be destroyed before the server has stopped.
#pragma once

#include "hall.hpp"
#include "transcript.hpp"
#include "words.hpp"
#include <gossamer/guarded.hpp>
#include <gossamer/presence.hpp>
#include <gossamer/server.hpp>
#include <optional>
#include <string>

namespace chat {

class chat_app {
 public:
  explicit chat_app(gossamer::server& io);
  chat_app(const chat_app&) = delete;
  chat_app& operator=(const chat_app&) = delete;

 private:
  struct visitor;  // what is kept with a socket
  static visitor& state_of(const gossamer::socket& who);

  template <class T>
  using outcome = gossamer::outcome<T>;
  using socket = gossamer::socket;
  using args = gossamer::args;

  outcome<hello_answer> hello(const socket& who, const args& given);
  gossamer::task<outcome<join_answer>> join(socket who, args given);
  outcome<plain_answer> leave(const socket& who, const args& given);
  gossamer::task<outcome<message_answer>> say(socket who, args given);
  gossamer::task<outcome<page_answer>> earlier(socket who, args given);
  gossamer::task<outcome<message_answer>> change(socket who, args given, bool deletes);
  outcome<plain_answer> typing(const socket& who, const args& given);
  void gone(const socket& who, gossamer::disconnect_reason why);
  void returned(const socket& who);

  void type(const socket& who, const std::string& room);
  void end_typing(const socket& who, const std::string& room);
  /// The last person has left the room.
  void end_room(const std::string& room);
  void end_room_later(const std::string& room);
  void rooms_changed();
  void tell_rooms();

  // Other nodes of a cluster.
  void listen_to_nodes();
  void tell_nodes(const socket& who, visitor& now);
  /// Returns what was known before, unless `now` is old news.
  std::optional<presence> place(const presence& now);
  void repair(const gossamer::presence_change& change);
  /// Tells this node's clients what the person's own node could not.
  void tell_clients(const presence& before, const presence& now);

  gossamer::server& io_;
  gossamer::guarded<hall> hall_;
  const gossamer::presence people_;
  const transcript messages_;
};

}  // namespace chat
