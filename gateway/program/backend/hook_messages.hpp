// Writes the JSON bodies of hooks, which are HTTP requests to the backend, and parses the replies.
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

/// Returns a grant's `user`, `info` and `data`. `socket.data()` holds this object, so that
/// `fetch_sockets` finds it.
[[nodiscard]] boost::json::object profile_of(const grant& granted);
/// Returns the JSON that describes a socket to the backend. The room of its id is left out.
[[nodiscard]] std::string socket_json(std::string_view id, const boost::json::object& profile,
                                      names rooms);

struct connect_facts {
  std::string_view socket;  // `socket`, `auth` and `claims` are JSON texts.
  std::string_view auth;
  std::string_view claims;
  const handshake_info& handshake;
  bool is_refresh = false;
};
/// `headers` names the client's headers that the backend wants.
[[nodiscard]] std::string connect_body(const connect_facts& facts,
                                       std::span<const std::string> headers);
[[nodiscard]] std::string join_body(std::string_view socket, std::string_view room);
[[nodiscard]] std::string event_body(std::string_view socket, std::string_view event,
                                     const args& arguments, bool wants_ack);
[[nodiscard]] std::string disconnect_body(std::string_view socket, disconnect_reason reason,
                                          std::optional<std::size_t> user_sockets);
/// Replaces the socket's rooms in a hook's body. `change` gets the rooms, with that of the socket's
/// id.
void change_rooms(std::string& body, const std::function<names(names)>& change);

/// The names are also the values of the metrics' label `result`.
enum class hook_result : std::uint8_t { ok, refused, failed, timeout, dropped };
[[nodiscard]] std::string_view text(hook_result result);

/// Why a client does not get what it has asked for.
struct denial {
  denial() = default;
  denial(const failure& error);  // NOLINT(google-explicit-constructor): `return failure{...}`
  std::string code;
  std::string json;  // The error object that the client gets.
  /// The backend has not decided, so the client should try again.
  bool is_temporary = false;
  /// The cause and the detail are for operators. Unlike `code`, the cause is never the backend's
  /// text.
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
  std::string problem{};  // A warning for the log, which quotes no part of the body.
  denial refusal{};
  std::string body{};  // Only a reply to `connect` keeps its body, for `apply_reply`.
  args ack{};
  initial_events events{};

  /// Returns what the client is told. The result must not be `ok`.
  [[nodiscard]] denial as_denial() const;
};
[[nodiscard]] hook_reply read_reply(hook_type type, long status, std::string_view body);
/// Overwrites the grant's fields with those that an accepted reply to `connect` has.
void apply_reply(const hook_reply& reply, grant& granted);

}  // namespace gossamer::backend
