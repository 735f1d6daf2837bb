// The rules of admission, in the order in which they apply. A grant is what a token or the
// backend's `connect` hook allows a client, and a bar revokes one room for a user's earlier tokens.
#include "gateway/program/backend/admission_decision.hpp"

#include "gateway/program/backend/crypto.hpp"
#include "gateway/tokens/claims.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <cstring>
#include <set>
#include <utility>

namespace gossamer::backend {
namespace {

/// The result of one group of checks. It is empty if they all pass.
using objection = std::optional<admission_decision>;

bool lists_room(const names& rooms, const std::string& room) {
  return std::ranges::find(rooms, room) != rooms.end();
}

admission_decision go_to(admission_step step) {
  return {step};
}

admission_decision deny(denial error) {
  return {admission_step::deny, std::move(error)};
}

/// The client is told that the backend is unavailable, so that it tries again.
admission_decision deny_for_now(const char* cause, const failure& error) {
  denial temporary = hook_reply().as_denial();
  temporary.cause = cause;
  temporary.detail = error.message;
  return deny(std::move(temporary));
}

admission_decision deny_revoked() {
  return deny(failure{"token_revoked", "the backend has revoked this user's tokens"});
}

/// Returns what the hook's reply grants by itself.
grant grant_of_reply(const admission_facts& facts) {
  grant replied;
  if (facts.reply) apply_reply(*facts.reply, replied);
  return replied;
}

// -- checks ---------------------------------------------------------------------------------------

objection judge_token(const admission_facts& facts) {
  if (!facts.has_token) return std::nullopt;
  if (!facts.checked_token) return go_to(admission_step::check_token);
  if (facts.checked_token->has_value()) return std::nullopt;
  const failure error = facts.checked_token->error();
  return error.code == "keys_unavailable" ? deny_for_now("keys_unavailable", error) : deny(error);
}

objection judge_hook(const admission_facts& facts, const settings& config) {
  if (!config.has_hook(hook_type::connect)) return std::nullopt;
  // The early lookup only spares the backend a request. An error of that lookup is ignored, because
  // `judge_revocation` checks again.
  const auto& is_revoked = facts.is_revoked_before_hook;
  if (!is_revoked) return go_to(admission_step::check_revocation_before_hook);
  if (is_revoked->has_value() && **is_revoked) return deny_revoked();
  if (!facts.reply) return go_to(admission_step::ask_hook);
  if (facts.reply->result != hook_result::ok) return deny(facts.reply->as_denial());
  return std::nullopt;
}

objection judge_grant(const admission_facts& facts, const settings& config) {
  if (!facts.granted.user && !config.auth_anonymous) {
    return deny(failure{"unauthorized", config.has_hook(hook_type::connect)
                                            ? "neither a token nor the connect hook has given a sub"
                                            : "there is no token in auth.token"});
  }
  if (facts.granted.exp && *facts.granted.exp <= facts.granted_at)
    return deny(tokens::expired_token());
  if (!facts.granted.user) return std::nullopt;
  if (!facts.barred_rooms) return go_to(admission_step::find_bars);
  if (facts.barred_rooms->has_error())
    return deny_for_now("revocations_unavailable", facts.barred_rooms->error());
  return std::nullopt;
}

objection judge_revocation(const admission_facts& facts) {
  if (!facts.is_revoked) return go_to(admission_step::check_revocation);
  if (facts.is_revoked->has_error())
    return deny_for_now("revocations_unavailable", facts.is_revoked->error());
  if (**facts.is_revoked) return deny_revoked();
  return std::nullopt;
}

objection judge_removals(const admission_facts& facts) {
  if (!facts.is_outdated.has_value()) return go_to(admission_step::check_removals);
  if (*facts.is_outdated) return go_to(admission_step::close);
  return std::nullopt;
}

/// A recovered session gets the missed events of all its rooms, so it must still be allowed each.
bool may_recover(const admission_facts& facts, const settings& config) {
  const access_record* const earlier = facts.earlier;
  if (earlier == nullptr || earlier->allowed.user != facts.granted.user) return false;
  const auto is_barred_now = [&](const std::string& room) {
    return facts.bars(room) && !earlier->was_given_back(room);
  };
  return std::ranges::none_of(earlier->last_rooms, is_barred_now) &&
         revoked_rooms(earlier->last_rooms, earlier->allowed, facts.granted, config.join_rooms)
             .empty();
}

// -- rooms ----------------------------------------------------------------------------------------

/// Adds the token to the record. Returns true if the session has not presented that token before.
bool remember_token(access_record& record, const admission_facts& facts) {
  const token* const presented = facts.valid_token();
  if (presented == nullptr) return false;
  std::uint64_t hash = 0;
  std::memcpy(&hash, sha256(presented->claims_json).data(), sizeof hash);
  if (!record.tokens) record.tokens.emplace();
  return record.tokens->add(hash, presented->exp, facts.granted_at);
}

/// Puts the grant into the record, and plans to join its rooms that are neither removed nor barred.
/// A new token gives removed rooms back. With an old token, only the hook's reply does.
room_plan plan_grant(access_record record, const admission_facts& facts) {
  const bool has_new_token = remember_token(record, facts);
  names rooms = granted_rooms(facts.granted);
  if (auto& removed = record.removed_rooms) {
    removed->allow_granted(has_new_token ? facts.granted : grant_of_reply(facts));
    std::erase_if(rooms, [&removed](const std::string& room) { return removed->has(room); });
  }
  std::erase_if(rooms, [&facts](const std::string& room) { return facts.bars(room); });
  record.allowed = facts.granted;
  record.barred_rooms.reset();
  if (facts.barred_rooms && !(*facts.barred_rooms)->empty())
    record.barred_rooms = **facts.barred_rooms;
  return {std::move(record), std::move(rooms)};
}

/// Returns true for a room of the earlier grant that the client itself had left.
bool was_left_by_client(const access_record& earlier, const std::string& room) {
  return lists_room(earlier.allowed.rooms, room) && !lists_room(earlier.last_rooms, room) &&
         !(earlier.removed_rooms && earlier.removed_rooms->has(room)) &&
         !(earlier.barred_rooms && lists_room(*earlier.barred_rooms, room));
}

room_plan plan_connect(const admission_facts& facts, const settings& config) {
  if (facts.earlier == nullptr) return plan_grant({}, facts);
  const access_record& earlier = *facts.earlier;
  room_plan plan = plan_grant({{}, earlier.tokens, earlier.removed_rooms}, facts);
  if (facts.kind != admission_kind::recovery) return plan;
  std::erase_if(plan.rooms_to_join,
                [&earlier](const std::string& room) { return was_left_by_client(earlier, room); });
  // All nodes know the rooms that a session had while it was away, also after a move.
  const auto is_known = [&earlier](const std::string& room) {
    return is_user_room(room) || lists_room(earlier.last_rooms, room);
  };
  plan.needs_confirmation =
      limited_room(facts.granted, config) || !std::ranges::all_of(plan.rooms_to_join, is_known);
  return plan;
}

/// Returns the number that `socket_rooms_max` limits in a refresh. The API may have put the socket
/// into more rooms than a client can join, so those count only if the grant adds a room.
std::size_t count_after_refresh(const admission_facts& facts, const names& lost_rooms) {
  std::set<std::string_view> rooms(facts.current_rooms.begin(), facts.current_rooms.end());
  rooms.insert(facts.granted.rooms.begin(), facts.granted.rooms.end());
  const bool grows = rooms.size() > facts.current_rooms.size();
  return grows ? rooms.size() - lost_rooms.size() : facts.granted.rooms.size();
}

// -- the last checks of a connect and of a refresh ------------------------------------------------

// The join waits for other nodes, so the checks for revocations and removals follow it.
admission_decision decide_connect(const admission_facts& facts, const settings& config) {
  if (!facts.is_within_socket_limit.has_value()) {
    if (facts.kind == admission_kind::recovery && !may_recover(facts, config))
      return go_to(admission_step::start_anew);
    if (facts.granted.rooms.size() > config.socket_rooms_max) return deny(too_many_rooms());
    return {.step = admission_step::join_rooms, .plan = plan_connect(facts, config)};
  }
  if (!*facts.is_within_socket_limit)
    return deny(failure{"too_many_sockets", "this user has too many sockets"});
  if (const auto decision = judge_revocation(facts)) return *decision;
  if (const auto decision = judge_removals(facts)) return *decision;
  if (facts.has_lost_events) return deny(too_many_held_events());
  return go_to(admission_step::admit);
}

// A connected socket gets events as soon as it joins, so all checks come before its rooms change.
admission_decision decide_refresh(const admission_facts& facts, const settings& config) {
  GOSSAMER_CHECK(facts.earlier != nullptr);
  const access_record& earlier = *facts.earlier;
  if (const auto decision = judge_revocation(facts)) return *decision;
  if (facts.granted.user != earlier.allowed.user)
    return deny(failure{"user_changed", "the token is for another user"});
  names lost_rooms =
      revoked_rooms(facts.current_rooms, earlier.allowed, facts.granted, config.join_rooms);
  if (count_after_refresh(facts, lost_rooms) > config.socket_rooms_max)
    return deny(too_many_rooms());
  if (const auto decision = judge_removals(facts)) return *decision;
  if (facts.has_lost_events) return deny(too_many_held_events());
  room_plan plan = plan_grant(earlier, facts);
  plan.rooms_to_leave = std::move(lost_rooms);
  return {.step = admission_step::admit, .plan = std::move(plan)};
}

}  // namespace

admission_decision decide_admission(const admission_facts& facts, const settings& config) {
  if (facts.has_ended) return go_to(admission_step::abandon);
  if (const auto decision = judge_token(facts)) return *decision;
  if (const auto decision = judge_hook(facts, config)) return *decision;
  if (const auto decision = judge_grant(facts, config)) return *decision;
  return facts.kind == admission_kind::refresh ? decide_refresh(facts, config)
                                               : decide_connect(facts, config);
}

void admission_facts::add_token(outcome<token> checked, double now) {
  outcome<grant> claims = checked ? grant_of(*checked) : checked.error();
  if (!claims) {
    checked_token.emplace(claims.error());
    return;
  }
  checked_token.emplace(std::move(checked));
  granted = std::move(*claims);
  granted_at = now;
}

const token* admission_facts::valid_token() const {
  return checked_token && checked_token->has_value() ? &**checked_token : nullptr;
}

std::optional<double> admission_facts::iat() const {
  const std::optional<double> issued_at =
      valid_token() != nullptr ? valid_token()->iat : granted.iat;
  return issued_at > granted_at + tokens::clock_leeway ? std::nullopt : issued_at;
}

names admission_facts::users() const {
  names user_names;
  if (granted.user) user_names.push_back(*granted.user);
  const token* const presented = valid_token();
  if (presented != nullptr && !presented->user.empty() && presented->user != granted.user)
    user_names.push_back(presented->user);
  return user_names;
}

names admission_facts::rooms_by_token() const {
  names rooms = granted.rooms;
  if (earlier != nullptr && kind != admission_kind::refresh)
    rooms.insert(rooms.end(), earlier->last_rooms.begin(), earlier->last_rooms.end());
  const grant replied = grant_of_reply(*this);
  std::erase_if(rooms, [&replied](const std::string& room) {
    return std::ranges::binary_search(replied.rooms, room);
  });
  return rooms;
}

bool admission_facts::bars(const std::string& room) const {
  return barred_rooms && barred_rooms->has_value() && lists_room(**barred_rooms, room);
}

denial too_many_held_events() {
  denial error = failure{"overloaded", "too many events have waited for the backend's reply"};
  error.is_temporary = true;
  return error;
}

names granted_rooms(const permissions& allowed) {
  names rooms = allowed.rooms;
  if (allowed.user) rooms.push_back(room_of_user(*allowed.user));
  return rooms;
}

std::optional<std::string> limited_room(const permissions& allowed, const settings& config) {
  if (!allowed.user || config.user_sockets_max == 0) return std::nullopt;
  return room_of_user(*allowed.user);
}

}  // namespace gossamer::backend
