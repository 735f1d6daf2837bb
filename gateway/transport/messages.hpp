// Messages between the lane of a connection (the front) and the lane of a session (the owner).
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
  enum class kind : std::uint8_t {
    poll = 0,
    post = 1,
    post_begins = 2,
    post_body = 3,
    other_method = 4,
    aborted = 5,
    find = 6,       // of another node: 200 if there is such a session, else 404
    passed_on = 7,  // of another node: it has written the answer of this poll to its client
  };
  kind type = kind::poll;
  bool octet_stream = false;
  request_key key;
  engineio::request parameters;  // with a sid
  std::string body;
  bool is_confirmed_later = false;  // a poll of another node, which will send `passed_on`
  account_id account{};             // of its connection; it stays on the front's node
};

/// Tells a session what has become of a request.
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
  std::string key{};          // Sec-WebSocket-Key
  std::string protocol{};     // Sec-WebSocket-Protocol of the 101; empty if the client offers none
  std::string more_fields{};  // more header lines of the 101
  std::string extensions{};   // Sec-WebSocket-Extensions of the 101; empty if there are none
  [[nodiscard]] bool deflate() const { return !extensions.empty(); }
};

struct session_answer {
  request_key key;
  http::response content;
  bool is_unknown = false;  // no node has the session: the front refuses, and `content` is empty
  std::optional<account_id> account{};  // of the session, if that is on this node
  bool is_pending = false;              // It only names the account, and the answer follows later.
};

}  // namespace gossamer::transport
