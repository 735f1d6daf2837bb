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

credentials credentials_of(const socket& who) {
  const handshake asked = who.handshake();
  if (who.revision() == 3) return {asked.query("token")};
  if (auto token = asked.auth<std::string>("token")) return {std::move(token)};
  return {asked.auth("token").is_null() ? std::nullopt : std::optional<std::string>("")};
}

/// The client is told what it is told if the backend is away, so that it tries again.
denial temporary_denial(const char* cause, const failure& why) {
  denial made = hook_reply().as_denial();
  made.cause = cause;
  made.detail = why.message;
  return made;
}

/// For a token that is refused, this is only the user that it claims.
std::string refused_user(const context& app, const credentials& given, const verdict& made) {
  return made.granted.user
             ? *made.granted.user
             : tokens::unchecked_user(given.token.value_or(""), app.how.auth_user_claim);
}

names rooms_to_join(const permissions& of) {
  names rooms = of.rooms;
  if (of.user) rooms.push_back(room_of_user(*of.user));
  return rooms;
}

void warn_of_audience(context& app, std::string_view claims) {
  if (!app.how.auth_audience.empty() || app.has_warned_of_audience || !tokens::has_audience(claims))
    return;
  if (app.has_warned_of_audience.exchange(true)) return;
  app.facts.log.warn(
      "a token has aud, but auth_audience is not set: tokens that this key signs for other "
      "applications are admitted too");
}

task<> check_token(context& app, const std::string& text, verdict& into) {
  auto checking = app.checker->check(text);
  outcome<token> checked = co_await checking;
  outcome<grant> claimed = checked ? grant_of(*checked) : checked.error();
  if (claimed) {
    warn_of_audience(app, checked->claims_json);
    into.granted = std::move(*claimed);
    into.presented = std::move(*checked);
  } else {
    into.denied = claimed.error().code == "keys_unavailable"
                      ? temporary_denial("keys_unavailable", claimed.error())
                      : denial(claimed.error());
  }
}

/// Only without a token does the hook's `iat` count.
std::optional<double> iat_of(const verdict& made) {
  const std::optional<double> iat = made.presented ? made.presented->iat : made.granted.iat;
  return iat > wall_seconds() + tokens::clock_leeway ? std::nullopt : iat;
}

/// The rooms that a verdict brings, as far as they rest on its token. The hook's reply is the
/// backend's present word, so no bar applies to its `rooms`.
names rooms_by_token(const socket& who, const verdict& made) {
  names rooms = made.granted.rooms;
  if (const auto earlier = who.find_data<client_state>(); earlier && !who.connected())
    rooms.insert(rooms.end(), earlier->last_rooms.begin(), earlier->last_rooms.end());
  grant replied;
  apply_reply(made.reply, replied);
  std::erase_if(rooms, [&replied](const std::string& room) {
    return std::ranges::binary_search(replied.rooms, room);
  });
  return rooms;
}

task<> find_barred_rooms(context& app, const socket& who, verdict& made) {
  if (made.denied || !made.granted.user) co_return;
  made.by_token = rooms_by_token(who, made);
  auto checking = app.barred.covered(*made.granted.user, made.by_token, iat_of(made));
  outcome<names> found = co_await checking;
  if (found) {
    made.barred = std::move(*found);
  } else {
    made.denied = temporary_denial("revocations_unavailable", found.error());
  }
}

/// True if a room has been barred since `find_barred_rooms`.
bool has_new_bar(const context& app, const verdict& made) {
  return std::ranges::any_of(made.by_token, [&, iat = iat_of(made)](const std::string& room) {
    return app.barred.has(*made.granted.user, room, iat) && !made.bars(room);
  });
}

/// Checks the user of the grant, and that of the token if the hook has named another.
task<> check_revocation(context& app, verdict& made) {
  const std::optional<double> iat = iat_of(made);
  names users;
  if (made.granted.user) users.push_back(*made.granted.user);
  if (made.presented && !made.presented->user.empty() && made.presented->user != made.granted.user)
    users.push_back(made.presented->user);
  for (std::string& user : users) {
    auto checking = app.revoked.covers(std::move(user), iat);
    const outcome<bool> is_revoked = co_await checking;
    if (!is_revoked) {
      made.denied = temporary_denial("revocations_unavailable", is_revoked.error());
    } else if (*is_revoked) {
      made.denied = failure{"token_revoked", "the backend has revoked this user's tokens"};
    }
  }
}

std::string connect_request(const context& app, const socket& who, const credentials& given,
                            const verdict& so_far) {
  const handshake asked = who.handshake();
  if (app.facts.log.enabled(log_level::debug) &&
      is_foreign_origin(asked.info(), app.facts.cors_origins)) {
    app.facts.log.debug(
        "cookies withheld id={} reason=its page is not in cors_origins, or it uses JSONP",
        id_for_log(who));
  }
  std::string auth(asked.auth_args().items());
  if (given.is_refresh) {
    boost::json::value renewed = asked.auth();
    renewed.as_object()["token"] = *given.token;
    auth = to_json(renewed);
  }
  const std::string shown = given.is_refresh ? socket_json(who)
                                             : socket_json(who.id(), profile_of(so_far.granted),
                                                           rooms_to_join(so_far.granted));
  return connect_body({shown, auth.empty() ? "{}" : std::string_view(auth),
                       so_far.presented ? std::string_view(so_far.presented->claims_json) : "null",
                       asked.info(), given.is_refresh},
                      app.how.hook_headers, app.facts.cors_origins);
}

/// True if a command since that position takes away what the socket has, or gets by this grant.
bool is_outdated(const context& app, const socket& who, const permissions& granted,
                 const removal_range& range) {
  if (app.removals.position() == range.since) return false;
  names rooms = who.rooms();
  rooms.push_back(who.id());
  for (auto& room : rooms_to_join(granted)) rooms.push_back(std::move(room));
  return app.removals.affect(range, rooms, granted.join);
}

// Without a hook or a bar, the same token would only get in again.
bool is_outdated(const context& app, const socket& who, const verdict& made) {
  return has_new_bar(app, made) ||
         (made.later_removals && is_outdated(app, who, made.granted, *made.later_removals));
}

task<> ask_connect_hook(context& app, const socket& who, const credentials& given, verdict& into) {
  grant combined;
  const std::function body = [&] { return connect_request(app, who, given, into); };
  const std::function check = [&](const hook_reply& reply, const removal_range& range) {
    combined = into.granted;
    apply_reply(reply, combined);
    into.later_removals = range;
    return is_outdated(app, who, combined, range);
  };
  const hook_reply reply =
      co_await ask_for_access(app, hook_type::connect, who, into.granted.user, body, check);
  if (reply.result == hook_result::ok) {
    into.granted = std::move(combined);
    into.reply = reply;
  } else {
    into.denied = reply.as_denial();
  }
}

/// An `iat` far ahead counts as missing, but only until its time has come. The lists must learn of
/// it now, or the token would then outlive a revocation.
task<> note_future_iat(context& app, const verdict& made) {
  const std::optional<double> iat = made.granted.iat;
  if (made.denied || !made.granted.user || !iat || iat_of(made)) co_return;
  auto with_users = app.revoked.covers(*made.granted.user, iat);
  (void)co_await with_users;
  auto with_rooms = app.barred.covered(*made.granted.user, names(), iat);
  (void)co_await with_rooms;
}

/// All but the limits and the last check for a revocation, which must follow the last wait.
task<verdict> authorize(context& app, const socket& who, const credentials& given) {
  verdict made;
  if (given.token && app.checker) co_await check_token(app, *given.token, made);
  if (!made.denied && app.how.has_hook(hook_type::connect)) {
    co_await check_revocation(app, made);  // This only spares the backend a request.
    if (made.denied && made.denied->is_temporary) made.denied.reset();
  }
  if (!made.denied && who.stop_token().stop_requested()) made.denied = failure(errc::disconnected);
  if (!made.denied && app.how.has_hook(hook_type::connect)) {
    co_await ask_connect_hook(app, who, given, made);
  }
  if (made.denied) co_return made;
  if (!made.granted.user && !app.how.auth_anonymous) {
    made.denied =
        failure{"unauthorized", app.how.has_hook(hook_type::connect)
                                    ? "neither a token nor the connect hook has given a sub"
                                    : "there is no token in auth.token"};
  } else if (made.granted.exp && *made.granted.exp <= wall_seconds()) {
    made.denied = tokens::expired_token();
  }
  co_await note_future_iat(app, made);
  co_await find_barred_rooms(app, who, made);
  co_return made;
}

/// The room whose size `user_sockets_max` limits, if there is such a limit and a user.
std::optional<std::string> limited_room(const context& app, const permissions& of) {
  if (!of.user || app.how.user_sockets_max == 0) return std::nullopt;
  return room_of_user(*of.user);
}

denial too_many_sockets() {
  return failure{"too_many_sockets", "this user has too many sockets"};
}

/// The user's room on this node also has the sockets that the node is about to admit.
bool is_over_limit(const context& app, const std::string& user_room, std::size_t further_sockets) {
  return app.io.sockets().room_size(user_room) + further_sockets > app.how.user_sockets_max;
}

/// Checks `user_sockets_max` for a socket that all nodes know to be in its user's room. Of two
/// sockets that connect at different nodes, at least one then counts the other, so the limit holds.
/// Both may count each other, so a socket over the limit leaves the room and tries again later.
task<bool> keeps_its_place(context& app, const socket& who, const std::string& user_room) {
  constexpr unsigned attempts_max = 4;
  constexpr std::uint64_t first_pause_ms_max = 20;
  for (unsigned attempt = 1;; ++attempt) {
    auto counting = app.io.to(user_room).count_remote_sockets();
    const counted_sockets elsewhere = co_await counting;
    {
      const std::lock_guard lock(app.counting_sockets);
      if (!is_over_limit(app, user_room, elsewhere.sockets)) co_return true;
      who.leave(user_room);
    }
    if (attempt == attempts_max || !elsewhere.complete) co_return false;
    auto pausing = app.io.sleep(milliseconds(kernel_random().below(first_pause_ms_max << attempt)));
    co_await pausing;
    if (who.stop_token().stop_requested()) co_return false;
    auto joining = who.join_synced(user_room);
    co_await joining;
  }
}

/// True if the verdict has a token that the session has not presented before.
bool note_token(client_state& state, const verdict& made) {
  if (!made.presented) return false;
  std::uint64_t digest = 0;
  std::memcpy(&digest, sha256(made.presented->claims_json).data(), sizeof digest);
  if (!state.tokens) state.tokens.emplace();
  return state.tokens->add(digest, made.presented->exp, wall_seconds());
}

/// Makes the verdict the socket's grant, and returns the rooms that it joins. With a token that the
/// session has presented before, only what the hook's reply names gives a removed room back.
names take_grant(const socket& who, client_state& state, const verdict& made) {
  const bool has_new_token = note_token(state, made);
  names rooms = rooms_to_join(made.granted);
  if (auto& removed = state.removed_rooms) {
    grant replied;
    apply_reply(made.reply, replied);
    removed->allow_those_of(has_new_token ? made.granted : replied);
    std::erase_if(rooms, [&removed](const std::string& room) { return removed->has(room); });
  }
  std::erase_if(rooms, [&made](const std::string& room) { return made.bars(room); });
  state.iat = iat_of(made);
  state.allowed = made.granted;
  who.data() = profile_of(made.granted);
  state.barred_rooms = made.barred.empty() ? std::nullopt : std::optional(made.barred);
  if (const auto exp = made.granted.exp) {
    // The life of a refreshed token begins now, or an early `iat` would cause one refresh after the
    // other.
    const bool counts_iat = !who.connected() && made.presented && made.presented->exp == exp;
    state.notice_seconds =
        notice_seconds(*exp, counts_iat ? made.presented->iat : std::nullopt, wall_seconds());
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
std::optional<task<names>> enter(context& app, const socket& who, verdict& made) {
  std::unique_lock lock(app.counting_sockets, std::defer_lock);
  if (made.granted.rooms.size() > app.how.socket_rooms_max) {
    made.denied = too_many_rooms();
  } else if (const auto user_room = limited_room(app, made.granted)) {
    lock.lock();
    if (is_over_limit(app, *user_room, 1)) made.denied = too_many_sockets();
  }
  if (made.denied) return std::nullopt;
  client_state state;
  names left;
  const auto earlier = who.find_data<client_state>();
  if (earlier) {
    state.tokens = earlier->tokens;
    state.removed_rooms = earlier->removed_rooms;
    if (who.recovered()) left = left_by_client(*earlier);
  }
  names rooms = take_grant(who, state, made);
  std::erase_if(rooms, [&left](const auto& room) { return std::ranges::count(left, room) != 0; });
  // All nodes know the rooms that a session had while it was away, also after a move.
  const bool are_known =
      who.recovered() && !lock.owns_lock() && std::ranges::all_of(rooms, [&](const auto& room) {
        return (made.granted.user && room == room_of_user(*made.granted.user)) ||
               (earlier && std::ranges::count(earlier->last_rooms, room) != 0);
      });
  if (!who.recovered()) state.first_events = std::move(made.reply.events);
  who.set_data(std::move(state));
  if (!are_known) return who.join_synced(rooms);
  who.join(rooms);
  return std::nullopt;
}

bool may_recover(const context& app, const socket& who, const verdict& made) {
  const permissions& now = made.granted;
  const auto old = who.find_data<client_state>();
  return old != nullptr && old->allowed.user == now.user &&
         std::ranges::none_of(
             old->last_rooms,
             [&](const auto& room) { return made.bars(room) && !old->was_given_back(room); }) &&
         revoked_rooms(old->last_rooms, old->allowed, now, app.how.join_rooms).empty();
}

const char* cause_of_grant(const context& app, const verdict& made) {
  return app.how.has_hook(hook_type::connect) ? "hook" : made.presented ? "token" : "anonymous";
}

// After `connect_error` a client does not try again. After a close it does, at once.
void close_late(context& app, const socket& who, time_point began) {
  const auto left = std::chrono::ceil<milliseconds>(began + app.how.hook_timeout - clock::now());
  if (who.stop_token().stop_requested()) return;
  auto closing = std::make_shared<delayed_close>();
  closing->call = app.io.after(std::max(left, milliseconds(0)), [who] { who.close_connection(); });
  who.set_data(std::move(closing));
}

task<> admit_client(context& app, const socket& who, const next& proceed) {
  const time_point arrival = clock::now();
  if (const time_point due = app.connect_rates.spend(connection_key(who), 1, arrival);
      due > arrival) {
    auto pausing = app.io.sleep(std::chrono::ceil<milliseconds>(due - arrival));
    co_await pausing;
    if (who.stop_token().stop_requested()) co_return;
  }
  const credentials given = credentials_of(who);
  if (const auto wrong = check_auth_history(app, who)) {
    app.note_refusal("connect", who, refused_user(app, given, {}), {}, *wrong);
    co_return proceed(refusal{wrong->code, json_of(*wrong)});
  }
  const time_point began = clock::now();
  verdict made = co_await authorize(app, who, given);
  if (made.granted.user) who.charge_to(*made.granted.user);
  if (!made.denied && who.recovered() && !may_recover(app, who, made)) {
    co_return proceed(start_anew());
  }
  std::optional<task<names>> joining;
  if (!made.denied && who.stop_token().stop_requested()) co_return;
  if (!made.denied) joining = enter(app, who, made);
  if (joining) {
    task<names> confirming = std::move(*joining);
    co_await confirming;
    if (const auto user_room = limited_room(app, made.granted)) {
      auto checking = keeps_its_place(app, who, *user_room);
      const bool has_place = co_await checking;
      if (!has_place) made.denied = too_many_sockets();
    }
  }
  if (!made.denied) co_await check_revocation(app, made);
  if (who.stop_token().stop_requested()) co_return;
  if (made.denied) {
    app.note_refusal("connect", who, refused_user(app, given, made), {}, *made.denied);
    if (made.denied->is_temporary) co_return close_late(app, who, began);
    co_return proceed(refusal{made.denied->code, made.denied->json});
  }
  if (is_outdated(app, who, made)) co_return close_for(app, who, "outdated");
  if (!made.barred.empty()) note_access(app, who, "withheld", "barred", made.barred);
  note_access(app, who, "connected", cause_of_grant(app, made), counted_rooms(who));
  proceed();
}

}  // namespace

void serve_admission(const context_ptr& app) {
  app->io.use(
      [app](const socket& who, const next& proceed) { return admit_client(*app, who, proceed); });
  app->io.on_connection([app](const socket& who) {
    send_initial_events(who, std::exchange(state_of(who).first_events, {}));
    replay_auth_history(*app, who);
    watch_expiry(*app, who);
  });
  app->io.on_disconnecting([](const socket& who, disconnect_reason) {
    client_state& state = state_of(who);
    state.expiry.cancel();
    state.last_rooms = counted_rooms(who);
  });
}

task<std::optional<denial>> refresh(context& app, socket who, std::string token) {
  const credentials given{std::move(token), true};
  verdict made = co_await authorize(app, who, given);
  if (!made.denied) co_await check_revocation(app, made);
  if (made.denied || !who.connected()) co_return made.denied;
  if (made.granted.user != state_of(who).allowed.user) {
    co_return denial(failure{"user_changed", "the token is for another user"});
  }
  const names before = counted_rooms(who);
  const names revoked =
      revoked_rooms(before, state_of(who).allowed, made.granted, app.how.join_rooms);
  std::set<std::string> after(before.begin(), before.end());
  after.insert(made.granted.rooms.begin(), made.granted.rooms.end());
  // The API may have put the socket into more rooms than a client can join.
  const bool grows = after.size() > before.size();
  const std::size_t rooms_count = grows ? after.size() - revoked.size() : made.granted.rooms.size();
  if (rooms_count > app.how.socket_rooms_max) co_return denial(too_many_rooms());
  if (is_outdated(app, who, made)) {
    close_for(app, who, "outdated");
    co_return std::nullopt;
  }
  who.leave(revoked);
  if (!revoked.empty()) note_access(app, who, "removed", "refresh", revoked);
  for (const auto& room : revoked) tell_left(who, room, "refresh");
  const names rooms = take_grant(who, state_of(who), made);
  show_presence(app, who);
  names gained = rooms;
  std::erase_if(gained, [&before](const auto& room) {
    return is_user_room(room) || std::ranges::count(before, room) != 0;
  });
  if (!gained.empty()) note_access(app, who, "joined", "refresh", std::move(gained));
  watch_expiry(app, who);
  auto joining = who.join_synced(rooms);
  co_await joining;
  co_return std::nullopt;
}

}  // namespace gossamer::backend
