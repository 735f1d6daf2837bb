// Learns which sockets of a namespace are in which rooms. Unlike the application's handlers for
// rooms, it does not make the lanes take turns.
//
// Runs on: the socket's lane. It must neither send nor call the application.
#pragma once

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::detail {

class socket_core;

class member_observer {
 public:
  using typed_data = std::vector<std::pair<const void*, std::shared_ptr<void>>>;

  /// The socket has the rooms that middleware or its earlier session has given it.
  virtual void on_connected(socket_core& socket) = 0;
  /// Also called before `on_connected`, and again after it for the rooms of an earlier session.
  virtual void on_joined(socket_core& socket, std::string_view room) = 0;
  virtual void on_left(socket_core& socket, std::string_view room) = 0;
  /// Recovery keeps what the observer adds to the socket's data here.
  virtual void on_closed(socket_core& socket) = 0;
  /// A session that is away has been put into a room.
  virtual void on_joined_away(typed_data& session_data, std::string_view room) = 0;

 protected:
  ~member_observer() = default;
};

}  // namespace gossamer::detail
