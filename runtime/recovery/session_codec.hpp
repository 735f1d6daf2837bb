// Encodes the messages with which recoverable sessions move from one node, the *source*, to
// another, the *target*. An *origin* is any node that broadcasts. It numbers its messages with
// *serials*, and marks the moment of the move with a *barrier*. session_handover.hpp has the
// protocol. Pure.
//
// Each of the two nodes has its own number for a transfer. A message's `number` is the receiver's.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::session_recovery {

/// What a client needs to get its session back.
struct session_claim {
  std::string nsp;
  session_id pid;
  std::uint64_t offset = 0;
  time_point presented_at{};  // The time at which the client presented this claim.
  bool operator==(const session_claim&) const = default;
};

/// What a node must know to record the events of a session.
struct offered_session {
  session_id pid;
  socket_id id;
  std::vector<std::string> rooms;
  std::uint32_t left_ms = 0;  // The time until the session expires.
  bool has_left_own_room = false;
  bool operator==(const offered_session&) const = default;
};

/// Sessions of one namespace.
struct session_batch {
  std::string nsp;
  std::vector<offered_session> sessions;
  bool operator==(const session_batch&) const = default;
};

/// The place of a session that has moved without the barrier of `origin`; see cursor_table.hpp. The
/// session has all messages of `origin` up to the serial `after`, and skips all up to `through`.
struct cursor_place {
  node_id origin;
  std::uint64_t after = 0;
  std::uint64_t through = 0;
  bool had_later = false;  // An earlier node has given the session messages beyond `after`.
  bool operator==(const cursor_place&) const = default;
};

/// Says that the source hands over the events of `origin` up to `serial`.
struct origin_cut {
  node_id origin;
  std::uint64_t serial = 0;
  bool has_barrier = false;
  bool operator==(const origin_cut&) const = default;
};

/// The events and data of a batch's sessions, in the order of the batch. Each event appears once.
struct session_states {
  struct frame {
    bool is_binary = false;
    bytes payload;
    bool operator==(const frame&) const = default;
  };
  struct event {
    std::uint64_t offset = 0;
    bool may_compress = true;
    std::vector<frame> frames;  // Empty if a `session_events` message has brought the frames.
    bool operator==(const event&) const = default;
  };
  /// Consecutive items of `events`.
  struct run {
    std::uint32_t first = 0;
    std::uint32_t count = 0;
    bool operator==(const run&) const = default;
  };
  /// One value of a socket's data, as JSON. `type` is empty for the socket's untyped data.
  struct value {
    std::string type;
    std::string json;
    std::vector<bytes> attachments;
    bool operator==(const value&) const = default;
  };
  struct session {
    bool is_whole = false;  // False if the session has ended, or has missed an event.
    bool has_base = false;
    std::uint64_t base = 0;  // The offset of the event that came before `events`.
    std::vector<run> events{};
    std::vector<value> data{};
    bool is_from_start = false;      // The session had no events before `events`.
    std::uint64_t unsent_count = 0;  // The number of events at the end that were never sent.
    std::vector<cursor_place> cursors{};
    bool operator==(const session&) const = default;
  };
  std::vector<event> events;
  std::vector<session> sessions;
  bool operator==(const session_states&) const = default;
};

/// Asks for a session whose client has come to the sender. `sent_at` and `claim.presented_at` are
/// on the sender's steady clock.
struct find_session {
  std::uint64_t target_number = 0;
  session_claim claim;
  time_point sent_at{};
  bool operator==(const find_session&) const = default;
};
/// The answer of a node that cannot offer the session. With `try_later`, the session is on its way
/// to another node.
struct no_session {
  std::uint64_t number = 0;
  bool try_later = false;
  bool operator==(const no_session&) const = default;
};
/// The source offers sessions. If it does so because it leaves, nobody has asked for them, and
/// `number` only chooses a lane of the target.
struct session_offer {
  std::uint64_t number = 0;
  std::uint64_t source_number = 0;
  bool is_asked_for = false;
  session_batch batch;
  bool operator==(const session_offer&) const = default;
};
/// The target now records events for the sessions, and has asked each of `origins` for a barrier.
struct offer_accepted {
  std::uint64_t number = 0;
  std::uint64_t target_number = 0;
  std::vector<node_id> origins;  // The ids are in ascending order.
  bool operator==(const offer_accepted&) const = default;
};
/// Either node cancels the transfer, and the sessions stay with the source. `try_later` is false if
/// the target will refuse this namespace again.
struct transfer_cancelled {
  std::uint64_t number = 0;
  bool try_later = false;
  bool operator==(const transfer_cancelled&) const = default;
};
/// The source hands over the sessions, and no longer has them.
struct transfer_committed {
  std::uint64_t number = 0;
  session_states states;
  std::vector<origin_cut> cuts{};  // How far the sessions have each origin's events.
  bool operator==(const transfer_committed&) const = default;
};
/// The sender, which is the target, now has the sessions.
struct transfer_done {
  std::uint64_t number = 0;
  bool operator==(const transfer_done&) const = default;
};
/// Events that later commits name by their offsets. All lanes of the target share them.
struct session_events {
  std::vector<session_states::event> events;
  bool operator==(const session_events&) const = default;
};

/// The target has got the barriers of these origins. So they are alive, and the source should keep
/// waiting for their barriers.
struct barriers_seen {
  std::uint64_t number = 0;
  std::vector<node_id> origins;
  bool operator==(const barriers_seen&) const = default;
};

using session_message =
    std::variant<find_session, no_session, session_offer, offer_accepted, transfer_cancelled,
                 transfer_committed, transfer_done, session_events, barriers_seen>;

[[nodiscard]] bytes encode(const session_message& message);
/// Decodes a message. Returns no value if it is malformed or of an unknown kind. The runs of a
/// decoded `transfer_committed` lie within its events.
[[nodiscard]] std::optional<session_message> decode_session_message(std::string_view input);
/// Reads only the `number` of an encoded message. Returns no value if the message has none.
[[nodiscard]] std::optional<std::uint64_t> number_in(std::string_view input);

}  // namespace gossamer::session_recovery
