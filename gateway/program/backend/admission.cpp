#include "gateway/program/backend/admission.hpp"

#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/crypto.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gateway/program/backend/room_history.hpp"
#include "gateway/program/backend/room_presence.hpp"
#include "gateway/tokens/claims.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <cstring>
#include <set>
#include <utility>

namespace gossamer::backend {
namespace {

struct credentials {
  std::optional<std::string> token;  // an empty one if it is no text
  bool is_refresh = false;
};

/// The grant so far, or why there is none.
struct verdict {
  grant granted{};
  std::optional<token> presented{};  // if it is valid
  hook_reply reply{};
  std::optional<denial> denied{};
  std::optional<removal_range> later_removals{};  // since the hook was asked
  names by_token{};                               // See `rooms_by_token`.
  names barred{};  // those of them that `leave` has taken from this token

  [[nodiscard]] bool bars(const std::string& room) const {
    return std::ranges::count(barred, room) != 0;
  }
};

/// Closes the connection of a client whose admission has failed. The socket's end cancels it.
struct delayed_close {
  delayed_close() = default;
  delayed_close(const delayed_close&) = delete;
  delayed_close& operator=(const delayed_close&) = delete;
  ~delayed_close() { call.cancel(); }
  pending_call call;
};

credentials credentials_of(const socket& client) {
  const handshake greeting = client.handshake();
  if (client.revision() == 3) return {greeting.query("token")};
  if (auto token = greeting.auth<std::string>("token")) return {std::move(token)};
  return {greeting.auth("token").is_null() ? std::nullopt : std::optional<std::string>("")};
}

/// The client is told what it is told if the backend is away, so that it tries again.
denial temporary_denial(const char* cause, const failure& error) {
  denial temporary = hook_reply().as_denial();
  temporary.cause = cause;
  temporary.detail = error.message;
  return temporary;
}

/// For a token that is refused, this is only the user that it claims.
std::string refused_user(const context& app, const credentials& login, const verdict& decision) {
  return decision.granted.user
             ? *decision.granted.user
             : tokens::unchecked_user(login.token.value_or(""), app.config.auth_user_claim);
}

names rooms_to_join(const permissions& allowed) {
  names rooms = allowed.rooms;
  if (allowed.user) rooms.push_back(room_of_user(*allowed.user));
  return rooms;
}

void warn_of_audience(context& app, std::string_view claims) {
  if (!app.config.auth_audience.empty() || app.has_warned_of_audience ||
      !tokens::has_audience(claims))
    return;
  if (app.has_warned_of_audience.exchange(true)) return;
  app.facts.log.warn(
      "a token has aud, but auth_audience is not set: tokens that this key signs for other "
      "applications are admitted too");
}

task<> check_token(context& app, const std::string& text, verdict& decision) {
  auto checking = app.checker->check(text);
  outcome<token> checked = co_await checking;
  outcome<grant> claimed = checked ? grant_of(*checked) : checked.error();
  if (claimed) {
    warn_of_audience(app, checked->claims_json);
    decision.granted = std::move(*claimed);
    decision.presented = std::move(*checked);
  } else {
    decision.denied = claimed.error().code == "keys_unavailable"
                          ? temporary_denial("keys_unavailable", claimed.error())
                          : denial(claimed.error());
  }
}

/// Only without a token does the hook's `iat` count.
std::optional<double> iat_of(const verdict& decision) {
  const std::optional<double> iat =
      decision.presented ? decision.presented->iat : decision.granted.iat;
  return iat > wall_seconds() + tokens::clock_leeway ? std::nullopt : iat;
}

/// The rooms that a verdict brings, as far as they rest on its token. The hook's reply is the
/// backend's present word, so no bar applies to its `rooms`.
names rooms_by_token(const socket& client, const verdict& decision) {
  names rooms = decision.granted.rooms;
  if (const auto earlier = client.find_data<client_state>(); earlier && !client.connected())
    rooms.insert(rooms.end(), earlier->last_rooms.begin(), earlier->last_rooms.end());
  grant replied;
  apply_reply(decision.reply, replied);
  std::erase_if(rooms, [&replied](const std::string& room) {
    return std::ranges::binary_search(replied.rooms, room);
  });
  return rooms;
}

task<> find_barred_rooms(context& app, const socket& client, verdict& decision) {
  if (decision.denied || !decision.granted.user) co_return;
  decision.by_token = rooms_by_token(client, decision);
  auto checking = app.barred.covered(*decision.granted.user, decision.by_token, iat_of(decision));
  outcome<names> barred_rooms = co_await checking;
  if (barred_rooms) {
    decision.barred = std::move(*barred_rooms);
  } else {
    decision.denied = temporary_denial("revocations_unavailable", barred_rooms.error());
  }
}

/// True if a room has been barred since `find_barred_rooms`.
bool has_new_bar(const context& app, const verdict& decision) {
  return std::ranges::any_of(
      decision.by_token, [&, iat = iat_of(decision)](const std::string& room) {
        return app.barred.has(*decision.granted.user, room, iat) && !decision.bars(room);
      });
}

/// Checks the user of the grant, and that of the token if the hook has named another.
task<> check_revocation(context& app, verdict& decision) {
  const std::optional<double> iat = iat_of(decision);
  names users;
  if (decision.granted.user) users.push_back(*decision.granted.user);
  if (decision.presented && !decision.presented->user.empty() &&
      decision.presented->user != decision.granted.user)
    users.push_back(decision.presented->user);
  for (std::string& user : users) {
    auto checking = app.revoked.covers(std::move(user), iat);
    const outcome<bool> is_revoked = co_await checking;
    if (!is_revoked) {
      decision.denied = temporary_denial("revocations_unavailable", is_revoked.error());
    } else if (*is_revoked) {
      decision.denied = failure{"token_revoked", "the backend has revoked this user's tokens"};
    }
  }
}

std::string connect_request(const context& app, const socket& client, const credentials& login,
                            const verdict& decision) {
  const handshake greeting = client.handshake();
  if (app.facts.log.enabled(log_level::debug) &&
      is_foreign_origin(greeting.info(), app.facts.cors_origins)) {
    app.facts.log.debug(
        "cookies withheld id={} reason=its page is not in cors_origins, or it uses JSONP",
        id_for_log(client));
  }
  std::string auth(greeting.auth_args().items());
  if (login.is_refresh) {
    boost::json::value renewed = greeting.auth();
    renewed.as_object()["token"] = *login.token;
    auth = to_json(renewed);
  }
  const std::string socket_text =
      login.is_refresh
          ? socket_json(client)
          : socket_json(client.id(), profile_of(decision.granted), rooms_to_join(decision.granted));
  return connect_body(
      {socket_text, auth.empty() ? "{}" : std::string_view(auth),
       decision.presented ? std::string_view(decision.presented->claims_json) : "null",
       greeting.info(), login.is_refresh},
      app.config.hook_headers, app.facts.cors_origins);
}

/// True if a command since that position takes away what the socket has, or gets by this grant.
bool is_outdated(const context& app, const socket& client, const permissions& granted,
                 const removal_range& range) {
  if (app.removals.position() == range.since) return false;
  names rooms = client.rooms();
  rooms.push_back(client.id());
  for (auto& room : rooms_to_join(granted)) rooms.push_back(std::move(room));
  return app.removals.affect(range, rooms, granted.join);
}

// Without a hook or a bar, the same token would only get in again.
bool is_outdated(const context& app, const socket& client, const verdict& decision) {
  return has_new_bar(app, decision) ||
         (decision.later_removals &&
          is_outdated(app, client, decision.granted, *decision.later_removals));
}

task<> ask_connect_hook(context& app, const socket& client, const credentials& login,
                        verdict& decision) {
  grant combined;
  const std::function body = [&] { return connect_request(app, client, login, decision); };
  const std::function check = [&](const hook_reply& reply, const removal_range& range) {
    combined = decision.granted;
    apply_reply(reply, combined);
    decision.later_removals = range;
    return is_outdated(app, client, combined, range);
  };
  const hook_reply reply =
      co_await ask_for_access(app, hook_type::connect, client, decision.granted.user, body, check);
  if (reply.result == hook_result::ok) {
    decision.granted = std::move(combined);
    decision.reply = reply;
  } else {
    decision.denied = reply.as_denial();
  }
}

/// An `iat` far ahead counts as missing, but only until its time has come. The lists must learn of
/// it now, or the token would then outlive a revocation.
task<> note_future_iat(context& app, const verdict& decision) {
  const std::optional<double> iat = decision.granted.iat;
  if (decision.denied || !decision.granted.user || !iat || iat_of(decision)) co_return;
  auto with_users = app.revoked.covers(*decision.granted.user, iat);
  (void)co_await with_users;
  auto with_rooms = app.barred.covered(*decision.granted.user, names(), iat);
  (void)co_await with_rooms;
}

/// All but the limits and the last check for a revocation, which must follow the last wait.
task<verdict> authorize(context& app, const socket& client, const credentials& login) {
  verdict decision;
  if (login.token && app.checker) co_await check_token(app, *login.token, decision);
  if (!decision.denied && app.config.has_hook(hook_type::connect)) {
    co_await check_revocation(app, decision);  // This only spares the backend a request.
    if (decision.denied && decision.denied->is_temporary) decision.denied.reset();
  }
  if (!decision.denied && client.stop_token().stop_requested())
    decision.denied = failure(errc::disconnected);
  if (!decision.denied && app.config.has_hook(hook_type::connect)) {
    co_await ask_connect_hook(app, client, login, decision);
  }
  if (decision.denied) co_return decision;
  if (!decision.granted.user && !app.config.auth_anonymous) {
    decision.denied =
        failure{"unauthorized", app.config.has_hook(hook_type::connect)
                                    ? "neither a token nor the connect hook has given a sub"
                                    : "there is no token in auth.token"};
  } else if (decision.granted.exp && *decision.granted.exp <= wall_seconds()) {
    decision.denied = tokens::expired_token();
  }
  co_await note_future_iat(app, decision);
  co_await find_barred_rooms(app, client, decision);
  co_return decision;
}

/// The room whose size `user_sockets_max` limits, if there is such a limit and a user.
std::optional<std::string> limited_room(const context& app, const permissions& allowed) {
  if (!allowed.user || app.config.user_sockets_max == 0) return std::nullopt;
  return room_of_user(*allowed.user);
}

denial too_many_sockets() {
  return failure{"too_many_sockets", "this user has too many sockets"};
}

/// The user's room on this node also has the sockets that the node is about to admit.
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
    auto counting = app.io.to(user_room).count_remote_sockets();
    const counted_sockets remote_count = co_await counting;
    {
      const std::lock_guard lock(app.socket_count_mutex);
      if (!is_over_limit(app, user_room, remote_count.sockets)) co_return true;
      client.leave(user_room);
    }
    if (attempt == attempts_max || !remote_count.complete) co_return false;
    auto pausing = app.io.sleep(milliseconds(kernel_random().below(first_pause_ms_max << attempt)));
    co_await pausing;
    if (client.stop_token().stop_requested()) co_return false;
    auto joining = client.join_synced(user_room);
    co_await joining;
  }
}

/// True if the verdict has a token that the session has not presented before.
bool note_token(client_state& state, const verdict& decision) {
  if (!decision.presented) return false;
  std::uint64_t digest = 0;
  std::memcpy(&digest, sha256(decision.presented->claims_json).data(), sizeof digest);
  if (!state.tokens) state.tokens.emplace();
  return state.tokens->add(digest, decision.presented->exp, wall_seconds());
}

/// Makes the verdict the socket's grant, and returns the rooms that it joins. With a token that the
/// session has presented before, only what the hook's reply names gives a removed room back.
names take_grant(const socket& client, client_state& state, const verdict& decision) {
  const bool has_new_token = note_token(state, decision);
  names rooms = rooms_to_join(decision.granted);
  if (auto& removed = state.removed_rooms) {
    grant replied;
    apply_reply(decision.reply, replied);
    removed->allow_granted(has_new_token ? decision.granted : replied);
    std::erase_if(rooms, [&removed](const std::string& room) { return removed->has(room); });
  }
  std::erase_if(rooms, [&decision](const std::string& room) { return decision.bars(room); });
  state.iat = iat_of(decision);
  state.allowed = decision.granted;
  client.data() = profile_of(decision.granted);
  state.barred_rooms = decision.barred.empty() ? std::nullopt : std::optional(decision.barred);
  if (const auto exp = decision.granted.exp) {
    // The life of a refreshed token begins now, or an early `iat` would cause one refresh after the
    // other.
    const bool counts_iat =
        !client.connected() && decision.presented && decision.presented->exp == exp;
    state.notice_seconds =
        notice_seconds(*exp, counts_iat ? decision.presented->iat : std::nullopt, wall_seconds());
  }
  return rooms;
}

/// The rooms of its grant that the client itself had left before it went away.
names left_by_client(const client_state& earlier) {
  names left = earlier.allowed.rooms;
  std::erase_if(left, [&earlier](const std::string& room) {
    return std::ranges::count(earlier.last_rooms, room) != 0 ||
           (earlier.removed_rooms && earlier.removed_rooms->has(room)) ||
           (earlier.barred_rooms && std::ranges::count(*earlier.barred_rooms, room) != 0);
  });
  return left;
}

/// Joins the rooms at once. Empty if a limit denies that, or if there is nothing to wait for.
std::optional<task<names>> enter(context& app, const socket& client, verdict& decision) {
  std::unique_lock lock(app.socket_count_mutex, std::defer_lock);
  if (decision.granted.rooms.size() > app.config.socket_rooms_max) {
    decision.denied = too_many_rooms();
  } else if (const auto user_room = limited_room(app, decision.granted)) {
    lock.lock();
    if (is_over_limit(app, *user_room, 1)) decision.denied = too_many_sockets();
  }
  if (decision.denied) return std::nullopt;
  client_state state;
  names left;
  const auto earlier = client.find_data<client_state>();
  if (earlier) {
    state.tokens = earlier->tokens;
    state.removed_rooms = earlier->removed_rooms;
    if (client.recovered()) left = left_by_client(*earlier);
  }
  names rooms = take_grant(client, state, decision);
  std::erase_if(rooms, [&left](const auto& room) { return std::ranges::count(left, room) != 0; });
  // All nodes know the rooms that a session had while it was away, also after a move.
  const bool are_known =
      client.recovered() && !lock.owns_lock() && std::ranges::all_of(rooms, [&](const auto& room) {
        return (decision.granted.user && room == room_of_user(*decision.granted.user)) ||
               (earlier && std::ranges::count(earlier->last_rooms, room) != 0);
      });
  if (!client.recovered()) state.first_events = std::move(decision.reply.events);
  client.set_data(std::move(state));
  if (!are_known) return client.join_synced(rooms);
  client.join(rooms);
  return std::nullopt;
}

bool may_recover(const context& app, const socket& client, const verdict& decision) {
  const permissions& now = decision.granted;
  const auto old = client.find_data<client_state>();
  return old != nullptr && old->allowed.user == now.user &&
         std::ranges::none_of(
             old->last_rooms,
             [&](const auto& room) { return decision.bars(room) && !old->was_given_back(room); }) &&
         revoked_rooms(old->last_rooms, old->allowed, now, app.config.join_rooms).empty();
}

const char* cause_of_grant(const context& app, const verdict& decision) {
  return app.config.has_hook(hook_type::connect) ? "hook"
         : decision.presented                    ? "token"
                                                 : "anonymous";
}

// After `connect_error` a client does not try again. After a close it does, at once.
void close_late(context& app, const socket& client, time_point began) {
  const auto left = std::chrono::ceil<milliseconds>(began + app.config.hook_timeout - clock::now());
  if (client.stop_token().stop_requested()) return;
  auto closing = std::make_shared<delayed_close>();
  closing->call =
      app.io.after(std::max(left, milliseconds(0)), [client] { client.close_connection(); });
  client.set_data(std::move(closing));
}

task<> admit_client(context& app, const socket& client, const next& proceed) {
  const time_point arrival = clock::now();
  if (const time_point due = app.connect_rates.spend(connection_key(client), 1, arrival);
      due > arrival) {
    auto pausing = app.io.sleep(std::chrono::ceil<milliseconds>(due - arrival));
    co_await pausing;
    if (client.stop_token().stop_requested()) co_return;
  }
  const credentials login = credentials_of(client);
  if (const auto error = check_auth_history(app, client)) {
    app.note_refusal("connect", client, refused_user(app, login, {}), {}, *error);
    co_return proceed(refusal{error->code, json_of(*error)});
  }
  const time_point began = clock::now();
  verdict decision = co_await authorize(app, client, login);
  if (decision.granted.user) client.charge_to(*decision.granted.user);
  if (!decision.denied && client.recovered() && !may_recover(app, client, decision)) {
    co_return proceed(start_anew());
  }
  std::optional<task<names>> joining;
  if (!decision.denied && client.stop_token().stop_requested()) co_return;
  if (!decision.denied) joining = enter(app, client, decision);
  if (joining) {
    task<names> confirming = std::move(*joining);
    co_await confirming;
    if (const auto user_room = limited_room(app, decision.granted)) {
      auto checking = keeps_its_place(app, client, *user_room);
      const bool has_place = co_await checking;
      if (!has_place) decision.denied = too_many_sockets();
    }
  }
  if (!decision.denied) co_await check_revocation(app, decision);
  if (client.stop_token().stop_requested()) co_return;
  if (decision.denied) {
    app.note_refusal("connect", client, refused_user(app, login, decision), {}, *decision.denied);
    if (decision.denied->is_temporary) co_return close_late(app, client, began);
    co_return proceed(refusal{decision.denied->code, decision.denied->json});
  }
  if (is_outdated(app, client, decision)) co_return close_for(app, client, "outdated");
  if (!decision.barred.empty()) note_access(app, client, "withheld", "barred", decision.barred);
  note_access(app, client, "connected", cause_of_grant(app, decision), counted_rooms(client));
  proceed();
}

}  // namespace

void serve_admission(const context_ptr& app) {
  app->io.use([app](const socket& client, const next& proceed) {
    return admit_client(*app, client, proceed);
  });
  app->io.on_connection([app](const socket& client) {
    send_initial_events(client, std::exchange(state_of(client).first_events, {}));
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
  const credentials login{std::move(token), true};
  verdict decision = co_await authorize(app, client, login);
  if (!decision.denied) co_await check_revocation(app, decision);
  if (decision.denied || !client.connected()) co_return decision.denied;
  if (decision.granted.user != state_of(client).allowed.user) {
    co_return denial(failure{"user_changed", "the token is for another user"});
  }
  const names before = counted_rooms(client);
  const names revoked =
      revoked_rooms(before, state_of(client).allowed, decision.granted, app.config.join_rooms);
  std::set<std::string> after(before.begin(), before.end());
  after.insert(decision.granted.rooms.begin(), decision.granted.rooms.end());
  // The API may have put the socket into more rooms than a client can join.
  const bool grows = after.size() > before.size();
  const std::size_t rooms_count =
      grows ? after.size() - revoked.size() : decision.granted.rooms.size();
  if (rooms_count > app.config.socket_rooms_max) co_return denial(too_many_rooms());
  if (is_outdated(app, client, decision)) {
    close_for(app, client, "outdated");
    co_return std::nullopt;
  }
  client.leave(revoked);
  if (!revoked.empty()) note_access(app, client, "removed", "refresh", revoked);
  for (const auto& room : revoked) send_left_notice(client, room, "refresh");
  const names rooms = take_grant(client, state_of(client), decision);
  show_presence(app, client);
  names gained = rooms;
  std::erase_if(gained, [&before](const auto& room) {
    return is_user_room(room) || std::ranges::count(before, room) != 0;
  });
  if (!gained.empty()) note_access(app, client, "joined", "refresh", std::move(gained));
  watch_expiry(app, client);
  auto joining = client.join_synced(rooms);
  co_await joining;
  co_return std::nullopt;
}

}  // namespace gossamer::backend
