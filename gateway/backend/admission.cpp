#include "gateway/backend/admission.hpp"

#include "gateway/backend/client_state.hpp"
#include "gateway/backend/json_fields.hpp"
#include "gateway/backend/token.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace gossamer::backend {
namespace {

constexpr event<removal> removal_event{"gossamer:removal"};

struct credentials {
  std::optional<std::string> token;  // an empty one if it is no text
  bool is_refresh = false;
};

/// The grant so far, or why there is none.
struct verdict {
  grant granted{};
  std::string claims = "null";
  std::optional<denial> denied{};
  std::optional<std::uint64_t> removals_before{};  // when the hook answered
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

names rooms_to_join(const permissions& of) {
  names rooms = of.rooms;
  if (of.user) rooms.push_back(room_of_user(*of.user));
  return rooms;
}

task<> check_token(context& app, const std::string& token, verdict& into) {
  if (token.size() > token_bytes_max) {
    into.denied = invalid_token("it has more than 8 KiB");
    co_return;
  }
  verified checked = app.keys.keys()->verify(token);
  if (checked.is == verified::status::unknown_key && !app.how.auth_jwks.empty()) {
    co_await completion<>([&](auto done) { app.keys.reload(std::move(done)); });
    const auto keys = app.keys.keys();
    checked = keys->verify(token);
    if (!keys->has_public_keys()) into.denied = hook_reply().as_denial();
  }
  if (checked.is != verified::status::good) {
    if (!into.denied) into.denied = invalid_token(checked.problem);
    co_return;
  }
  auto claimed = read_claims(checked.payload, app.how, wall_seconds());
  if (claimed) {
    into.granted = std::move(*claimed);
    into.claims = std::move(checked.payload);
  } else {
    into.denied = claimed.error();
  }
}

std::string connect_request(const context& app, const socket& who, const credentials& given,
                            const verdict& so_far) {
  const handshake asked = who.handshake();
  if (app.facts.log.enabled(log_level::debug) &&
      is_foreign_origin(asked.info(), app.facts.cors_origins)) {
    app.facts.log.debug("cookies withheld id={} reason=its Origin is not in cors_origins",
                        who.id());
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
  return connect_body({shown, auth.empty() ? "{}" : std::string_view(auth), so_far.claims,
                       asked.info(), given.is_refresh},
                      app.how.hook_headers, app.facts.cors_origins);
}

/// All but the limits.
task<verdict> authorize(context& app, const socket& who, const credentials& given) {
  verdict made;
  if (given.token && app.how.has_keys()) co_await check_token(app, *given.token, made);
  if (!made.denied && who.stop_token().stop_requested()) made.denied = failure(errc::disconnected);
  if (!made.denied && app.how.has_hook(hook_type::connect)) {
    auto asking = app.call_hook(hook_type::connect, who, connect_request(app, who, given, made));
    const hook_reply reply = co_await asking;
    if (reply.result == hook_result::ok) {
      apply_reply(reply, made.granted);
      made.removals_before = app.removals.position();
    } else {
      made.denied = reply.as_denial();
    }
  }
  if (made.denied) co_return made;
  if (!made.granted.user && !app.how.auth_anonymous) {
    made.denied =
        failure{"unauthorized", app.how.has_hook(hook_type::connect)
                                    ? "neither a token nor the connect hook has given a sub"
                                    : "there is no token in auth.token"};
  } else if (made.granted.exp && *made.granted.exp <= wall_seconds()) {
    made.denied = expired_token();
  }
  co_return made;
}

task<std::optional<denial>> check_limits(context& app, const permissions& of,
                                         std::size_t rooms_count, bool is_refresh) {
  if (rooms_count > app.how.socket_rooms_max) co_return too_many_rooms();
  if (!of.user || app.how.user_sockets_max == 0) co_return std::nullopt;
  const std::string room = room_of_user(*of.user);
  auto counting = app.io.to(room).count_sockets();
  const counted_sockets found = co_await counting;
  // The room also has those that this node is about to admit.
  const std::size_t count = std::max(found.sockets, app.io.sockets().room_size(room));
  if (count < app.how.user_sockets_max + (is_refresh ? 1 : 0)) co_return std::nullopt;
  co_return denial(failure{"too_many_sockets", "this user has too many sockets"});
}

// Without a hook, the same token would only get in again.
bool is_outdated(const context& app, const socket& who, const verdict& made, names rooms) {
  if (!made.removals_before) return false;
  rooms.push_back(who.id());
  return app.removals.affect(*made.removals_before, rooms);
}

bool may_recover(const context& app, const socket& who, const permissions& now) {
  const auto old = who.find_data<client_state>();
  return old != nullptr && old->allowed.user == now.user &&
         revoked_rooms(old->last_rooms, old->allowed, now, app.how.join_rooms).empty();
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
  const time_point began = clock::now();
  const credentials given = credentials_of(who);
  verdict made = co_await authorize(app, who, given);
  if (!made.denied && who.recovered() && !may_recover(app, who, made.granted)) {
    co_return proceed(start_anew());
  }
  if (!made.denied) {
    made.denied = co_await check_limits(app, made.granted, made.granted.rooms.size(), false);
  }
  if (made.denied) {
    app.facts.log.debug("client refused id={} code={}", who.id(), made.denied->code);
    if (made.denied->is_temporary) co_return close_late(app, who, began);
    co_return proceed(refusal{made.denied->code, made.denied->json});
  }
  const names rooms = rooms_to_join(made.granted);
  auto joining = who.join_synced(rooms);
  who.data() = profile_of(made.granted);
  who.set_data(client_state{std::move(made.granted)});
  co_await joining;
  if (is_outdated(app, who, made, rooms)) co_return (void) who.close_connection();
  proceed();
}

}  // namespace

void announce(context& app, const removal& command) {
  if (!app.how.has_hook(hook_type::connect)) return;
  app.removals.add(command);
  app.io.server_side_emit(removal_event, command);
}

void serve_admission(const context_ptr& app) {
  app->io.sockets().on_server_event(
      removal_event, [app](removal command) { app->removals.add(std::move(command)); });
  app->io.use(
      [app](const socket& who, const next& proceed) { return admit_client(*app, who, proceed); });
  app->io.on_connection([app](const socket& who) { watch_expiry(app->io, who); });
  app->io.on_disconnecting([](const socket& who, disconnect_reason) {
    client_state& state = state_of(who);
    state.expiry.cancel();
    state.last_rooms = counted_rooms(who);
  });
}

task<std::optional<denial>> refresh(context& app, socket who, std::string token) {
  const credentials given{std::move(token), true};
  verdict made = co_await authorize(app, who, given);
  if (made.denied || !who.connected()) co_return made.denied;
  if (made.granted.user != state_of(who).allowed.user) {
    co_return denial(failure{"user_changed", "the token is for another user"});
  }
  const auto revoked = [&] {
    return revoked_rooms(counted_rooms(who), state_of(who).allowed, made.granted,
                         app.how.join_rooms);
  };
  const names before = counted_rooms(who);
  std::set<std::string> after(before.begin(), before.end());
  after.insert(made.granted.rooms.begin(), made.granted.rooms.end());
  // The API may have put the socket into more rooms than a client can join.
  const bool grows = after.size() > before.size();
  const std::size_t rooms_count =
      grows ? after.size() - revoked().size() : made.granted.rooms.size();
  made.denied = co_await check_limits(app, made.granted, rooms_count, true);
  if (made.denied || !who.connected()) co_return made.denied;
  if (is_outdated(app, who, made, rooms_to_join(made.granted))) {
    who.close_connection();
    co_return std::nullopt;
  }
  who.leave(revoked());
  who.data() = profile_of(made.granted);
  state_of(who).allowed = made.granted;
  watch_expiry(app.io, who);
  auto joining = who.join_synced(made.granted.rooms);
  co_await joining;
  co_return std::nullopt;
}

}  // namespace gossamer::backend
