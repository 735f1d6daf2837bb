// The calls of a server to its cluster, as values. `node_port` queues them on any thread, and
// executes them on the service lane. All names in them already begin with the server's scope
// (port_scope.hpp).
#pragma once

#include "runtime/cluster/adapter.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/directory/room_directory.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::node {

namespace commands {

/// A socket has joined or left the namespace whose key in the directory is `nsp`.
struct socket_change {
  std::uint64_t nsp = 0;
  bool joined = false;
  time_point changed_at{};
};

/// A room is occupied on one more lane, or on one lane less.
struct room_change {
  directory::room_key room;
  directory::joiner kind{};
  bool joined = false;
};

/// The caller waits until all members know this node's rooms.
struct publication_wait {
  cluster::requester<std::vector<std::string>> caller;
  /// The namespace and the rooms for which a socket waits, or empty for all rooms.
  std::vector<directory::room_key> rooms{};
};

/// The server wants to know how many sockets the other nodes have in a namespace or in `room`.
struct count_watch {
  std::uint64_t key = 0;
  std::optional<cluster::room_watched> room;
};

/// The server looks for the nodes that have published a session. The answer repeats `number`.
struct session_search {
  directory::room_key room;
  std::uint64_t number = 0;
};

/// An event or a command for all nodes that it concerns.
struct outgoing_message {
  cluster::message content;
  cluster::priority priority{};
  std::size_t admitted_bytes = 0;  // The size that `backpressure::admit` has counted.
  /// The member that has all receivers, if the sender knows it. A joining node then need not wait.
  std::optional<node_id> known_receiver{};
};

struct request {
  cluster::message content;
  duration timeout{};
  cluster::requester<cluster::request_outcome> caller;
  bool follows_join = false;  // True if the calling handler has joined a room before.
  bool has_known_receiver = false;
};

struct request_with_acks {
  cluster::broadcast_ack content;
  cluster::requester<cluster::ack_outcome> caller;
  std::size_t admitted_bytes = 0;
  bool follows_join = false;
  bool has_known_receiver = false;
};

/// A message for one node, which may be this node.
struct direct_message {
  node_id target;
  cluster::message content;
};

struct service_change {
  std::string name;
  std::shared_ptr<cluster::service> added;  // Null announces that the service is leaving.
};

struct service_message {
  std::string name;
  node_id target;
  bytes payload;
};

/// A function that runs after all earlier commands, also those that wait for the node to join.
struct ordered_call {
  std::function<void()> action;
  bool awaits_join = false;  // If true, the function itself waits for that too.
};

struct server_ends {};

}  // namespace commands

using port_command =
    std::variant<commands::socket_change, commands::room_change, commands::publication_wait,
                 commands::count_watch, commands::session_search, commands::outgoing_message,
                 commands::request, commands::request_with_acks, commands::direct_message,
                 commands::service_change, commands::service_message, commands::ordered_call,
                 commands::server_ends>;

}  // namespace gossamer::node
