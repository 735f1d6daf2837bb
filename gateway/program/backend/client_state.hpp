// The state that backend mode keeps with each socket, and the helpers that its handlers share. A
// socket's grant is what its token or the `connect` hook allows it, until the time `exp`.
//
// Runs on: the socket's lane.
#pragma once

#include "gateway/program/backend/access_record.hpp"
#include "gateway/program/backend/hook_messages.hpp"
#include "gossamer/detail/held_events.hpp"
#include "gossamer/server.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/time.hpp"

#include <memory>
#include <optional>
#include <string>

namespace gossamer::backend {

class event_sequence;
struct context;

/// The described members follow a session to another node. Their names and the name of this type
/// are a format.
struct client_state : access_record {
  pending_call expiry{};                  // The timer of `watch_expiry`.
  std::optional<double> iat{};            // When the token was issued, in seconds since 1970.
  std::optional<double> announced_exp{};  // The `exp` of the last `gossamer:expiring`.
  double notice_seconds = 0;              // How long before `exp` that event is sent.
  initial_events first_events{};  // The hook's events wait here until the socket is connected.
  std::shared_ptr<event_sequence> events{};  // Null until the client sends an event.
};
BOOST_DESCRIBE_STRUCT(client_state, (),
                      (allowed, tokens, removed_rooms, last_rooms, barred_rooms, given_back))

[[nodiscard]] inline client_state& state_of(const socket& client) {
  return client.data<client_state>();
}
/// Returns whom shared resources are charged to: the user, or else the socket's address.
[[nodiscard]] account_id account_of(const socket& client, const std::optional<std::string>& user);
/// Returns a key that is the same for all sockets that one connection has in turn.
[[nodiscard]] std::uint64_t connection_key(const socket& client);

/// Returns the JSON object that describes the socket in a hook's request.
[[nodiscard]] std::string socket_json(const socket& client);
/// Returns the rooms that `socket_rooms_max` counts: all but those of the socket's id and user.
[[nodiscard]] names counted_rooms(const socket& client);

[[nodiscard]] bool is_in(const socket& client, std::string_view room);
void send_initial_events(const socket& client, const initial_events& events);
/// Keeps the events for these rooms while a hook decides; see <gossamer/detail/held_events.hpp>.
/// Await the task before the hook is asked. Call `detail::restart_hold` for each request, because
/// its reply is newer than the events so far, and `detail::end_hold` after the decision.
[[nodiscard]] task<> hold_events(const context& app, const socket& client, const names& rooms);
/// Sends `gossamer:left`.
void send_left_notice(const socket& client, const std::string& room, const char* reason);

/// Adds a line about the socket to the `access_log`.
void note_access(context& app, const socket& client, const char* action, const char* cause,
                 names rooms = {});
/// Logs the cause and closes the connection, so that the client must pass admission again.
void close_for(context& app, const socket& client, const char* cause, names rooms = {});

/// Sends `gossamer:expiring` shortly before the socket's `exp`, and closes its connection at `exp`.
/// Call it after each change of the grant.
void watch_expiry(context& app, const socket& client);

}  // namespace gossamer::backend
