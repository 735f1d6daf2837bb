// All options of an Engine.IO server (an *engine*): the protocol's options, the application's
// hooks, and limits.
#pragma once

#include "gateway/engineio/errc.hpp"
#include "gateway/engineio/options.hpp"
#include "gateway/http/address_limits.hpp"
#include "gateway/http/compression.hpp"
#include "gateway/http/cookie.hpp"
#include "gateway/http/cors.hpp"
#include "gateway/transport/middleware.hpp"
#include "gossamer/deflate_options.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/log.hpp"
#include "runtime/base/limits.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::transport {

/// The application's answer to `allow_request`. A refused client gets Engine.IO's error code 4 with
/// `refusal_text`, or with `Forbidden` if that text is empty. Only the first call counts.
/// Runs on: any thread.
using decision = std::function<void(bool allowed, std::string refusal_text)>;

/// A request that the engine refused.
struct refused_request {
  engineio::refusal refusal;
  /// Null if the request had already been passed on to its session's lane, as for an unknown sid or
  /// a wrong transport.
  const http::request* request = nullptr;
  std::string_view sid = {};  // Empty if the request has no valid sid.
};

class session_nodes;

struct engine_options : engineio::options {
  /// If set, WebSocket messages are deflated for clients that offer permessage-deflate.
  std::optional<websocket::deflate_options> per_message_deflate;
  /// If set, the answers to polls are compressed.
  std::optional<http::compression_options> http_compression = http::compression_options{};
  /// A cookie with the session id, sent only with the answer to a polling handshake.
  std::optional<http::cookie_options> cookie;

  /// Names the other origins whose pages keep their credentials; see foreign_pages.hpp.
  std::optional<http::cors_rules> trusted_pages;

  /// Accepts or refuses each handshake, but no later requests. If the decision is never called, the
  /// client waits until it gives up or the engine closes.
  /// Runs on: the connection's lane.
  std::function<void(std::shared_ptr<const handshake_info>, decision)> allow_request;

  /// Makes the id of a new session. The id must have the form of a session id and not be in use,
  /// else the client is refused with code 3.
  /// Runs on: the connection's lane, so several lanes at once.
  std::function<std::string(const handshake_info&)> generate_id;

  /// Middlewares see every request before the engine's checks, even polls and upgrades. A
  /// middleware can refuse an upgrade with an HTTP answer. CORS is a middleware. May be null.
  std::shared_ptr<middleware_list> middlewares;

  /// Reaches the sessions on other nodes. Null without a cluster.
  std::shared_ptr<session_nodes> nodes;

  /// Adds header fields to the answer to a handshake, after the cookie.
  /// Runs on: the connection's lane.
  std::function<void(const handshake_info&, const session_id&, transport_kind,
                     http::header_fields& extra_fields)>
      initial_headers;

  /// Adds header fields to the answers to handshakes, polls and POSTs, and to the 101 of a
  /// WebSocket, after the fields of `initial_headers`. It is not called for a request that is
  /// refused before it reaches a session.
  /// Runs on: the connection's lane.
  std::function<void(const http::request&, http::header_fields& extra_fields)> headers;

  /// Called for each request that is refused with an Engine.IO error code, before the answer.
  /// Runs on: the lane of the connection, or of the session.
  std::function<void(const refused_request&)> connection_error;

  /// These options bound the bytes that may wait for one client; see limits.hpp.
  std::size_t send_soft_bytes = limits::send_soft_bytes;
  std::size_t send_hard_bytes = limits::send_hard_bytes;
  std::size_t send_cap_bytes = limits::send_cap_bytes;
  milliseconds send_stall{limits::send_stall_ms};

  /// Limits the sessions of each address. If it is null, an address may open any number of
  /// sessions.
  std::shared_ptr<http::address_limits> addresses;
  /// Limits the packets that a client may send per second on its transport. 0 means no limit.
  std::size_t events_per_second_max = 0;

  logger log;
};

}  // namespace gossamer::transport
