// Decides whether a client may connect or refresh its token, and which rooms it gets.
//
// Most facts need a wait, and the order of the waits matters: a revocation that arrives during one
// of them must still count. So `decide_admission` also names the next fact that it needs. The
// caller gathers that fact and asks again, until the step is final. No client is admitted while a
// fact is missing. README.md says which record of removals closes which race.
//
// Pure. Times are seconds since 1970.
#pragma once

#include "gateway/program/backend/access_record.hpp"
#include "gateway/program/backend/hook_messages.hpp"
#include "gateway/program/backend/settings.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace gossamer::backend {

enum class admission_kind : std::uint8_t { connect, recovery, refresh };

/// An optional member is empty until its step has run.
struct admission_facts {
  // The caller brings these five up to date before each decision.
  admission_kind kind = admission_kind::connect;
  bool has_ended = false;        // The socket has gone.
  bool has_lost_events = false;  // More events than fit have waited for the hook.
  /// Null for a new client. A client that could not recover may still have a record.
  const access_record* earlier = nullptr;
  /// In a refresh, the socket's rooms without those of its id and its user. No decision reads them
  /// before `is_revoked` is known.
  names current_rooms{};

  bool has_token = false;  // The client has sent a token, and the server has keys to check it.
  double granted_at = 0;   // When `granted` last changed, or else when admission began.
  grant granted{};         // The token's claims, overwritten by the fields of the hook's reply.
  std::optional<outcome<token>> checked_token{};
  std::optional<outcome<bool>> is_revoked_before_hook{};
  std::optional<hook_reply> reply{};
  /// Those of `rooms_by_token` from which `leave` bars this token.
  std::optional<outcome<names>> barred_rooms{};
  std::optional<bool> is_within_socket_limit{};
  std::optional<outcome<bool>> is_revoked{};
  /// Whether a removal or a bar has come since `reply` or `barred_rooms` was gathered.
  std::optional<bool> is_outdated{};

  /// Sets `checked_token` and `granted`. A claim of a wrong type makes the token invalid.
  void add_token(outcome<token> checked, double now);

  /// Returns null without a valid token.
  [[nodiscard]] const token* valid_token() const;
  /// Returns the time of issue that revocations and bars are compared with. The hook's `iat` counts
  /// only without a token, and a time far ahead counts as missing.
  [[nodiscard]] std::optional<double> iat() const;
  /// Returns the user of the grant, and that of the token if the hook has named another.
  [[nodiscard]] names users() const;
  /// Returns the rooms to which bars apply: those of the grant and of a returning session. The
  /// hook's reply is newer than any bar, so the rooms that it names are left out.
  [[nodiscard]] names rooms_by_token() const;
  [[nodiscard]] bool bars(const std::string& room) const;
};

enum class admission_step : std::uint8_t {
  check_token,
  check_revocation_before_hook,
  ask_hook,
  find_bars,
  /// A connecting socket takes its rooms, and then sets `is_within_socket_limit`.
  join_rooms,
  check_revocation,
  /// Sets `is_outdated`. No wait may come between this step and the final one.
  check_removals,

  // The remaining steps are final.
  admit,
  deny,
  start_anew,  // The session may not recover, so the client connects as a new one.
  close,       // The grant is outdated, so the client must connect again.
  abandon,     // The socket has gone.
};

struct room_plan {
  access_record record{};  // The socket keeps this record from now on.
  names rooms_to_join{};
  names rooms_to_leave{};
  /// False if all nodes know the rooms already, so that the join need not wait for them.
  bool needs_confirmation = true;
};

struct admission_decision {
  admission_step step = admission_step::deny;
  std::optional<denial> error{};    // `deny` has an error.
  std::optional<room_plan> plan{};  // `join_rooms` has a plan, and so has `admit` in a refresh.
};

[[nodiscard]] admission_decision decide_admission(const admission_facts& facts,
                                                  const settings& config);

/// Returns the temporary denial for a client whose events did not fit while they waited for a hook.
[[nodiscard]] denial too_many_held_events();
/// Returns the rooms of a grant, with the room of its user.
[[nodiscard]] names granted_rooms(const permissions& allowed);
/// Returns the room whose size `user_sockets_max` limits, if there is such a limit and a user.
[[nodiscard]] std::optional<std::string> limited_room(const permissions& allowed,
                                                      const settings& config);

}  // namespace gossamer::backend
