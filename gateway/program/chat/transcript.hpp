// Stores and delivers the messages of the demo chat's rooms, in a gossamer::history. A message's id
// is the number of its entry.
//
// With a store, an entry also has the digest of its author's key, which no client gets. The
// parameters `key` are such digests. A changed message is a new entry that replaces the old entry.
//
// Runs on: any thread, but a function that takes a socket runs on the socket's lane.
#pragma once

#include "words.hpp"
#include <gossamer/history.hpp>
#include <optional>
#include <string>

namespace chat {

class transcript {
 public:
  explicit transcript(gossamer::server& io);
  transcript(const transcript&) = delete;
  transcript& operator=(const transcript&) = delete;

  /// Returns the room's last messages. If the client is still in the room once they are read, it
  /// also gets all later messages.
  gossamer::task<gossamer::outcome<page_answer>> follow(gossamer::socket client, std::string room,
                                                        std::string key) const;
  static void unfollow(const gossamer::socket& client, const std::string& room);
  /// Sends the message to the other members of its room, and returns the message with its id.
  /// Errors: `already_sent` if the room has a message with this nonce.
  gossamer::task<gossamer::outcome<message>> say(gossamer::socket client, message post,
                                                 std::string key,
                                                 std::optional<std::string> nonce) const;
  gossamer::task<gossamer::outcome<page_answer>> earlier(std::string room, std::string position,
                                                         std::string key) const;
  /// Replaces the text of the message at `position`. An empty text deletes the message.
  gossamer::task<gossamer::outcome<message>> change(gossamer::socket client, std::string room,
                                                    std::string position, std::string text,
                                                    std::string key) const;
  /// Drops the room's messages from memory. With a store, the messages stay.
  void forget(const std::string& room) const;

 private:
  gossamer::server& io_;
  const gossamer::history past_;
};

}  // namespace chat
