// The messages between a Node application and its child. gateway/npm_package/lib/messages.cjs has
// the same lists, and docs/internals/wire/node.md the format.
//
// The application numbers its sessions, sockets and requests. A message for one that has ended is
// ignored.
//
// Pure. Views refer to the batch from which a message was read.
#pragma once

#include "gossamer/session.hpp"
#include "runtime/base/field_codec.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::npm_child {

/// The package refuses a program with another version.
inline constexpr std::string_view link_version = "3";

using text_list = std::vector<std::string_view>;
using name_list = std::vector<std::string>;

/// An encoded Socket.IO packet. Each frame begins with `4` for text, or `b` for binary data.
struct encoded_packet {
  bool is_volatile = false;
  bool compress = true;
  text_list frames{};
  friend void fields(auto& io, encoded_packet& self) {
    io(self.is_volatile, self.compress, self.frames);
  }
};

struct socket_selection {
  std::string_view nsp{};
  name_list rooms{};
  name_list except{};
  bool is_local = false;
  friend void fields(auto& io, socket_selection& self) {
    io(self.nsp, self.rooms, self.except, self.is_local);
  }
};

/// Comes with the descriptor of a WebSocket, beside the link.
struct passed_upgrade {
  std::uint64_t session = 0;  // 0 if it joins an existing one
  std::string_view address{};
  std::string_view request{};  // If it is empty, the request comes over the descriptor.
  /// Names the Socket.IO server that has accepted it. It is empty if the worker runs release 0.5.
  std::string_view server{};
  std::string_view session_id{};  // of the session that it joins
  friend void fields(auto& io, passed_upgrade& self) {
    io(self.session, self.address, self.request);
    wire::later_fields(io, self.server, self.session_id);
  }
};

/// The header of a handshake that has the number of its session.
inline constexpr std::string_view session_header = "x-gossamer-session";
/// Each such header of an upgrade has one line for the response.
inline constexpr std::string_view response_header = "x-gossamer-header";

enum class command_kind : std::uint8_t { join, leave, disconnect, disconnect_and_close };
enum class tcp_option : std::uint8_t { keep_alive_seconds, no_delay, reset };
enum class query_kind : std::uint8_t { metrics, members, synced, round_trip, obstacle };
enum class emitter_kind : std::uint8_t {
  join,
  leave,
  disconnect,
  disconnect_and_close,
  event,
  server_event,
  none,
  lost  // The parser cannot encode the event, so the child reports a gap.
};

/// What an emitter has published in Redis; see `to_app::translate` and `from_app::translation`.
struct emitter_message {
  emitter_kind kind = emitter_kind::none;
  socket_selection selection{};
  name_list rooms{};  // that the sockets join or leave
  encoded_packet packet{};
  friend void fields(auto& io, emitter_message& self) {
    io(self.kind, self.selection, self.rooms, self.packet);
  }
};

namespace from_app {

/// A packet without frames repeats those of the last `send`.
struct send {
  std::uint64_t session = 0;
  encoded_packet packet{};
  friend void fields(auto& io, send& self) { io(self.session, self.packet); }
};

struct close {
  std::uint64_t session = 0;
  disconnect_reason reason{};
  friend void fields(auto& io, close& self) { io(self.session, self.reason); }
};

/// The middleware has admitted a socket.
struct attach {
  std::uint64_t socket = 0;
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::string_view ticket{};  // the JSON of the pid and offset that the client has presented
  std::string_view id{};
  std::string_view pid{};  // empty without recovery
  name_list rooms{};
  std::string_view user{};
  friend void fields(auto& io, attach& self) {
    io(self.socket, self.session, self.nsp, self.ticket, self.id, self.pid, self.rooms, self.user);
  }
};

/// Asks for the session of a client that returns. `claimed` answers.
struct claim {
  std::uint64_t socket = 0;
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::string_view ticket{};
  friend void fields(auto& io, claim& self) {
    io(self.socket, self.session, self.nsp, self.ticket);
  }
};

/// Only a socket whose data is saved can recover.
struct save {
  std::uint64_t socket = 0;
  std::string_view data{};
  bool may_move = true;  // It is false if the data stays in the application's process.
  friend void fields(auto& io, save& self) { io(self.socket, self.data, self.may_move); }
};

struct detach {
  std::uint64_t socket = 0;
  disconnect_reason reason{};
  friend void fields(auto& io, detach& self) { io(self.socket, self.reason); }
};

/// Both sides count these messages; see `to_app::command`.
struct change_room {
  std::uint64_t socket = 0;
  bool joins = false;
  std::string_view room{};
  friend void fields(auto& io, change_room& self) { io(self.socket, self.joins, self.room); }
};

/// From now on, the session's broadcasts come to the application as `outgoing`.
struct divert {
  std::uint64_t session = 0;
  friend void fields(auto& io, divert& self) { io(self.session); }
};

/// Asks for one `drained`.
struct await_drain {
  std::uint64_t session = 0;
  friend void fields(auto& io, await_drain& self) { io(self.session); }
};

/// Asks for one `bytes_sent`.
struct count_bytes {
  std::uint64_t session = 0;
  friend void fields(auto& io, count_bytes& self) { io(self.session); }
};

/// A call of the application on the `net.Socket` of a WebSocket.
struct set_tcp_option {
  /// The number of a session that has begun with this WebSocket, in digits; otherwise its id.
  std::string_view session{};
  tcp_option option{};
  std::uint16_t value = 0;
  friend void fields(auto& io, set_tcp_option& self) { io(self.session, self.option, self.value); }
};

/// A client's answer to the `ask_clients` of another node.
struct client_ack {
  std::uint64_t socket = 0;
  std::uint32_t ack_id = 0;
  std::string_view payload{};
  friend void fields(auto& io, client_ack& self) { io(self.socket, self.ack_id, self.payload); }
};

/// Makes a namespace that lasts. The others end with their last socket.
struct declare {
  std::string_view nsp{};
  friend void fields(auto& io, declare& self) { io(self.nsp); }
};

struct broadcast {
  socket_selection selection{};
  bool skips_own_sockets = false;  // The application has chosen its own receivers.
  bool reports_gap = false;        // It is no part of a feed that all workers relay.
  encoded_packet packet{};
  friend void fields(auto& io, broadcast& self) {
    io(self.selection, self.skips_own_sockets, self.reports_gap, self.packet);
  }
};

/// Stores an event for recovery, and sends it to these sockets, which share a namespace.
struct deliver {
  std::vector<std::uint64_t> sockets{};
  encoded_packet packet{};
  friend void fields(auto& io, deliver& self) { io(self.sockets, self.packet); }
};

/// A command for other nodes and for sessions that are away. The application changes its own
/// sockets one by one.
struct command {
  socket_selection selection{};
  command_kind kind{};
  name_list rooms{};
  friend void fields(auto& io, command& self) { io(self.selection, self.kind, self.rooms); }
};

/// A broadcast with acks, for the sockets of other nodes.
struct ask_clients {
  std::uint64_t number = 0;
  std::uint32_t timeout_ms = 0;
  std::uint32_t ack_id = 0;
  socket_selection selection{};
  encoded_packet packet{};
  friend void fields(auto& io, ask_clients& self) {
    io(self.number, self.timeout_ms, self.ack_id, self.selection, self.packet);
  }
};

/// A message for the applications of all other nodes.
struct tell_peers {
  std::uint64_t number = 0;  // 0 if it wants no answers
  std::uint32_t timeout_ms = 0;
  std::string_view payload{};
  bool only_counts = false;  // The other children answer by themselves, with the same payload.
  friend void fields(auto& io, tell_peers& self) {
    io(self.number, self.timeout_ms, self.payload, self.only_counts);
  }
};

struct answer_peer {
  std::uint64_t number = 0;
  std::string_view payload{};
  friend void fields(auto& io, answer_peer& self) { io(self.number, self.payload); }
};

struct query {
  std::uint64_t number = 0;
  query_kind kind{};
  friend void fields(auto& io, query& self) { io(self.number, self.kind); }
};

struct request {
  std::uint64_t number = 0;
  std::string_view method{};
  std::string_view target{};
  text_list headers{};  // names and values in turn
  std::string_view address{};
  bool is_complete = false;  // If it is false, `request_body` follows.
  std::string_view body{};
  friend void fields(auto& io, request& self) {
    io(self.number, self.method, self.target, self.headers, self.address, self.is_complete,
       self.body);
  }
};

struct request_body {
  std::uint64_t number = 0;
  std::string_view body{};
  friend void fields(auto& io, request_body& self) { io(self.number, self.body); }
};

struct request_aborted {
  std::uint64_t number = 0;
  friend void fields(auto& io, request_aborted& self) { io(self.number); }
};

/// Answers the child's `alive`.
struct alive {
  friend void fields(auto& /*io*/, alive& /*m*/) {}
};

/// The server has closed. The child ends its sessions and hands them over, but still sends events.
struct retire {
  std::uint64_t number = 0;  // Unless it is 0, an `outcome` follows the handover.
  friend void fields(auto& io, retire& self) { io(self.number); }
};

/// The application has changed its user or group.
struct credentials {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::vector<std::uint32_t> groups{};
  friend void fields(auto& io, credentials& self) { io(self.user, self.group, self.groups); }
};

/// Answers the oldest `translate`, with the child's names and the frames of the application's
/// parser. The only frame of a `server_event` is the payload of a `peer_message`.
struct translation {
  emitter_message content{};
  friend void fields(auto& io, translation& self) { io(self.content); }
};

/// Answers an `operator_event`.
struct operator_result {
  std::uint64_t number = 0;
  std::string_view failure{};
  std::uint64_t socket_count = 0;
  socket_selection selection{};  // If it has a namespace, the child counts these sockets instead.
  friend void fields(auto& io, operator_result& self) {
    io(self.number, self.failure, self.socket_count, self.selection);
  }
};

/// Names the user of a socket that is attached.
struct name_user {
  std::uint64_t socket = 0;
  std::string_view user{};
  bool is_connecting = false;  // The handlers of `connection` still run.
  friend void fields(auto& io, name_user& self) { io(self.socket, self.user, self.is_connecting); }
};

/// A client's event, while its session is `traced`.
struct received {
  std::uint64_t socket = 0;
  std::string_view name{};
  std::string_view items{};  // the beginning of the arguments' JSON
  std::uint64_t size_bytes = 0;
  friend void fields(auto& io, received& self) {
    io(self.socket, self.name, self.items, self.size_bytes);
  }
};

/// A middleware has refused a connect or an event.
struct refusal {
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::string_view id{};
  std::string_view user{};
  std::string_view reason{};
  friend void fields(auto& io, refusal& self) {
    io(self.session, self.nsp, self.id, self.user, self.reason);
  }
};

using message =
    std::variant<send, close, attach, claim, save, detach, change_room, divert, await_drain,
                 client_ack, declare, broadcast, deliver, command, ask_clients, tell_peers,
                 answer_peer, query, request, request_body, request_aborted, alive, retire,
                 credentials, count_bytes, set_tcp_option, translation, operator_result, name_user,
                 received, refusal>;

}  // namespace from_app

namespace to_app {

struct text {
  std::uint64_t session = 0;
  std::string_view data{};
  friend void fields(auto& io, text& self) { io(self.session, self.data); }
};

struct binary {
  std::uint64_t session = 0;
  std::string_view data{};
  friend void fields(auto& io, binary& self) { io(self.session, self.data); }
};

struct opened {
  std::uint64_t session = 0;
  std::string_view id{};
  friend void fields(auto& io, opened& self) { io(self.session, self.id); }
};

/// The upgrade has been handled. If no `opened` came before, it was refused.
struct settled {
  std::uint64_t session = 0;
  friend void fields(auto& io, settled& self) { io(self.session); }
};

struct upgraded {
  std::uint64_t session = 0;
  friend void fields(auto& io, upgraded& self) { io(self.session); }
};

struct heartbeat {
  std::uint64_t session = 0;
  bool is_pong = false;
  friend void fields(auto& io, heartbeat& self) { io(self.session, self.is_pong); }
};

struct closed {
  std::uint64_t session = 0;
  disconnect_reason reason{};
  std::string_view fault;  // the cause of a transport error, if it is known
  friend void fields(auto& io, closed& self) { io(self.session, self.reason, self.fault); }
};

struct response {
  std::uint64_t number = 0;
  std::uint32_t status = 0;
  text_list headers{};
  std::string_view body{};
  friend void fields(auto& io, response& self) {
    io(self.number, self.status, self.headers, self.body);
  }
};

struct socket_change {
  std::uint64_t socket = 0;
  command_kind kind{};
  std::string room{};
  friend void fields(auto& io, socket_change& self) { io(self.socket, self.kind, self.room); }
};

/// What a command of another node has changed. The application's own change of a room wins if it is
/// not among the first `change_count`.
struct command {
  std::uint64_t change_count = 0;
  name_list selected_rooms{};
  std::vector<socket_change> changes{};
  friend void fields(auto& io, command& self) {
    io(self.change_count, self.selected_rooms, self.changes);
  }
};

/// All rooms of a socket that commands have changed while the link was blocked.
struct socket_rooms {
  std::uint64_t socket = 0;
  std::uint64_t change_count = 0;
  text_list rooms{};
  friend void fields(auto& io, socket_rooms& self) {
    io(self.socket, self.change_count, self.rooms);
  }
};

struct outgoing_frame {
  bool is_binary = false;
  std::string_view data{};
  friend void fields(auto& io, outgoing_frame& self) { io(self.is_binary, self.data); }
};

/// A packet for a diverted session, which the application must send itself. Without frames, it is
/// the last one again.
struct outgoing {
  std::uint64_t session = 0;
  bool is_foreign = false;  // It comes from another node, and is no replay.
  bool compress = true;
  std::vector<outgoing_frame> frames{};
  friend void fields(auto& io, outgoing& self) {
    io(self.session, self.is_foreign, self.compress, self.frames);
  }
};

/// The kernel or a poll has taken all that was sent before `await_drain`.
struct drained {
  std::uint64_t session = 0;
  friend void fields(auto& io, drained& self) { io(self.session); }
};

struct bytes_sent {
  std::uint64_t session = 0;
  std::uint64_t size_bytes = 0;
  friend void fields(auto& io, bytes_sent& self) { io(self.session, self.size_bytes); }
};

struct claimed {
  std::uint64_t socket = 0;
  std::string_view id{};  // empty if the session does not recover
  text_list rooms{};
  std::string_view data{};
  friend void fields(auto& io, claimed& self) { io(self.socket, self.id, self.rooms, self.data); }
};

struct peer_message {
  std::uint64_t number = 0;  // 0 if it wants no answer
  std::string_view payload{};
  friend void fields(auto& io, peer_message& self) { io(self.number, self.payload); }
};

/// Ends an `ask_clients`, `tell_peers`, `query` or `retire`.
struct outcome {
  std::uint64_t number = 0;
  bool is_complete = false;
  text_list items{};
  name_list missing{};  // the nodes that have not answered
  friend void fields(auto& io, outcome& self) {
    io(self.number, self.is_complete, self.items, self.missing);
  }
};

struct gap_found {
  std::string_view cause{};
  std::string_view node{};
  bool affects_clients = false;
  friend void fields(auto& io, gap_found& self) { io(self.cause, self.node, self.affects_clients); }
};

struct ready {
  bool is_first_worker = false;
  bool has_redis = false;
  friend void fields(auto& io, ready& self) { io(self.is_first_worker, self.has_redis); }
};

/// Comes each second, and after many messages of clients. Only the former has the two counts.
struct alive {
  bool is_periodic = false;
  std::uint64_t change_count = 0;   // No later `command` has a lower one.
  std::uint64_t relayed_count = 0;  // of the WebSockets whose sessions are on other hosts
  friend void fields(auto& io, alive& self) {
    io(self.is_periodic, self.change_count, self.relayed_count);
  }
};

/// Has the emitter's own names. The frames of an event are its JSON, with the marks of
/// gossamer/json_marks.hpp, and then its attachments.
struct translate {
  emitter_message content{};
  friend void fields(auto& io, translate& self) { io(self.content); }
};

/// The event of `gossamer emit`, as the JSON of a `control::emit_request`.
struct operator_event {
  std::uint64_t number = 0;
  std::string_view request{};
  friend void fields(auto& io, operator_event& self) { io(self.number, self.request); }
};

/// Says whether a trace wants the session's following events.
struct traced {
  std::uint64_t session = 0;
  bool is_traced = false;
  friend void fields(auto& io, traced& self) { io(self.session, self.is_traced); }
};

using message =
    std::variant<text, binary, opened, settled, upgraded, heartbeat, closed, response, command,
                 socket_rooms, outgoing, drained, claimed, peer_message, outcome, gap_found, ready,
                 alive, bytes_sent, translate, operator_event, traced>;

}  // namespace to_app

}  // namespace gossamer::npm_child
