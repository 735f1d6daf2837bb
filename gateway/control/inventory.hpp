// What is on a node, for `gossamer counts`, `gossamer rooms` and `gossamer explain`: tables for
// people, and JSON for programs.
//
// Pure.
#pragma once

#include "gateway/trace/trace_filter.hpp"
#include "gossamer/errc.hpp"
#include "runtime/node/node_port.hpp"

#include <boost/describe/class.hpp>

#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::control {

struct nsp_entry {
  std::string name;
  std::size_t sockets = 0;    // on this node
  std::size_t elsewhere = 0;  // on the other nodes
  std::size_t rooms = 0;      // on this node
};
struct room_entry {
  std::string nsp;
  std::string name;
  std::size_t sockets = 0;         // on this node
  std::vector<std::size_t> lanes;  // that have some
};

using clients_by_node = std::map<std::string, std::size_t>;
struct node_clients {
  std::string name;
  std::size_t clients = 0;
  std::string problem{};  // why it can take no part in rebalancing; empty if it can
};
BOOST_DESCRIBE_STRUCT(node_clients, (), (name, clients, problem))

/// The event of `gossamer emit`.
struct emit_request {
  std::string nsp = "/";
  std::vector<std::string> to;
  std::vector<std::string> except;
  std::string event;
  std::string values = "[]";  // a JSON array
};
BOOST_DESCRIBE_STRUCT(emit_request, (), (nsp, to, except, event, values))

/// `done` gets the number of selected sockets in the cluster, or why the event is not sent.
using emit_function =
    std::function<void(const emit_request&, std::function<void(outcome<std::size_t>)> done)>;

/// They are empty unless the server is the child of a Node application.
struct application_hooks {
  std::string identity;  // It is the same for the workers of a host that act as one server.
  emit_function emit;    // It takes the place of the server's own.
};

/// One server of a node. Any thread.
struct inventory {
  std::function<std::vector<nsp_entry>()> namespaces;
  std::function<std::vector<room_entry>()> rooms;
  /// Lets each named node close so many of its clients within `shed_time`. `done` gets all nodes,
  /// with their clients before that.
  std::function<void(const clients_by_node&, std::function<void(const std::vector<node_clients>&)>)>
      shed{};
  /// See `trace_service::poll`. Runs on: the service lane.
  std::function<std::optional<std::string>(const tracing::trace_filter&)> trace{};
  emit_function emit{};
  const application_hooks* application = nullptr;
};
inline constexpr milliseconds shed_time{1000};

inline constexpr std::size_t rooms_shown_max = 1000;

/// `self` is the name of this node.
[[nodiscard]] std::string counts_text(std::span<const nsp_entry> namespaces,
                                      const std::string& self, bool as_json);
/// The rooms with the most sockets first, at most `rooms_shown_max`.
[[nodiscard]] std::string rooms_text(std::vector<room_entry> rooms, const std::string& self,
                                     bool as_json);

/// A broadcast, as `gossamer explain emit` describes it.
struct broadcast_target {
  std::string nsp = "/";
  std::vector<std::string> rooms;
  std::vector<std::string> except;
};
/// Reads `{"nsp":"/","to":["a"],"except":[]}`. Empty if it is something else.
[[nodiscard]] std::optional<broadcast_target> read_broadcast_target(std::string_view json);
/// Which nodes get it, and why. `local_rooms` are the rooms of this node; a namespace has no name.
[[nodiscard]] std::string explain_emit(
    const broadcast_target& target, const std::string& self,
    std::span<const room_entry> local_rooms,
    std::span<const node::node_port::routing_reason> peer_reasons, bool as_json);

}  // namespace gossamer::control
