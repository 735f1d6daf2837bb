// The bodies of hook requests, and the replies.
//
// Pure.
#pragma once

#include "gateway/program/backend/grant.hpp"
#include "gateway/program/backend/settings.hpp"
#include "gossamer/args.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/session.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

/// What `socket.data()` holds, so that `fetch_sockets` finds it: `user`, `info` and `data`.
[[nodiscard]] boost::json::object profile_of(const grant& granted);
/// A socket as hooks and the API show it. `rooms` may have the id.
[[nodiscard]] std::string socket_json(std::string_view id, const boost::json::object& profile,
                                      names rooms);

/// True if the request may come from a page that is neither on its `Host` nor allowed. Browsers
/// send cookies with a WebSocket of any page, and with its scripts. Those have no `Origin`, and any
/// page can read a JSONP answer.
[[nodiscard]] bool is_foreign_origin(const handshake_info& greeting,
                                     std::span<const std::string> allowed);

struct connect_facts {
  std::string_view socket;  // JSON texts
  std::string_view auth;
  std::string_view claims;
  const handshake_info& handshake;
  bool is_refresh = false;
};
/// `headers` are those that the backend wants. Credentials are withheld from a foreign origin.
[[nodiscard]] std::string connect_body(const connect_facts& facts,
                                       std::span<const std::string> headers,
                                       std::span<const std::string> allowed_origins);
[[nodiscard]] std::string join_body(std::string_view socket, std::string_view room);
[[nodiscard]] std::string event_body(std::string_view socket, std::string_view event,
                                     const args& arguments, bool wants_ack);
[[nodiscard]] std::string disconnect_body(std::string_view socket, disconnect_reason reason,
                                          std::optional<std::size_t> user_sockets);
/// Replaces the socket's rooms in such a body. `change` gets them with the socket's id.
void change_rooms(std::string& body, const std::function<names(names)>& change);

/// As in the label `result` of the metrics.
enum class hook_result : std::uint8_t { ok, refused, failed, timeout, dropped };
[[nodiscard]] std::string_view text(hook_result result);

/// Why a client does not get what it has asked for.
struct denial {
  denial() = default;
  denial(const failure& error);  // NOLINT(google-explicit-constructor): `return failure{...}`
  std::string code;
  std::string json;  // the error object
  /// The backend has not decided, so the client should try again.
  bool is_temporary = false;
  /// For operators. Unlike `code`, the cause is never a text of the backend.
  std::string cause;
  std::string detail;
};

/// An event that a reply gives the socket as its initial state.
struct initial_event {
  std::string name;
  args arguments;
};
using initial_events = std::vector<initial_event>;

struct hook_reply {
  hook_result result = hook_result::failed;
  std::string problem{};  // for the log; has no part of the body
  denial refusal{};
  std::string body{};  // of `connect`, for `apply_reply`
  args ack{};
  initial_events events{};

  /// For any result but `ok`.
  [[nodiscard]] denial as_denial() const;
};
[[nodiscard]] hook_reply read_reply(hook_type type, long status, std::string_view body);
/// Replaces the fields that a good reply to `connect` has.
void apply_reply(const hook_reply& reply, grant& granted);

}  // namespace gossamer::backend
