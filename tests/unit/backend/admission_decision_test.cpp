// The order of admission's steps, and the facts that only a fault or a race brings about.
// tests/backend/admission_cases.test.mjs has the table of tokens, replies and rooms.
#include "gateway/program/backend/admission_decision.hpp"

#include <gtest/gtest.h>

namespace gossamer::backend {
namespace {

/// The answers that the steps of one admission get.
struct admission_case {
  admission_kind kind = admission_kind::connect;
  outcome<token> checked_token = token{"ada", 2000, 900, R"({"rooms":["r:1","r:2"]})"};
  outcome<bool> is_revoked_before_hook = false;
  hook_result reply = hook_result::ok;
  outcome<names> barred_rooms = names();
  bool is_within_socket_limit = true;
  outcome<bool> is_revoked = false;
  bool is_outdated = false;
  bool ends_during_hook = false;
};

/// Returns one word for each step, with the rooms of a plan and the cause of a denial.
std::string steps_of(const admission_case& answers) {
  const access_record earlier{.allowed = {.user = "ada", .rooms = {"r:1"}}, .last_rooms = {"r:1"}};
  admission_facts facts{.kind = answers.kind, .earlier = &earlier, .has_token = true};
  std::string steps;
  for (int i = 0; i < 10; ++i) {
    const admission_decision decision = decide_admission(facts, {.hooks = {"connect"}});
    if (decision.plan) {
      for (const std::string& room : decision.plan->rooms_to_join) steps += room + ' ';
    }
    switch (decision.step) {
      case admission_step::check_token:
        facts.add_token(answers.checked_token, 1000);
        steps += "token ";
        break;
      case admission_step::check_revocation_before_hook:
        facts.is_revoked_before_hook.emplace(answers.is_revoked_before_hook);
        break;
      case admission_step::ask_hook:
        facts.reply = hook_reply{answers.reply};
        facts.has_ended = answers.ends_during_hook;
        steps += "hook ";
        break;
      case admission_step::find_bars:
        facts.barred_rooms.emplace(answers.barred_rooms);
        steps += "bars ";
        break;
      case admission_step::join_rooms:
        facts.is_within_socket_limit = answers.is_within_socket_limit;
        break;
      case admission_step::check_revocation:
        facts.is_revoked.emplace(answers.is_revoked);
        steps += "revocation ";
        break;
      case admission_step::check_removals:
        facts.is_outdated = answers.is_outdated;
        steps += "removals ";
        break;
      case admission_step::admit: return steps + "admit";
      case admission_step::deny:
        return steps + (decision.error->is_temporary ? "retry " : "deny ") + decision.error->cause;
      case admission_step::start_anew: return steps + "anew";
      case admission_step::close: return steps + "close";
      case admission_step::abandon: return steps + "abandon";
    }
  }
  return steps + "without an end";
}

TEST(AdmissionDecision, ChecksAConnectAgainAfterItsLastWait) {
  const std::string joined = "token hook bars r:1 r:2 user:ada ";
  EXPECT_EQ(steps_of({}), joined + "revocation removals admit");
  EXPECT_EQ(steps_of({.is_within_socket_limit = false}), joined + "deny too_many_sockets");
  EXPECT_EQ(steps_of({.is_revoked = true}), joined + "revocation deny token_revoked");
  EXPECT_EQ(steps_of({.is_outdated = true}), joined + "revocation removals close");
}

TEST(AdmissionDecision, ChangesRoomsInARefreshOnlyAfterAllChecks) {
  constexpr admission_kind kind = admission_kind::refresh;
  const std::string checked = "token hook bars revocation ";
  EXPECT_EQ(steps_of({.kind = kind}), checked + "removals r:1 r:2 user:ada admit");
  EXPECT_EQ(steps_of({.kind = kind, .is_revoked = true}), checked + "deny token_revoked");
  EXPECT_EQ(steps_of({.kind = kind, .is_outdated = true}), checked + "removals close");
}

TEST(AdmissionDecision, AdmitsNobodyWhileAFactIsUnavailable) {
  const failure outage{"unavailable", "the store does not answer"};
  const failure no_keys{"keys_unavailable", "the issuer does not answer"};
  EXPECT_EQ(steps_of({.checked_token = no_keys}), "token retry keys_unavailable");
  EXPECT_EQ(steps_of({.reply = hook_result::timeout}), "token hook retry backend_timeout");
  EXPECT_EQ(steps_of({.barred_rooms = outage}), "token hook bars retry revocations_unavailable");
  EXPECT_EQ(steps_of({.is_revoked = outage}),
            "token hook bars r:1 r:2 user:ada revocation retry revocations_unavailable");
  EXPECT_EQ(steps_of({.is_revoked_before_hook = outage}), steps_of({})) << "the last check decides";
}

TEST(AdmissionDecision, ConfirmsEveryJoinOfALimitedUser) {
  const access_record earlier{.allowed = {.user = "ada"}};
  admission_facts facts{.kind = admission_kind::recovery, .earlier = &earlier};
  facts.granted.user = "ada";
  facts.barred_rooms.emplace(names());
  EXPECT_FALSE(decide_admission(facts, {.user_sockets_max = 0}).plan.value().needs_confirmation);
  EXPECT_TRUE(decide_admission(facts, {.user_sockets_max = 1}).plan.value().needs_confirmation);
  facts.kind = admission_kind::connect;
  EXPECT_TRUE(decide_admission(facts, {.user_sockets_max = 1}).plan.value().needs_confirmation);
}

TEST(AdmissionDecision, GathersNoFactThatCannotMatter) {
  EXPECT_EQ(steps_of({.is_revoked_before_hook = true}), "token deny token_revoked");
  EXPECT_EQ(steps_of({.ends_during_hook = true}), "token hook abandon");
  EXPECT_EQ(steps_of({.kind = admission_kind::recovery, .barred_rooms = names{"r:1"}}),
            "token hook bars anew");
}

}  // namespace
}  // namespace gossamer::backend
