// The messages between a Node application and its child, the gossamer process that it has started
// (child.hpp). They travel on a Unix socket, the link. gateway/npm_package/lib/child/messages.cjs
// has the same lists, and docs/internals/wire/node.md the format. The positions in the enumerations
// and variants of this file are their numbers on the wire.
//
// The application numbers its sessions, sockets and requests. A message with the number of a
// session, socket or request that has ended is ignored.
//
// Pure. Views refer to the batch from which a message was read.
#pragma once

#include "gossamer/session.hpp"
#include "runtime/affinity/key_messages.hpp"
#include "runtime/base/field_codec.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::npm_child {

/// The version of these messages. The npm package and the program must have the same version.
inline constexpr std::string_view link_version = "7";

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

struct frame_view {
  bool is_binary = false;
  std::string_view data{};
  friend void fields(auto& io, frame_view& self) { io(self.is_binary, self.data); }
};

/// The peer of a client's connection, and the client's header `X-Forwarded-For`.
struct client_origin {
  std::string_view address{};
  std::string_view forwarded_for{};
  friend void fields(auto& io, client_origin& self) { io(self.address, self.forwarded_for); }
};

/// The decoder accepts any number as a reason, so this caps a reason at the highest known value.
[[nodiscard]] inline disconnect_reason known_reason(disconnect_reason reason) {
  return std::min(reason, disconnect_reason::server_namespace_disconnect);
}

struct socket_selection {
  std::string_view nsp{};
  name_list rooms{};
  name_list except{};
  bool is_local = false;
  friend void fields(auto& io, socket_selection& self) {
    io(self.nsp, self.rooms, self.except, self.is_local);
  }
};

/// Describes a WebSocket whose descriptor the application passes to the child. It travels with the
/// descriptor, on another socket than the link.
struct passed_upgrade {
  std::uint64_t session = 0;  // The new session's number, or 0 if the WebSocket joins a session.
  std::string_view address{};
  /// The HTTP request. If it is empty, the child reads it from the descriptor.
  std::string_view request{};
  std::string_view server{};      // The Socket.IO server that has accepted the WebSocket.
  std::string_view session_id{};  // The id of the existing session that the WebSocket joins.
  std::uint64_t pipe = 0;  // The number of the pipe if the descriptor is a socket pair's, or 0.
  /// If this is set, the descriptor is no WebSocket, but another child's; see worker_channel.hpp.
  std::string_view socket_offer{};
  /// If this is set, the descriptor is no WebSocket, but a link for pipes; see pipe_links.hpp.
  bool is_pipe_link = false;
  friend void fields(auto& io, passed_upgrade& self) {
    io(self.session, self.address, self.request, self.server, self.session_id, self.pipe,
       self.socket_offer, self.is_pipe_link);
  }
};

/// The application adds this HTTP header to a handshake, with the number of the new session.
inline constexpr std::string_view session_header = "x-gossamer-session";
/// The application adds this HTTP header to an upgrade, once for each header line that it wants in
/// the response.
inline constexpr std::string_view response_header = "x-gossamer-header";
/// The application adds this HTTP header to a handshake whose whole session is for another worker.
inline constexpr std::string_view guest_header = "x-gossamer-guest";

/// What a worker asks for the packets of one namespace of a session; see front_sessions.hpp.
enum class route_action : std::uint8_t { pause, take, give_back };
enum class key_event : std::uint8_t {
  joined,
  restored,
  moved,
  conflict,
  rule_refusal,
  limit_refusal,
  unavailable_refusal
};
enum class command_kind : std::uint8_t { join, leave, disconnect, disconnect_and_close };
enum class tcp_option : std::uint8_t { keep_alive_seconds, no_delay, reset };
enum class query_kind : std::uint8_t { metrics, members, synced, round_trip, obstacle, sent, acks };
enum class emitter_kind : std::uint8_t {
  join,
  leave,
  disconnect,
  disconnect_and_close,
  event,
  server_event,
  none,
  /// The parser cannot encode the event, so the child reports a gap.
  lost
};

/// What an emitter has published in Redis; see `to_app::translate` and `from_app::translation`.
struct emitter_message {
  emitter_kind kind = emitter_kind::none;
  socket_selection selection{};
  name_list rooms{};  // The rooms that the sockets join or leave.
  encoded_packet packet{};
  friend void fields(auto& io, emitter_message& self) {
    io(self.kind, self.selection, self.rooms, self.packet);
  }
};

namespace from_app {

/// Sends a packet to a session's client. A packet without frames repeats the last `send`'s frames.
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

/// Tells the child to connect a socket that the application's middleware has admitted.
struct attach {
  std::uint64_t socket = 0;
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::string_view ticket{};  // The JSON of the pid and offset that the client has presented.
  std::string_view id{};
  std::string_view pid{};  // The private id for connection state recovery. Empty without recovery.
  name_list rooms{};
  std::string_view user{};
  friend void fields(auto& io, attach& self) {
    io(self.socket, self.session, self.nsp, self.ticket, self.id, self.pid, self.rooms, self.user);
  }
};

/// Asks for the saved state of a client that wants to recover. The child answers with `claimed`.
struct claim {
  std::uint64_t socket = 0;
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::string_view ticket{};
  friend void fields(auto& io, claim& self) {
    io(self.socket, self.session, self.nsp, self.ticket);
  }
};

/// Saves `socket.data` before `detach`. Only a socket whose data is saved can recover.
struct save {
  std::uint64_t socket = 0;
  std::string_view data{};
  /// False if the data stays in the application's process, so the session cannot change its node.
  bool may_move = true;
  friend void fields(auto& io, save& self) { io(self.socket, self.data, self.may_move); }
};

/// Tells the child that a socket has ended.
struct detach {
  std::uint64_t socket = 0;
  disconnect_reason reason{};
  friend void fields(auto& io, detach& self) { io(self.socket, self.reason); }
};

/// A socket joins or leaves a room. Both sides count these messages; see `to_app::command`.
struct change_room {
  std::uint64_t socket = 0;
  bool joins = false;
  std::string_view room{};
  std::uint64_t made_at_ms = 0;  // The time on the monotonic clock, which both processes share.
  friend void fields(auto& io, change_room& self) {
    io(self.socket, self.joins, self.room, self.made_at_ms);
  }
};

/// Stands for the last `change_room` with another socket, and counts as one.
struct repeat_change {
  std::uint64_t socket = 0;
  friend void fields(auto& io, repeat_change& self) { io(self.socket); }
};

/// From now on, the session's broadcasts come to the application as `outgoing`.
struct divert {
  std::uint64_t session = 0;
  friend void fields(auto& io, divert& self) { io(self.session); }
};

/// Asks for one `drained`, as soon as no packet waits for the session's client.
struct await_drain {
  std::uint64_t session = 0;
  friend void fields(auto& io, await_drain& self) { io(self.session); }
};

/// Asks how many bytes the session has been sent. The child answers with `bytes_sent`.
struct count_bytes {
  std::uint64_t session = 0;
  friend void fields(auto& io, count_bytes& self) { io(self.session); }
};

/// A call of the application on the `net.Socket` of a WebSocket.
struct set_tcp_option {
  /// The session's number in digits if the session began with this WebSocket, or else its id.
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

/// Makes a permanent namespace. A namespace that is not declared ends with its last socket.
struct declare {
  std::string_view nsp{};
  friend void fields(auto& io, declare& self) { io(self.nsp); }
};

struct broadcast {
  socket_selection selection{};
  bool skips_own_sockets = false;  // True if the application serves this node's receivers itself.
  /// True if the application is handling a `gap_found`, or a signal to stop. Unlike other local
  /// broadcasts, the event then does not keep sessions from moving to another node.
  bool is_notice = false;
  encoded_packet packet{};
  friend void fields(auto& io, broadcast& self) {
    io(self.selection, self.skips_own_sockets, self.is_notice, self.packet);
  }
};

/// Stores an event for recovery, and sends it to these sockets, which share a namespace.
struct deliver {
  std::vector<std::uint64_t> sockets{};
  encoded_packet packet{};
  friend void fields(auto& io, deliver& self) { io(self.sockets, self.packet); }
};

/// Makes the selected sockets join, leave or disconnect, on other nodes and in disconnected
/// sessions that are kept for recovery. The application changes its own sockets one by one.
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
  std::uint64_t number = 0;  // The request's number, or 0 if the sender wants no answers.
  std::uint32_t timeout_ms = 0;
  std::string_view payload{};
  /// If true, the other children return the payload without asking their applications.
  bool only_counts = false;
  friend void fields(auto& io, tell_peers& self) {
    io(self.number, self.timeout_ms, self.payload, self.only_counts);
  }
};

/// Answers the `peer_message` with this number.
struct answer_peer {
  std::uint64_t number = 0;
  std::string_view payload{};
  friend void fields(auto& io, answer_peer& self) { io(self.number, self.payload); }
};

/// Asks the child about its own state. The child answers with an `outcome`, except for the kind
/// `sent`: it writes that number as a decimal packet to `upgrades_fd`, once it has written the
/// earlier messages to its links to other nodes, as far as those take them.
struct query {
  /// A query with the number 0 gets no `outcome`. It reports that the event loop makes progress.
  std::uint64_t number = 0;
  query_kind kind{};
  /// For the kind `acks`, whose outcome is complete unless this client owes another node an ack.
  std::uint64_t session = 0;
  friend void fields(auto& io, query& self) { io(self.number, self.kind, self.session); }
};

/// A polling request of a client. The child answers with a `response`.
struct request {
  std::uint64_t number = 0;
  std::string_view method{};
  std::string_view target{};
  text_list headers{};  // Names and values alternate.
  std::string_view address{};
  bool is_complete = false;  // If false, the body follows in a `request_body`.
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

/// The client has gone before the application could write the `response`.
struct request_aborted {
  std::uint64_t number = 0;
  friend void fields(auto& io, request_aborted& self) { io(self.number); }
};

/// The `response` to a poll has begun to leave the application, so no proxy repeats that poll.
struct response_written {
  std::uint64_t number = 0;
  friend void fields(auto& io, response_written& self) { io(self.number); }
};

/// For this time from now, a stop of the child does not cut off the WebSockets that keep reading.
struct spare_readers {
  std::uint32_t time_ms = 0;
  friend void fields(auto& io, spare_readers& self) { io(self.time_ms); }
};

/// Answers the child's `alive`.
struct alive {
  friend void fields(auto& /*io*/, alive& /*m*/) {}
};

/// The application's server has closed. The child ends its sessions and hands them over to other
/// nodes, but still sends events.
struct retire {
  std::uint64_t number = 0;  // Unless the number is 0, an `outcome` follows the handover.
  friend void fields(auto& io, retire& self) { io(self.number); }
};

/// The application has changed its user or group.
struct credentials {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::vector<std::uint32_t> groups{};
  friend void fields(auto& io, credentials& self) { io(self.user, self.group, self.groups); }
};

/// Answers the oldest `translate`. It names namespaces and rooms as the child knows them, and has
/// the frames that the application's parser has encoded. The only frame of a `server_event` is the
/// payload of a `peer_message`.
struct translation {
  emitter_message content{};
  friend void fields(auto& io, translation& self) { io(self.content); }
};

/// Answers an `operator_event`.
struct operator_result {
  std::uint64_t number = 0;
  std::string_view failure{};
  std::uint64_t socket_count = 0;
  /// If the selection has a namespace, the child counts its sockets and ignores `socket_count`.
  socket_selection selection{};
  friend void fields(auto& io, operator_result& self) {
    io(self.number, self.failure, self.socket_count, self.selection);
  }
};

/// Names the user of a socket that is attached.
struct name_user {
  std::uint64_t socket = 0;
  std::string_view user{};
  bool is_connecting = false;  // True while the application's `connection` handlers still run.
  friend void fields(auto& io, name_user& self) { io(self.socket, self.user, self.is_connecting); }
};

/// Reports a client's event for `gossamer trace`, while the session is `traced`.
struct received {
  std::uint64_t socket = 0;
  std::string_view name{};
  std::string_view items{};  // The beginning of the arguments' JSON.
  std::uint64_t size_bytes = 0;
  friend void fields(auto& io, received& self) {
    io(self.socket, self.name, self.items, self.size_bytes);
  }
};

/// Reports for `gossamer trace` that a middleware has refused a connect or an event.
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

// The remaining messages belong to affinity (app_affinity.hpp). They name a worker by the text of
// its node's id.

/// Says that the application has named the keys that it already holds, or that it is stopping.
/// An application without rules sends it too, when it stops or has closed its port.
struct serve_keys {
  std::uint32_t keys_max = 0;
  bool is_stopping = false;
  bool has_store = false;  // True if the application has the rule `load`.
  friend void fields(auto& io, serve_keys& self) {
    io(self.keys_max, self.is_stopping, self.has_store);
  }
};

/// Asks for a key's holder. A new key is charged to the user, or else to the address. The child
/// answers with `key_located`.
struct locate_key {
  std::uint64_t number = 0;
  std::string_view key{};
  bool only_finds = false;  // If true, a free key stays free, and counts as unavailable.
  affinity::lookup_mode mode{};
  std::string_view user{};
  client_origin origin{};
  friend void fields(auto& io, locate_key& self) {
    io(self.number, self.key, self.only_finds, self.mode, self.user, self.origin);
  }
};

/// The application has used or restored a key, or has held it before this child started.
struct hold_key {
  std::string_view key{};
  affinity::tenure terms{};
  bool is_lapsed = false;
  friend void fields(auto& io, hold_key& self) { io(self.key, self.terms, self.is_lapsed); }
};

struct release_key {
  std::string_view key{};
  friend void fields(auto& io, release_key& self) { io(self.key); }
};

/// A message for one worker's application, which gets it as `worker_note`.
struct tell_worker {
  std::string_view worker{};
  std::string_view payload{};
  friend void fields(auto& io, tell_worker& self) { io(self.worker, self.payload); }
};

/// Opens a session for a client of the worker `front`; see guest_sessions.hpp.
struct open_guest {
  std::uint64_t session = 0;
  std::string_view front{};
  std::uint64_t front_session = 0;
  std::string_view nsp{};  // An empty name stands for all namespaces.
  std::string_view id{};
  std::uint8_t revision = 0;
  client_origin origin{};
  friend void fields(auto& io, open_guest& self) {
    io(self.session, self.front, self.front_session, self.nsp, self.id, self.revision, self.origin);
  }
};

/// Changes where a namespace's packets go. A pause is answered with an `outcome`.
struct route_socket {
  std::uint64_t number = 0;
  std::uint64_t session = 0;
  std::string_view nsp{};
  route_action action{};
  friend void fields(auto& io, route_socket& self) {
    io(self.number, self.session, self.nsp, self.action);
  }
};

/// Returns a client's packet for a namespace that has moved, if the child cannot parse packets.
struct route_input {
  std::uint64_t session = 0;
  std::string_view nsp{};
  std::vector<frame_view> frames{};
  friend void fields(auto& io, route_input& self) { io(self.session, self.nsp, self.frames); }
};

/// Reports an event for the metrics and for `gossamer trace`. Texts that do not apply are empty.
struct key_report {
  key_event event{};
  std::string_view key{};
  std::string_view user{};
  std::string_view socket_id{};
  std::string_view holder{};
  friend void fields(auto& io, key_report& self) {
    io(self.event, self.key, self.user, self.socket_id, self.holder);
  }
};

/// Chooses the way of a pipe's output; see piped_websockets.hpp. With `offers_link`, the
/// application does not read the socket pair until `pipe_resumes`. Without it, the client is slow.
struct pipe_flow {
  std::uint64_t pipe = 0;
  bool offers_link = false;
  std::uint64_t read_bytes = 0;  // All that the application has read from the pair.
  friend void fields(auto& io, pipe_flow& self) {
    io(self.pipe, self.offers_link, self.read_bytes);
  }
};

/// Says that the client will send none of the remaining acks of `to_app::acks_kept`.
struct drop_acks {
  std::uint64_t socket = 0;
  friend void fields(auto& io, drop_acks& self) { io(self.socket); }
};

/// Says whether the application listens for gaps. While it does not, a gap makes its clients
/// reconnect.
struct listen_for_gaps {
  bool is_listening = false;
  friend void fields(auto& io, listen_for_gaps& self) { io(self.is_listening); }
};

using message =
    std::variant<send, close, attach, claim, save, detach, change_room, divert, await_drain,
                 client_ack, declare, broadcast, deliver, command, ask_clients, tell_peers,
                 answer_peer, query, request, request_body, request_aborted, alive, retire,
                 credentials, count_bytes, set_tcp_option, translation, operator_result, name_user,
                 received, refusal, serve_keys, locate_key, hold_key, release_key, tell_worker,
                 open_guest, route_socket, route_input, key_report, pipe_flow, response_written,
                 spare_readers, drop_acks, listen_for_gaps, repeat_change>;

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

/// The child has handled a `passed_upgrade`. If no `opened` came before, the upgrade was refused.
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
  std::string_view fault;  // The cause of a transport error, if it is known.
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

/// Reports what a command of another node has changed. The child had executed `change_count`
/// messages `change_room` before the command. A later `change_room` wins over the command.
struct command {
  std::uint64_t change_count = 0;
  name_list selected_rooms{};
  std::vector<socket_change> changes{};
  friend void fields(auto& io, command& self) {
    io(self.change_count, self.selected_rooms, self.changes);
  }
};

/// Lists all rooms of a socket. It replaces the reports of the commands that have changed the
/// socket's rooms while the link was blocked.
struct socket_rooms {
  std::uint64_t socket = 0;
  std::uint64_t change_count = 0;
  text_list rooms{};
  friend void fields(auto& io, socket_rooms& self) {
    io(self.socket, self.change_count, self.rooms);
  }
};

/// A packet that the application must send itself, to a session for which it has sent `divert`.
/// Without frames, it repeats the frames of the last `outgoing`.
struct outgoing {
  std::uint64_t session = 0;
  bool is_foreign = false;  // True if the packet comes from another node, and is no replay.
  bool compress = true;
  std::vector<frame_view> frames{};
  friend void fields(auto& io, outgoing& self) {
    io(self.session, self.is_foreign, self.compress, self.frames);
  }
};

/// Answers `await_drain`: the kernel or a poll has taken all earlier packets of the session.
struct drained {
  std::uint64_t session = 0;
  friend void fields(auto& io, drained& self) { io(self.session); }
};

struct bytes_sent {
  std::uint64_t session = 0;
  std::uint64_t size_bytes = 0;
  friend void fields(auto& io, bytes_sent& self) { io(self.session, self.size_bytes); }
};

/// Answers a `claim` with the socket's saved state.
struct claimed {
  std::uint64_t socket = 0;
  std::string_view id{};  // The socket's earlier id. Empty if the session does not recover.
  text_list rooms{};
  std::string_view data{};
  friend void fields(auto& io, claimed& self) { io(self.socket, self.id, self.rooms, self.data); }
};

/// Delivers the `tell_peers` of another node's application.
struct peer_message {
  std::uint64_t number = 0;  // The number for `answer_peer`, or 0 if no answer is wanted.
  std::string_view payload{};
  friend void fields(auto& io, peer_message& self) { io(self.number, self.payload); }
};

/// Answers the `ask_clients`, `tell_peers`, `query` or `retire` with this number.
struct outcome {
  std::uint64_t number = 0;
  bool is_complete = false;
  text_list items{};
  /// The nodes that have not answered. If a limit is the cause, a last entry that begins with
  /// `limit reached: ` describes it. No node has a blank in its name.
  name_list missing{};
  friend void fields(auto& io, outcome& self) {
    io(self.number, self.is_complete, self.items, self.missing);
  }
};

/// Reports that messages of another node or of Redis may be lost.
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

/// Asks the application to answer with its own `alive`. The child sends it each second, and after
/// many messages of clients. Only the periodic message has the two counts.
struct alive {
  bool is_periodic = false;
  std::uint64_t change_count = 0;   // No later `command` has a lower `change_count`.
  std::uint64_t relayed_count = 0;  // The WebSockets here whose sessions are on other hosts.
  friend void fields(auto& io, alive& self) {
    io(self.is_periodic, self.change_count, self.relayed_count);
  }
};

/// Asks for the `translation` of a Redis emitter's message. Namespaces and rooms have the emitter's
/// names. The frames of an event are its JSON, with the marks of gossamer/json_marks.hpp, and then
/// its attachments.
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

/// Says whether the application must report the session's following events as `received`.
struct traced {
  std::uint64_t session = 0;
  bool is_traced = false;
  friend void fields(auto& io, traced& self) { io(self.session, self.is_traced); }
};

/// Answers `locate_key`.
struct key_located {
  std::uint64_t number = 0;
  affinity::lookup_result result{};
  std::string_view worker{};
  friend void fields(auto& io, key_located& self) { io(self.number, self.result, self.worker); }
};

struct key_taken {
  std::string_view key{};
  affinity::tenure terms{};
  friend void fields(auto& io, key_taken& self) { io(self.key, self.terms); }
};

/// Another worker holds a key that this worker has held.
struct key_lost {
  std::string_view key{};
  bool is_lapsed = false;  // If true, the state stays, and `key_taken` or a real loss follows.
  friend void fields(auto& io, key_lost& self) { io(self.key, self.is_lapsed); }
};

/// Comes each second, and at each change of the roster, if this node's host votes.
struct key_lease {
  std::uint64_t held_at_ms = 0;  // A time of the steady clock at which the node had a lease, or 0.
  bool is_outnumbered = false;
  friend void fields(auto& io, key_lease& self) { io(self.held_at_ms, self.is_outnumbered); }
};

struct worker_note {
  std::string_view worker{};
  std::string_view payload{};
  friend void fields(auto& io, worker_note& self) { io(self.worker, self.payload); }
};

/// Notes to or from this worker may be lost.
struct worker_lost {
  std::string_view worker{};
  friend void fields(auto& io, worker_lost& self) { io(self.worker); }
};

struct worker_entry {
  std::string id{};
  /// Where the worker takes descriptors if it is on this host (descriptor_exchange.hpp), or empty.
  std::string socket_name{};
  bool is_starting = false;  // True until the worker has named the keys that it already holds.
  bool is_stopping = false;
  friend void fields(auto& io, worker_entry& self) {
    io(self.id, self.socket_name, self.is_starting, self.is_stopping);
  }
};

/// Lists the other workers that have rules of affinity, after each change.
struct workers {
  std::string own_id{};
  std::vector<worker_entry> peers{};
  std::uint32_t other_count = 0;  // The members without rules, among them jobs and other servers.
  friend void fields(auto& io, workers& self) { io(self.own_id, self.peers, self.other_count); }
};

/// Bytes for the client of a pipe. Without data, it repeats those of the last `pipe_output`.
struct pipe_output {
  std::uint64_t pipe = 0;
  std::string_view data{};
  friend void fields(auto& io, pipe_output& self) { io(self.pipe, self.data); }
};

/// The further output of a pipe, and its end, come through its socket pair.
struct pipe_resumes {
  std::uint64_t pipe = 0;
  bool is_final = false;  // The pipe will not use the link again, whatever is offered.
  friend void fields(auto& io, pipe_resumes& self) { io(self.pipe, self.is_final); }
};

/// The first message on another worker's link; see pipe_links.hpp.
struct pipe_link_ready {
  friend void fields(auto& /*io*/, pipe_link_ready& /*self*/) {}
};

/// With affinity, announces each leave and disconnect from outside. It may be meant for a socket
/// that is moving here.
struct removal_begins {
  socket_selection selection{};
  command_kind kind{};
  name_list rooms{};
  friend void fields(auto& io, removal_begins& self) { io(self.selection, self.kind, self.rooms); }
};

/// Follows the reports of what the last `removal_begins` has changed.
struct removal_ends {
  friend void fields(auto& /*io*/, removal_ends& /*self*/) {}
};

/// Names the acks that other nodes still await from a detached socket, which may have moved.
/// `client_ack` takes them until `drop_acks`.
struct acks_kept {
  std::uint64_t socket = 0;
  std::vector<std::uint64_t> ids{};
  friend void fields(auto& io, acks_kept& self) { io(self.socket, self.ids); }
};

using message =
    std::variant<text, binary, opened, settled, upgraded, heartbeat, closed, response, command,
                 socket_rooms, outgoing, drained, claimed, peer_message, outcome, gap_found, ready,
                 alive, bytes_sent, translate, operator_event, traced, key_located, key_taken,
                 key_lost, worker_note, worker_lost, workers, pipe_output, pipe_resumes,
                 pipe_link_ready, removal_begins, removal_ends, acks_kept, key_lease>;

}  // namespace to_app

}  // namespace gossamer::npm_child
