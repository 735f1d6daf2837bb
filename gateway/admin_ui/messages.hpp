// The messages of the service `admin ui`, with their fields for runtime/base/field_codec.hpp.
#pragma once

#include "gossamer/admin_ui.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::admin_ui {

/// Namespaces and rooms with longer names are left out.
inline constexpr std::size_t name_bytes_max = 256;

struct report_request {
  std::uint64_t sockets_max = 0;
  std::uint64_t traced_after = 0;  // the `last_trace` of the previous report
};

struct listed_socket {
  std::string nsp;
  std::string id;
  std::vector<std::string> rooms{};
  std::string details{};  // a JSON object with the other members that the UI knows
  bool operator==(const listed_socket&) const = default;
};

enum class trace_kind : std::uint8_t { received, sent, disconnect };

[[nodiscard]] constexpr bool is_event(trace_kind kind) {
  return kind == trace_kind::received || kind == trace_kind::sent;
}

struct trace {
  std::uint64_t number = 0;
  trace_kind kind = trace_kind::received;
  std::uint64_t time_ms = 0;  // since 1970
  std::string nsp;
  std::string id;
  std::string text;  // the event as a JSON array, or the reason
};

struct named_count {
  std::string name;
  std::uint64_t count = 0;
};

/// Ids and rooms are the real ones, and all else is redacted.
struct node_report {
  std::string name;
  std::string hostname;
  std::uint64_t pid = 0;
  std::uint64_t uptime_s = 0;
  std::uint64_t clients = 0;
  std::uint64_t polling_clients = 0;
  std::vector<named_count> namespaces;
  std::vector<named_count> totals;  // since the start, by `type` or `type:subType`
  bool has_secret_ids = false;      // A socket of Engine.IO 3 has the id of its session.
  std::vector<listed_socket> sockets;
  std::uint64_t last_trace = 0;
  std::vector<trace> traces;
};

/// Goes to one node that has the namespace, which runs it for the whole cluster.
struct command_request {
  admin_command command;
  std::uint64_t until_ms = 0;  // since 1970; a node that was paused must not run it later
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
