// The middleware that admits clients, and the refresh of their tokens. Both carry out a decision of
// `decide_admission`. A grant is what a token or the backend allows a client.
#include "gateway/program/backend/admission.hpp"

#include "gateway/program/backend/admission_attempt.hpp"
#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/room_history.hpp"
#include "gateway/program/backend/room_presence.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {
namespace {

/// Owns the timer of `close_late`. It is stored with the socket, so the socket's end cancels the
/// timer.
struct delayed_close {
  delayed_close() = default;
  delayed_close(const delayed_close&) = delete;
  delayed_close& operator=(const delayed_close&) = delete;
  ~delayed_close() { call.cancel(); }
  pending_call call;
};

/// Returns the token of the handshake. One that is no string becomes an empty text, which is
/// invalid.
std::optional<std::string> token_of(const socket& client) {
  const handshake greeting = client.handshake();
  if (client.revision() == 3) return greeting.query("token");
  if (auto token = greeting.auth<std::string>("token")) return token;
  return greeting.auth("token").is_null() ? std::nullopt : std::optional<std::string>("");
}

/// A client may not know its user, as with cookies. It gets this event if its `auth` has an empty
/// object under this name. If it later puts the event's argument there, no other user is admitted.
constexpr const char* user_notice = "gossamer:user";

std::optional<failure> check_expected_user(const socket& client,
                                           const std::optional<std::string>& user) {
  const boost::json::value field = client.handshake().auth(user_notice);
  if (field.is_null()) return std::nullopt;
  if (!field.is_object())
    return failure{"bad_arguments", "gossamer:user in auth must be an object"};
  const boost::json::value* const expected = field.get_object().if_contains("user");
  if (expected == nullptr) return std::nullopt;
  if (user ? expected->is_string() && expected->get_string() == *user : expected->is_null())
    return std::nullopt;
  return failure{"user_changed", "the client has expected another user"};
}

void send_user_if_asked(const socket& client) {
  const boost::json::value field = client.handshake().auth(user_notice);
  if (!field.is_object() || field.get_object().contains("user")) return;
  client.emit(user_notice,
              args(object_writer().add("user", state_of(client).allowed.user).finish(), 1));
}

/// Returns true if the user's sockets on this node, with `further_sockets`, exceed the limit. The
/// user's room also has the sockets that this node is about to admit.
bool is_over_limit(const context& app, const std::string& user_room, std::size_t further_sockets) {
  return app.io.sockets().room_size(user_room) + further_sockets > app.config.user_sockets_max;
}

/// Checks `user_sockets_max` for a socket that all nodes know to be in its user's room. Of two
/// sockets that connect at different nodes, at least one then counts the other, so the limit holds.
/// Both may count each other, so a socket over the limit leaves the room and tries again later.
task<bool> keeps_its_place(context& app, const socket& client, const std::string& user_room) {
  constexpr unsigned attempts_max = 4;
  constexpr std::uint64_t first_pause_ms_max = 20;
  for (unsigned attempt = 1;; ++attempt) {
    const counted_sockets remote_count = co_await app.io.to(user_room).count_remote_sockets();
    {
      const std::lock_guard lock(app.socket_count_mutex);
      if (!is_over_limit(app, user_room, remote_count.sockets)) co_return true;
      client.leave(user_room);
    }
    if (attempt == attempts_max || !remote_count.complete) co_return false;
    co_await app.io.sleep(milliseconds(kernel_random().below(first_pause_ms_max << attempt)));
    if (client.stop_token().stop_requested()) co_return false;
    co_await client.join_synced(user_room);
  }
}

/// Stores an accepted grant with the socket.
void store_grant(const socket& client, client_state& state, access_record record,
                 const admission_facts& facts) {
  static_cast<access_record&>(state) = std::move(record);
  state.iat = facts.iat();
  client.data() = profile_of(facts.granted);
  const std::optional<double> exp = facts.granted.exp;
  if (!exp) return;
  // The life of a refreshed token begins now, or an early `iat` would cause one refresh after the
  // other.
  const token* const presented = facts.valid_token();
  const bool counts_iat = !client.connected() && presented != nullptr && presented->exp == exp;
  state.notice_seconds =
      notice_seconds(*exp, counts_iat ? presented->iat : std::nullopt, wall_seconds());
}

/// Gives a connecting socket its state and its rooms. Returns false if its user has too many
/// sockets.
task<bool> join_planned_rooms(context& app, const socket& client, admission_attempt& attempt,
                              room_plan& plan) {
  const admission_facts& facts = attempt.facts();
  const auto user_room = limited_room(facts.granted, app.config);
  std::unique_lock lock(app.socket_count_mutex, std::defer_lock);
  if (user_room) {
    lock.lock();
    if (is_over_limit(app, *user_room, 1)) co_return false;
  }
  client_state state;
  store_grant(client, state, std::move(plan.record), facts);
  if (!client.recovered()) state.first_events = attempt.take_events();
  client.set_data(std::move(state));
  if (!plan.needs_confirmation) {
    GOSSAMER_CHECK(!user_room);  // The sockets of a limited user must be counted on all nodes.
    client.join(plan.rooms_to_join);
    co_return true;
  }
  task<names> confirming = client.join_synced(plan.rooms_to_join);
  if (user_room) lock.unlock();
  co_await confirming;
  if (!user_room) co_return true;
  co_return co_await keeps_its_place(app, client, *user_room);
}

void log_connect(context& app, const socket& client, const admission_facts& facts) {
  if (const auto& barred_rooms = state_of(client).barred_rooms)
    note_access(app, client, "withheld", "barred", *barred_rooms);
  const char* const cause = facts.reply ? "hook" : facts.has_token ? "token" : "anonymous";
  note_access(app, client, "connected", cause, counted_rooms(client));
}

// Answers a temporary denial by a close, because a client does not try again after `connect_error`.
// After a close it tries at once, so the close waits until `hook_timeout` has passed.
void close_late(context& app, const socket& client, time_point began) {
  const auto left = std::chrono::ceil<milliseconds>(began + app.config.hook_timeout - clock::now());
  if (client.stop_token().stop_requested()) return;
  detail::end_hold(client.ref());
  auto closing = std::make_shared<delayed_close>();
  closing->call =
      app.io.after(std::max(left, milliseconds(0)), [client] { client.close_connection(); });
  client.set_data(std::move(closing));
}

void refuse_while_fenced(context& app, const socket& client, const admission_attempt& attempt,
                         time_point began) {
  app.note_refusal("connect", client, attempt.claimed_user(), {},
                   failure{"unavailable", "this node is cut off from most hosts"});
  close_late(app, client, began);
}

task<> admit_client(context& app, const socket& client, const next& proceed) {
  const time_point arrival = clock::now();
  if (const time_point due = app.connect_rates.spend(connection_key(client), 1, arrival);
      due > arrival) {
    co_await app.io.sleep(std::chrono::ceil<milliseconds>(due - arrival));
    if (client.stop_token().stop_requested()) co_return;
  }
  // A node that has just joined gets the votes of the other hosts within moments.
  while (app.facts.is_fenced() && clock::now() < arrival + seconds(1)) {
    co_await app.io.sleep(milliseconds(100));
    if (client.stop_token().stop_requested()) co_return;
  }
  admission_attempt attempt(app, client, token_of(client), /*is_refresh=*/false);
  if (const auto error = check_auth_history(app, client)) {
    app.note_refusal("connect", client, attempt.claimed_user(), {}, *error);
    co_return proceed(refusal{error->code, json_of(*error)});
  }
  const time_point began = clock::now();
  if (app.facts.is_fenced()) co_return refuse_while_fenced(app, client, attempt, began);
  admission_decision decision = co_await attempt.advance();
  const std::optional<std::string>& user = attempt.facts().granted.user;
  if (user) client.charge_to(*user);
  if (decision.step == admission_step::join_rooms) {
    if (const auto error = check_expected_user(client, user))
      decision = admission_decision{admission_step::deny, denial(*error)};
  }
  if (decision.step == admission_step::join_rooms) {
    const bool is_within_limit = co_await join_planned_rooms(app, client, attempt, *decision.plan);
    attempt.finish_join(is_within_limit);
    decision = co_await attempt.advance();
  }
  if (decision.step == admission_step::abandon) co_return;
  if (decision.step == admission_step::start_anew) co_return proceed(start_anew());
  if (decision.step == admission_step::close) co_return close_for(app, client, "outdated");
  if (decision.step == admission_step::deny) {
    const denial& error = *decision.error;
    app.note_refusal("connect", client, attempt.claimed_user(), {}, error);
    if (error.is_temporary) co_return close_late(app, client, began);
    co_return proceed(refusal{error.code, error.json});
  }
  GOSSAMER_CHECK(decision.step == admission_step::admit);
  if (app.facts.is_fenced()) co_return refuse_while_fenced(app, client, attempt, began);
  log_connect(app, client, attempt.facts());
  proceed();
}

}  // namespace

void serve_admission(const context_ptr& app) {
  app->io.use([app](const socket& client, const next& proceed) {
    return admit_client(*app, client, proceed);
  });
  app->io.on_connection([app](const socket& client) {
    // The library may connect the socket in a later turn than that of the decision.
    if (detail::state_of_hold(client.ref()) == detail::hold_state::overflowed)
      return close_for(*app, client, "overloaded");
    send_user_if_asked(client);
    send_initial_events(client, std::exchange(state_of(client).first_events, {}));
    detail::end_hold(client.ref());
    replay_auth_history(*app, client);
    watch_expiry(*app, client);
  });
  app->io.on_disconnecting([](const socket& client, disconnect_reason) {
    client_state& state = state_of(client);
    state.expiry.cancel();
    state.last_rooms = counted_rooms(client);
  });
}

task<std::optional<denial>> refresh(context& app, socket client, std::string token) {
  admission_attempt attempt(app, client, std::move(token), /*is_refresh=*/true);
  admission_decision decision = co_await attempt.advance();
  if (decision.step == admission_step::close) close_for(app, client, "outdated");
  if (decision.step != admission_step::admit) {
    detail::end_hold(client.ref());
    co_return decision.error;
  }
  room_plan& plan = *decision.plan;
  store_grant(client, state_of(client), std::move(plan.record), attempt.facts());
  client.leave(plan.rooms_to_leave);
  if (!plan.rooms_to_leave.empty())
    note_access(app, client, "removed", "refresh", plan.rooms_to_leave);
  for (const auto& room : plan.rooms_to_leave) send_left_notice(client, room, "refresh");
  show_presence(app, client);
  names gained_rooms = plan.rooms_to_join;
  std::erase_if(gained_rooms, [&attempt](const std::string& room) {
    return is_user_room(room) || std::ranges::contains(attempt.facts().current_rooms, room);
  });
  if (!gained_rooms.empty()) note_access(app, client, "joined", "refresh", std::move(gained_rooms));
  watch_expiry(app, client);
  auto joining = client.join_synced(plan.rooms_to_join);
  detail::end_hold(client.ref());
  co_await joining;
  co_return std::nullopt;
}

}  // namespace gossamer::backend
