// Lets a higher layer, such as presence, learn which sockets of a namespace are in which rooms.
// Unlike the application's handlers for rooms, an observer needs no lock between the lanes.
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

  /// Reports an admitted socket. It is already in the rooms from middleware or its earlier session.
  virtual void on_connected(socket_core& socket) = 0;
  /// Reports a join. A join by middleware comes before `on_connected`, and the rooms of an earlier
  /// session are reported after `on_connected`.
  virtual void on_joined(socket_core& socket, std::string_view room) = 0;
  virtual void on_left(socket_core& socket, std::string_view room) = 0;
  /// Reports the end of a socket. Recovery keeps what this call adds to the socket's data.
  virtual void on_closed(socket_core& socket) = 0;
  /// Reports that a session that is kept for recovery has been put into a room.
  virtual void on_joined_away(typed_data& session_data, std::string_view room) = 0;
  /// Reports that a connecting socket is about to share the entries of a session's data. It will
  /// not see an entry that is added later.
  virtual void on_recovering(typed_data& session_data) = 0;

 protected:
  ~member_observer() = default;
};

}  // namespace gossamer::detail
