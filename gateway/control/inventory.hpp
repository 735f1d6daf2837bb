// What the control socket (control_socket.hpp) can ask of a server, and the answers of `gossamer
// counts`, `gossamer rooms` and `gossamer explain`: tables for people, and JSON for programs.
//
// Pure.
#pragma once

#include "gateway/control/actors_text.hpp"
#include "gateway/trace/trace_filter.hpp"
#include "gossamer/errc.hpp"
#include "runtime/node/node_port.hpp"

#include <boost/describe/class.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::control {

struct nsp_entry {
  std::string name;
  std::size_t sockets = 0;    // The sockets on this node.
  std::size_t elsewhere = 0;  // The sockets on the other nodes.
  std::size_t rooms = 0;      // The rooms on this node.
};
struct room_entry {
  std::string nsp;
  std::string name;
  std::size_t sockets = 0;         // The room's sockets on this node.
  std::vector<std::size_t> lanes;  // The lanes that have members of the room.
};

using clients_by_node = std::map<std::string, std::size_t>;
struct node_clients {
  std::string name;
  std::size_t clients = 0;
  std::string problem{};  // Why the node cannot take part in rebalancing. Empty if it can.
};
BOOST_DESCRIBE_STRUCT(node_clients, (), (name, clients, problem))

/// The event of `gossamer emit`.
struct emit_request {
  std::string nsp = "/";
  std::vector<std::string> to;
  std::vector<std::string> except;
  std::string event;
  std::string values = "[]";  // The event's arguments as a JSON array.
};
BOOST_DESCRIBE_STRUCT(emit_request, (), (nsp, to, except, event, values))

/// Sends an event. `done` gets the number of selected sockets in the cluster, or the reason why the
/// event is not sent.
using emit_function =
    std::function<void(const emit_request&, std::function<void(outcome<std::size_t>)> done)>;

/// Describes the process of a Node application, as opposed to its child.
struct worker_usage {
  std::uint64_t resident_bytes = 0;
  std::optional<std::uint64_t> restart_count{};  // Only `gossamer run` counts the restarts.
};
using usages_by_id = std::map<std::string, worker_usage>;

/// What a Node application adds to the server that runs as its child. Empty for all other servers.
struct application_hooks {
  /// Names the application. The workers of a host that act as one server share the name.
  std::string identity;
  emit_function emit;  // Takes the place of `inventory::emit`.
  /// Finds the worker that holds a key of affinity. It is empty if the application has no rules.
  /// `done` runs on a lane, and gets an empty name if nobody holds the key. Runs on: any thread.
  std::function<void(std::string key, std::function<void(std::string holder_name)> done)>
      find_key{};
  /// Asks all workers for their usage, and leaves out those that do not answer in time.
  /// Runs on: any thread.
  std::function<void(std::function<void(const usages_by_id&)> done)> ask_usages{};
};

/// The functions through which commands reach one server of a node. Runs on: any thread.
struct inventory {
  std::function<std::vector<nsp_entry>()> namespaces;
  std::function<std::vector<room_entry>()> rooms;
  /// Makes each named node close the given number of its clients within `shed_time`. The callback
  /// gets all nodes, with the numbers of clients that they had before.
  std::function<void(const clients_by_node&, std::function<void(const std::vector<node_clients>&)>)>
      shed{};
  /// Starts or renews a trace, and returns its new lines, as `trace_service::poll` does.
  /// Runs on: the service lane, which is the lane without clients.
  std::function<std::optional<std::string>(const tracing::trace_filter&)> trace{};
  emit_function emit{};
  /// Lists the singletons, pools and entity types of all nodes. With the `TYPE/KEY` of an entity,
  /// it lists only the nodes that serve the key, and whether the entity runs there.
  std::function<void(const std::string& path, const std::function<void(actor_list)>& done)>
      actors{};
  const application_hooks* application = nullptr;
};
inline constexpr milliseconds shed_time{1000};

inline constexpr std::size_t rooms_shown_max = 1000;

/// Formats the socket and room counts of each namespace. `self` is the name of this node.
[[nodiscard]] std::string counts_text(std::span<const nsp_entry> namespaces,
                                      const std::string& self, bool as_json);
/// Formats at most `rooms_shown_max` rooms, beginning with the room that has the most sockets.
[[nodiscard]] std::string rooms_text(std::vector<room_entry> rooms, const std::string& self,
                                     bool as_json);

/// A broadcast, as `gossamer explain emit` describes it.
struct broadcast_target {
  std::string nsp = "/";
  std::vector<std::string> rooms;
  std::vector<std::string> except;
};
/// Reads `{"nsp":"/","to":["a"],"except":[]}`. Returns nothing if the text is no JSON object.
[[nodiscard]] std::optional<broadcast_target> read_broadcast_target(std::string_view json);
/// Says which nodes would get the broadcast, and why. `local_rooms` are the rooms of this node. An
/// entry with an empty name stands for a whole namespace.
[[nodiscard]] std::string explain_emit(
    const broadcast_target& target, const std::string& self,
    std::span<const room_entry> local_rooms,
    std::span<const node::node_port::routing_reason> peer_reasons, bool as_json);

}  // namespace gossamer::control
