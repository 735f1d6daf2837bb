// The messages between nodes, as values. `docs/internals/wire/cluster.md` describes their bytes.
//
// A message with a `request` is a request or a part of an answer. The asking node chooses the id,
// and the answers repeat it. All messages are sent in order on the one link between two nodes.
//
// A `time_point` is on the sender's steady clock, and the receiver's exchange converts it to its
// own. The clock's epoch means that the time is unknown.
//
// A node counts its removals (`sockets_leave`, `sockets_disconnect`, `sockets_close`) and its
// broadcasts that are not volatile. A `serial` is that count, including the message itself. 0
// means that the message is not counted.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/gap.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/selection.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/event_image.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::cluster {

/// Identifies a request. It is unique for one boot of the requesting node.
enum class request_id : std::uint64_t {};

/// An event for the selected sockets. `from` tells actors in the room the id of the socket whose
/// handler emitted the event, and may be empty.
struct broadcast {
  event_image image;
  selection to;
  std::string from;
  std::uint64_t serial = 0;
  bool operator==(const broadcast&) const = default;
};

/// A broadcast that asks for acks. The answer is one ack_expect, and one ack_answer or ack_left for
/// each socket that the ack_expect counts.
struct broadcast_ack {
  request_id request{};
  milliseconds timeout{};
  event_image image;
  selection to;
  std::string from;
  bool operator==(const broadcast_ack&) const = default;
};

/// The number of sockets on the sender's node that got the event. Their acks may arrive before
/// this.
struct ack_expect {
  request_id request{};
  std::uint32_t count = 0;
  bool operator==(const ack_expect&) const = default;
};

/// The ack of a client: the JSON text of its arguments, an array.
struct ack_answer {
  request_id request{};
  socket_id socket;
  bytes json;
  std::vector<bytes> attachments;
  bool operator==(const ack_answer&) const = default;
};

/// Reports that the socket will send no ack, because it has gone or its time is over.
struct ack_left {
  request_id request{};
  socket_id socket;
  bool operator==(const ack_left&) const = default;
};

struct sockets_join {
  std::string nsp;
  selection receivers;
  std::vector<std::string> rooms;
  time_point issued_at{};
  bool operator==(const sockets_join&) const = default;
};

struct sockets_leave {
  std::string nsp;
  selection receivers;
  std::vector<std::string> rooms;
  time_point issued_at{};
  std::uint64_t serial = 0;
  bool operator==(const sockets_leave&) const = default;
};

struct sockets_disconnect {
  std::string nsp;
  selection receivers;
  bool close = false;
  time_point issued_at{};
  std::uint64_t serial = 0;
  bool operator==(const sockets_disconnect&) const = default;
};

/// Closes the connections of the selected sockets without a disconnect packet.
struct sockets_close {
  std::string nsp;
  selection receivers;
  time_point issued_at{};
  std::uint64_t serial = 0;
  bool operator==(const sockets_close&) const = default;
};

struct fetch_sockets {
  request_id request{};
  std::string nsp;
  selection receivers;
  // Node servers ignore the next two fields, and always answer with everything.
  /// At most this many sockets are returned, those with the lowest ids.
  std::uint64_t limit = UINT64_MAX;
  bool with_handshakes = true;
  bool operator==(const fetch_sockets&) const = default;
};

/// A snapshot of a socket.
struct found_socket {
  socket_id id;
  std::vector<std::string> rooms;
  bytes data_json;
  bytes handshake_json;
  /// Replaces `id` for a socket of a server on Redis. Links do not carry this field.
  std::string foreign_id{};
  bool operator==(const found_socket&) const = default;
};

/// One part of the answer to fetch_sockets. `part` counts from 0.
struct sockets_found {
  request_id request{};
  std::uint32_t part = 0;
  bool last = true;
  std::vector<found_socket> sockets;
  /// The number of sockets beyond the limit. The last part has it.
  std::uint64_t omitted = 0;
  bool operator==(const sockets_found&) const = default;
};

/// An event for the namespace's server-side handlers.
struct server_emit {
  event_image image;
  bool operator==(const server_emit&) const = default;
};

struct server_emit_ack {
  request_id request{};
  milliseconds timeout{};
  event_image image;
  bool operator==(const server_emit_ack&) const = default;
};

/// The answer of a handler on another node.
struct server_answer {
  request_id request{};
  bytes json;
  std::vector<bytes> attachments;
  bool operator==(const server_answer&) const = default;
};

/// Why a node asks for a count. The answer follows the sender's earlier commands on the same lanes,
/// so it also confirms them.
enum class count_purpose : std::uint8_t {
  count,
  applied,          // Only the confirmation is wanted; without rooms, every node is asked.
  published,        // Like `applied`, but answered once all members know the receiver's rooms.
  with_connecting,  // A count that includes the sockets that middleware has put into the rooms.
};

struct count_sockets {
  request_id request{};
  std::string nsp;
  selection receivers;
  count_purpose purpose = count_purpose::count;
  [[nodiscard]] bool only_confirms() const {
    return purpose == count_purpose::applied || purpose == count_purpose::published;
  }
  bool operator==(const count_sockets&) const = default;
};

struct socket_count {
  request_id request{};
  std::uint64_t count = 0;
  /// For `published`: the members that have not confirmed the sender's rooms.
  std::vector<std::string> unconfirmed{};
  bool operator==(const socket_count&) const = default;
};

/// The node refuses the request, with a reason for the log. The wire format calls this `refused`.
struct request_refusal {
  request_id request{};
  std::string reason;
  bool operator==(const request_refusal&) const = default;
};

/// A client's request for a session on the receiving node, or a part of one. `stream` names the
/// exchange at the sender, `engine` the Engine.IO server by its path. `head` has the
/// parameters of the request. The sender has checked all that needs no session.
struct forward_request {
  std::uint64_t stream = 0;
  std::string engine;
  session_id session;
  bytes head;
  bytes body;
  bool operator==(const forward_request&) const = default;
};

/// The answer to a client's request: the fields of its head as text, and the body.
struct forward_answer {
  std::uint64_t stream = 0;
  std::string engine;
  std::uint16_t status = 0;
  bool compressible = false;
  bytes head;
  bytes body;
  bool operator==(const forward_answer&) const = default;
};

/// Bytes of a WebSocket whose connection and session are on different nodes: `stream` and `engine`
/// are those of the forward_request that asked for the upgrade. Or a part of a large body, whose
/// end follows in the forward_request or forward_answer with that `stream`.
struct forward_data {
  std::uint64_t stream = 0;
  std::string engine;
  bool to_session = false;  // True for bytes from the client, false for bytes to the client.
  bytes payload;
  bool operator==(const forward_data&) const = default;
};

/// Reports how many bytes of a stream were consumed in all, or taken by the client's kernel.
struct forward_credit {
  std::uint64_t stream = 0;
  std::string engine;
  bool to_session = false;
  std::uint64_t total_bytes = 0;
  bool operator==(const forward_credit&) const = default;
};

/// Reports that the client's connection has closed, or asks to close it.
struct forward_close {
  std::uint64_t stream = 0;
  std::string engine;
  bool to_session = false;
  bool at_once = false;  // True if data that is still queued is dropped.
  bool operator==(const forward_close&) const = default;
};

/// The layer that a `layer_message` belongs to.
enum class layer : std::uint8_t { membership = 1, directory = 2, actors = 3 };
/// Bytes of another layer, which keep their position in the order of the link. The wire format
/// calls this `carried`.
struct layer_message {
  layer owner = layer::directory;
  bytes payload;
  time_point issued_at{};
  /// True for a message of the program, false for the actor layer's own names and views.
  bool is_for_actor = false;
  bool operator==(const layer_message&) const = default;
};

/// Asks for the names of all rooms of a namespace.
struct fetch_rooms {
  request_id request{};
  std::string nsp;
  bool operator==(const fetch_rooms&) const = default;
};

/// One part of the answer to fetch_rooms. `part` counts from 0.
struct rooms_found {
  request_id request{};
  std::uint32_t part = 0;
  bool last = true;
  std::vector<std::string> rooms;
  bool operator==(const rooms_found&) const = default;
};

/// The sender wants to know for the next 30 s how many sockets the receiver has in this room; see
/// watched_rooms.hpp.
struct room_watched {
  std::string nsp;
  std::string room;
  bool operator==(const room_watched&) const = default;
};

/// The sender could not send a message at this position of the link.
struct gap_marker {
  bool affects_clients = true;  // False if the lost message was for an actor.
  bool operator==(const gap_marker&) const = default;
};

/// A WebSocket frame for clients whose connection is on another node than their session. The
/// receiver keeps a frame that has an `id`, so a later frame with the same id needs no `content`.
struct relayed_frame {
  std::uint64_t id = 0;
  bytes content;
  bool operator==(const relayed_frame&) const = default;
};

/// Each of `streams` gets the frames in this order. `frames` are indexes into the frames of the
/// forward_frames message.
struct relay_group {
  std::vector<std::uint32_t> frames;
  std::vector<std::uint64_t> streams;
  bool operator==(const relay_group&) const = default;
};

/// What forward_data would bring to many relayed clients, with each frame only once. The receiver
/// may forget the frames with an id below `oldest_id`.
struct forward_frames {
  std::string engine;
  std::uint64_t oldest_id = 0;
  std::vector<relayed_frame> frames;
  std::vector<relay_group> groups;
  bool operator==(const forward_frames&) const = default;
};

/// All services of the sender; see service.hpp. With `asks`, the receiver answers with its own.
struct service_list {
  struct entry {
    std::string name;
    bool leaving = false;
    bool operator==(const entry&) const = default;
  };
  bool asks = false;
  std::vector<entry> services;
  std::uint64_t serial = 0;
  bool operator==(const service_list&) const = default;
};

/// The bytes from `offset` on of a service's message, which has `total_bytes`.
struct service_data {
  std::string service;
  std::uint32_t total_bytes = 0;
  std::uint32_t offset = 0;
  bytes payload;
  bool operator==(const service_data&) const = default;
};

/// Asks the receiver to send a `barrier` to two nodes, at the same point among its broadcasts: to
/// `source`, from which sessions move, with `source_number`, and to the sender with
/// `target_number`.
struct barrier_request {
  std::string nsp;
  node_id source;
  std::uint64_t source_number = 0;
  std::uint64_t target_number = 0;
  bool operator==(const barrier_request&) const = default;
};

/// Divides the sender's broadcasts while sessions move between two nodes. The old node counts the
/// broadcasts before the barrier, and the new node those after it.
struct barrier {
  std::string nsp;
  std::uint64_t number = 0;
  std::uint64_t serial = 0;
  bool operator==(const barrier&) const = default;
};

/// The members that a new node must be linked to; see runtime/node/join_rule.hpp.
struct member_list {
  bool has_joined = false;  // False if the sender has not joined. It then lists nobody.
  std::vector<node_id> members;
  bool operator==(const member_list&) const = default;
};

/// The sender has published events before it knew the receiver, the last one at `issued_at`.
struct earlier_events {
  time_point issued_at{};
  bool operator==(const earlier_events&) const = default;
};

/// The sender has left the receiver out of events to these rooms, while it may not have heard of
/// the receiver's joins.
struct rooms_skipped {
  struct entry {
    std::uint64_t room = 0;  // The room's key in the directory, or 0 for all rooms.
    time_point issued_at{};  // The time of the last skipped event.
    bool operator==(const entry&) const = default;
  };
  std::vector<entry> rooms;
  bool operator==(const rooms_skipped&) const = default;
};

/// A third node has ended while it held messages for the receiver.
struct source_ended {
  node_id source;
  bool is_certain = true;  // False if `source` has only been down for the whole hold time.
  bool operator==(const source_ended&) const = default;
};

/// Sessions have come to the sender without the receiver's barrier; see
/// runtime/recovery/cursor_table.hpp. They have the receiver's messages up to the serial `after`,
/// and get those beyond `through` that reach the sender. The query asks whether that is all.
struct cursor_query {
  std::string nsp;
  std::uint64_t number = 0;
  std::uint64_t after = 0;
  std::uint64_t through = 0;
  std::vector<std::uint64_t> room_keys{};  // The directory's keys of the namespace and of `rooms`.
  /// The sessions' rooms. `node_port` converts them to keys, and links do not carry them.
  std::vector<std::string> rooms{};
  bool operator==(const cursor_query&) const = default;
};

/// What the sessions of a cursor_query may have missed.
struct cursor_answer {
  std::string nsp;
  std::uint64_t number = 0;
  bool lacks_events = false;
  bool lacks_removals = false;
  std::uint64_t serial = 0;
  bool operator==(const cursor_answer&) const = default;
};

/// A third node answers no probes, and its address has refused a connection; see
/// runtime/node/ended_members.hpp.
struct member_ended {
  node_id member;
  std::uint64_t incarnation = 0;
  bool operator==(const member_ended&) const = default;
};

/// The last removal of each node, as far as the sender knows; see runtime/node/removal_ledger.hpp.
struct removal_report {
  enum class source_state : std::uint8_t {
    living,
    silent,  // The source has been down for the whole hold time.
    ended,
  };
  struct entry {
    node_id source;
    std::uint64_t serial = 0;
    time_point issued_at{};
    source_state state = source_state::living;
    bool operator==(const entry&) const = default;
  };
  std::vector<entry> entries{};
  /// True if the sender has given up removals of its own that the receiver lacks.
  bool has_lost_own = false;
  bool operator==(const removal_report&) const = default;
};

/// A message of the link itself. All messages before number `position` of this link session have
/// arrived or are lost. `lost` of them never arrived, and `dropped` did not reach all their lanes.
/// `free_bytes` of all messages of the session no longer use the window. It always has the newest
/// state, so a lost one does no harm.
struct credit {
  std::uint64_t session = 0;
  std::uint64_t position = 0;
  std::uint64_t lost = 0;
  std::uint64_t dropped = 0;
  std::uint64_t free_bytes = 0;
  bool operator==(const credit&) const = default;
};

/// A message of the link itself: the sender will not send the messages before `position` again,
/// which have `position_bytes`. If the receiver lacks some, they are lost, because of `cause`. The
/// answer is credit, if one is needed.
struct heartbeat {
  std::uint64_t session = 0;
  std::uint64_t position = 0;
  std::uint64_t position_bytes = 0;
  gap_cause cause = gap_cause::reset;
  time_point sent_at{};
  /// How often the sender has reset its requests, streams and services. Of the messages before
  /// `stale_before`, the receiver passes on only those that are held.
  std::uint64_t resets = 0;
  std::uint64_t stale_before = 0;
  /// The numbers that follow the last discarded message of `retention::held` and
  /// `retention::actor`.
  std::uint64_t held_lost_before = 0;
  std::uint64_t actor_lost_before = 0;
  /// The serial of the sender's last removal before it met the receiver, or before it last
  /// discarded messages for the receiver.
  std::uint64_t missed_removal = 0;
  /// If false, the credit that comes with the receiver's own next heartbeat is enough.
  bool needs_answer = true;
  /// If true, the sender's next heartbeat may take `link_settings::idle_heartbeat_interval`.
  bool is_idle = false;
  bool operator==(const heartbeat&) const = default;
};

/// A message of the link itself: the messages after it in the same batch depend on the sender's
/// interest up to this change of its directory.
struct directory_head {
  std::uint64_t change = 0;
  bool operator==(const directory_head&) const = default;
};

/// The position of a type decides its type byte on the wire, so a new type goes directly before
/// `credit`. It also needs a row in message_routing.cpp.
using message_variant =
    std::variant<broadcast, broadcast_ack, ack_expect, ack_answer, ack_left, sockets_join,
                 sockets_leave, sockets_disconnect, fetch_sockets, sockets_found, server_emit,
                 server_emit_ack, server_answer, count_sockets, socket_count, request_refusal,
                 forward_request, forward_answer, forward_data, forward_credit, forward_close,
                 layer_message, fetch_rooms, rooms_found, room_watched, gap_marker, forward_frames,
                 service_list, service_data, barrier_request, barrier, sockets_close, member_list,
                 earlier_events, rooms_skipped, source_ended, cursor_query, cursor_answer,
                 member_ended, removal_report, credit, heartbeat, directory_head>;

/// Any message. Copies and moves are not inline, because for so large a variant they take seconds
/// to compile in each translation unit.
struct message : message_variant {
  using message_variant::message_variant;
  message();
  message(const message& other);
  message(message&& other) noexcept;
  message& operator=(const message& other);
  message& operator=(message&& other) noexcept;
  ~message();
};

}  // namespace gossamer::cluster
