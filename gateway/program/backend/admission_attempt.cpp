// Runs the steps of an admission that must wait. A grant is what a token or the backend's `connect`
// hook allows a client, and a bar revokes one room for a user's earlier tokens.
#include "gateway/program/backend/admission_attempt.hpp"

#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gateway/tokens/claims.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {

admission_attempt::admission_attempt(context& app, const socket& client,
                                     std::optional<std::string> token_text, bool is_refresh)
    : app_(app),
      client_(client),
      token_text_(std::move(token_text)),
      is_refresh_(is_refresh),
      facts_{.has_token = token_text_ && app.checker, .granted_at = wall_seconds()} {}

task<admission_decision> admission_attempt::advance() {
  for (;;) {
    observe_socket();
    admission_decision decision = decide_admission(facts_, app_.config);
    switch (decision.step) {
      case admission_step::check_token: co_await check_token(); break;
      case admission_step::check_revocation_before_hook:
        co_await check_revocation(facts_.is_revoked_before_hook);
        break;
      case admission_step::ask_hook: co_await ask_hook(); break;
      case admission_step::find_bars: co_await find_bars(); break;
      case admission_step::check_revocation: co_await check_revocation(facts_.is_revoked); break;
      case admission_step::check_removals:
        facts_.is_outdated = has_new_bar() || has_new_removal(facts_.granted);
        break;
      case admission_step::join_rooms:
      case admission_step::admit:
      case admission_step::deny:
      case admission_step::start_anew:
      case admission_step::close:
      case admission_step::abandon: co_return decision;
    }
  }
}

initial_events admission_attempt::take_events() {
  return facts_.reply ? std::exchange(facts_.reply->events, {}) : initial_events();
}

std::string admission_attempt::claimed_user() const {
  if (facts_.granted.user) return *facts_.granted.user;
  return tokens::unchecked_user(token_text_.value_or(""), app_.config.auth_user_claim);
}

void admission_attempt::observe_socket() {
  facts_.has_ended = client_.stop_token().stop_requested() || (is_refresh_ && !client_.connected());
  if (facts_.has_ended) return;
  facts_.has_lost_events =
      facts_.reply && detail::state_of_hold(client_.ref()) == detail::hold_state::overflowed;
  if (is_refresh_) {
    facts_.kind = admission_kind::refresh;
    facts_.earlier = &state_of(client_);
    // The rooms matter only after the last wait, which is the check for a revocation.
    if (facts_.is_revoked.has_value() && !facts_.is_outdated.has_value())
      facts_.current_rooms = counted_rooms(client_);
  } else {
    facts_.kind = client_.recovered() ? admission_kind::recovery : admission_kind::connect;
    facts_.earlier = client_.find_data<client_state>().get();
  }
}

task<> admission_attempt::check_token() {
  outcome<token> checked = co_await app_.checker->check(*token_text_);
  facts_.add_token(std::move(checked), wall_seconds());
  if (const token* const presented = facts_.valid_token())
    note_token_life(app_, presented->iat, presented->exp);
}

// Sets the fact to false only if each of the users is known not to be revoked.
task<> admission_attempt::check_revocation(std::optional<outcome<bool>>& fact) {
  outcome<bool> combined = false;
  names users = facts_.users();
  for (std::string& user : users) {
    const outcome<bool> is_revoked = co_await app_.revoked.covers(std::move(user), facts_.iat());
    if (is_revoked.has_error() || *is_revoked) combined = is_revoked;
  }
  fact.emplace(std::move(combined));
}

task<> admission_attempt::ask_hook() {
  co_await hold_events(app_, client_, granted_rooms(facts_.granted));
  if (facts_.granted.user) {
    // The hook must not see a barred room, so the list of bars must be current.
    (void)co_await app_.barred.covered(*facts_.granted.user, facts_.granted.rooms, facts_.iat());
  }
  if (client_.stop_token().stop_requested()) co_return;
  grant combined;
  const std::function body = [this] {
    detail::restart_hold(client_.ref());
    return hook_body();
  };
  const std::function is_outdated = [&](const hook_reply& reply, const removal_range& range) {
    combined = facts_.granted;
    apply_reply(reply, combined);
    later_removals_ = range;
    return has_new_removal(combined);
  };
  facts_.reply = co_await ask_for_access(app_, hook_type::connect, client_, facts_.granted.user,
                                         body, is_outdated);
  if (facts_.reply->result != hook_result::ok) co_return;
  facts_.granted = std::move(combined);
  facts_.granted_at = wall_seconds();
  detail::extend_hold(client_.ref(), granted_rooms(facts_.granted));
  // The hook may have checked a credential that gossamer cannot read.
  if (facts_.valid_token() == nullptr && facts_.granted.exp)
    note_token_life(app_, facts_.iat(), *facts_.granted.exp);
}

task<> admission_attempt::find_bars() {
  const std::string& user = *facts_.granted.user;
  checked_rooms_ = facts_.rooms_by_token();
  // An `iat` far ahead counts as missing, but only until its time has come. The lists of
  // revocations must learn of it now, or the token would then outlive a revocation.
  if (facts_.granted.iat && !facts_.iat()) {
    (void)co_await app_.revoked.covers(user, facts_.granted.iat);
    (void)co_await app_.barred.covered(user, names(), facts_.granted.iat);
  }
  outcome<names> barred_rooms = co_await app_.barred.covered(user, checked_rooms_, facts_.iat());
  facts_.barred_rooms.emplace(std::move(barred_rooms));
}

std::string admission_attempt::hook_body() const {
  const handshake greeting = client_.handshake();
  std::string auth(greeting.auth_args().items());
  if (is_refresh_) {
    boost::json::value renewed = greeting.auth();
    renewed.as_object()["token"] = *token_text_;
    auth = to_json(renewed);
  }
  // A hook that repeats these rooms in its reply would give a barred one back.
  names rooms = granted_rooms(facts_.granted);
  std::erase_if(rooms, [this](const std::string& room) {
    return facts_.granted.user && app_.barred.has(*facts_.granted.user, room, facts_.iat());
  });
  const std::string socket_text =
      is_refresh_ ? socket_json(client_)
                  : socket_json(client_.id(), profile_of(facts_.granted), std::move(rooms));
  const token* const presented = facts_.valid_token();
  return connect_body({socket_text, auth.empty() ? "{}" : std::string_view(auth),
                       presented != nullptr ? std::string_view(presented->claims_json) : "null",
                       greeting.info(), is_refresh_},
                      app_.config.hook_headers);
}

// Returns true if a room has been barred since `find_bars`.
bool admission_attempt::has_new_bar() const {
  return std::ranges::any_of(checked_rooms_, [this](const std::string& room) {
    return app_.barred.has(*facts_.granted.user, room, facts_.iat()) && !facts_.bars(room);
  });
}

// Returns true if a command since the request to the hook takes away what the socket has, or what
// it gets by this grant.
bool admission_attempt::has_new_removal(const permissions& granted) const {
  if (!later_removals_ || app_.removals.position() == later_removals_->since) return false;
  names rooms = client_.rooms();
  rooms.push_back(client_.id());
  rooms.append_range(granted_rooms(granted));
  return app_.removals.affect(*later_removals_, rooms, granted.join);
}

}  // namespace gossamer::backend
