// The messages of the chat's rooms, in a gossamer::history. A message's id is its entry's number.
//
// Releases up to 0.3 have no history. So a message also goes out as a plain broadcast, for their
// clients and for sessions that have moved here from them. What is said on such a node reaches all
// clients by its own broadcast, and is copied into the history.
//
// With a store, an entry also has the digest of its author's key, which no client gets. A changed
// message is a new entry that replaces the old one.
//
// Any thread, but a function that takes a socket runs on its lane.
#pragma once

#include "words.hpp"
#include <gossamer/history.hpp>
#include <string>
#include <vector>

namespace chat {

class transcript {
 public:
  explicit transcript(gossamer::server& io);
  transcript(const transcript&) = delete;
  transcript& operator=(const transcript&) = delete;

  /// Returns the last messages. If the socket is still a member then, it gets all later ones.
  gossamer::task<gossamer::outcome<page_answer>> follow(gossamer::socket client,
                                                        std::string room) const;
  static void unfollow(const gossamer::socket& client, const std::string& room);
  /// Sends the message to the others in its room, and returns it with its id.
  gossamer::task<gossamer::outcome<message>> say(gossamer::socket client, message post,
                                                 std::string key) const;
  gossamer::task<gossamer::outcome<page_answer>> earlier(std::string room,
                                                         std::string position) const;
  /// Gives the message at the position this text. An empty one deletes it.
  gossamer::task<gossamer::outcome<message>> change(gossamer::socket client, std::string room,
                                                    std::string position, std::string text,
                                                    std::string key) const;
  /// It does nothing with a store.
  void forget(const std::string& room) const;

 private:
  void copy_past(const gossamer::broadcast_answers& answers) const;
  void copy_from_older_node(const message& post) const;

  gossamer::server& io_;
  const gossamer::history past_;
};

}  // namespace chat
