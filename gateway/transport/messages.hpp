// The messages between two lanes: the *front*, which has a client's connection, and the *owner*,
// which has its session.
//
//     front                                   owner
//       | --- session_request: poll, post ----> |
//       | --- session_request: aborted -------> |   the client has aborted the request
//       | <-- session_answer ------------------ |   the front's exchange sends it
//
// A POST whose body arrives after its head is two messages, `post_begins` and `post_body`: its
// session learns of it before a WebSocket can overtake it.
//
// Requests of one connection may belong to many sessions; the connection stays on its lane.
#pragma once

#include "gateway/engineio/request.hpp"
#include "gateway/http/exchange.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/accounts.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace gossamer::transport {

/// Identifies a request that waits at its front. Keys are never reused; number 0 means no request.
struct request_key {
  std::uint64_t number = 0;
  lane_index front{};
  bool operator==(const request_key&) const = default;
  [[nodiscard]] bool none() const { return number == 0; }
};

struct session_request {
  /// Nodes exchange these numbers.
  enum class kind : std::uint8_t {
    poll = 0,
    post = 1,
    post_begins = 2,
    post_body = 3,
    other_method = 4,
    aborted = 5,
    find = 6,       // Another node asks whether the session is here. The answer is 200 or 404.
    passed_on = 7,  // Another process has written the answer of this poll to its client.
    release = 8,    // The node with the session's waiting poll stops.
  };
  kind type = kind::poll;
  bool octet_stream = false;
  request_key key;
  engineio::request parameters;  // They always have a sid.
  std::string body;
  bool is_confirmed_later = false;  // Another process relays the poll, so `passed_on` follows.
  account_id account{};             // The connection's user or address. It stays on this node.
};

/// Makes a message that tells a session what has become of a request.
inline session_request notice(const session_id& session, session_request::kind type) {
  session_request request;
  request.type = type;
  request.parameters.has_sid = true;
  request.parameters.sid = session;
  return request;
}

/// Makes another message about the same request, without the body.
inline session_request without_body(const session_request& request, session_request::kind type) {
  return {type, request.octet_stream, request.key, request.parameters, {}};
}

/// A WebSocket upgrade whose 101 is not sent yet.
struct websocket_request {
  engineio::request parameters;
  std::string key{};          // The client's Sec-WebSocket-Key.
  std::string protocol{};     // The 101's Sec-WebSocket-Protocol; empty if none was offered.
  std::string more_fields{};  // Further header lines of the 101.
  std::string extensions{};   // The 101's Sec-WebSocket-Extensions; empty if there are none.
  [[nodiscard]] bool deflate() const { return !extensions.empty(); }
};

struct session_answer {
  request_key key;
  http::response content;
  /// True if no node has the session. The front then refuses the request, and `content` is empty.
  bool is_unknown = false;
  /// The user or address to which the session is charged, if the session is on this node.
  std::optional<account_id> account{};
  /// True if this message only names the account, and the real answer follows later.
  bool is_pending = false;
  /// Set for the answer to a poll, if the session's node waits for a confirmation. The front calls
  /// it.
  http::write_listener on_write{};
};

}  // namespace gossamer::transport
