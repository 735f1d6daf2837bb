// The messages with which the node of an admin gathers the state of the cluster for the Admin UI,
// and passes on the admin's commands. They form the protocol `admin ui` between nodes
// (reporter.hpp). The functions `fields` define their encoding for runtime/base/field_codec.hpp.
#pragma once

#include "gossamer/admin_ui.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::admin_ui {

/// Reports leave out namespaces and rooms with longer names.
inline constexpr std::size_t name_bytes_max = 256;

struct report_request {
  std::uint64_t sockets_max = 0;
  std::uint64_t traced_after = 0;  // The `last_trace` of the previous report.
};

struct listed_socket {
  std::string nsp;
  std::string id;
  std::vector<std::string> rooms{};
  std::string details{};  // A JSON object with the socket's other properties that the UI shows.
  bool operator==(const listed_socket&) const = default;
};

enum class trace_kind : std::uint8_t { received, sent, disconnect };

[[nodiscard]] constexpr bool is_event(trace_kind kind) {
  return kind == trace_kind::received || kind == trace_kind::sent;
}

/// One recorded event or disconnect of a socket. Each node numbers its traces from 1.
struct trace {
  std::uint64_t number = 0;
  trace_kind kind = trace_kind::received;
  std::uint64_t time_ms = 0;  // The time since 1970.
  std::string nsp;
  std::string id;
  std::string text;  // The event as a JSON array, or the reason of the disconnect.
};

struct named_count {
  std::string name;
  std::uint64_t count = 0;
};

/// A node's answer to a `report_request`. Ids and room names are unchanged, and all other data of
/// clients is redacted (redaction.hpp).
struct node_report {
  std::string name;
  std::string hostname;
  std::uint64_t pid = 0;
  std::uint64_t uptime_s = 0;
  std::uint64_t clients = 0;
  std::uint64_t polling_clients = 0;
  std::vector<named_count> namespaces;
  /// Counters since the node's start, named `type` or `type:subType`.
  std::vector<named_count> totals;
  /// True if socket ids must be hidden: a socket of Engine.IO 3 has the id of its session.
  bool has_secret_ids = false;
  std::vector<listed_socket> sockets;
  std::uint64_t last_trace = 0;
  std::vector<trace> traces;
};

/// An admin's command. One node that has the namespace gets it, and runs it for the whole cluster.
struct command_request {
  admin_command command;
  /// The deadline, as a time since 1970. A node that was paused must not run the command later.
  std::uint64_t until_ms = 0;
};

using message = std::variant<report_request, node_report, command_request>;

template <class Io>
void fields(Io& io, report_request& request) {
  io(request.sockets_max, request.traced_after);
}

template <class Io>
void fields(Io& io, listed_socket& socket) {
  io(socket.nsp, socket.id, socket.rooms, socket.details);
}

template <class Io>
void fields(Io& io, trace& entry) {
  io(entry.number, entry.kind, entry.time_ms, entry.nsp, entry.id, entry.text);
}

template <class Io>
void fields(Io& io, named_count& entry) {
  io(entry.name, entry.count);
}

template <class Io>
void fields(Io& io, node_report& report) {
  io(report.name, report.hostname, report.pid, report.uptime_s, report.clients,
     report.polling_clients, report.namespaces, report.totals, report.has_secret_ids,
     report.sockets, report.last_trace, report.traces);
}

template <class Io>
void fields(Io& io, command_request& request) {
  io(request.command.action, request.command.nsp, request.command.target, request.command.room,
     request.until_ms);
}

}  // namespace gossamer::admin_ui
