// How a client joins a namespace: the steps, without lanes, sockets and time.
#include "actors/client/join_procedure.hpp"

#include <gtest/gtest.h>

namespace gossamer::detail {
namespace {

TEST(Joining, AsksEachMiddlewareThenAdmits) {
  join_procedure join(true, 0, false);
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_EQ(join.next(), join_step::ask_middleware);
    ASSERT_EQ(join.index(), i);
    join.middleware_said(true);
  }
  join.no_more_middleware();
  EXPECT_EQ(join.next(), join_step::admit);
}

TEST(Joining, StopsAtTheFirstMiddlewareThatRefuses) {
  join_procedure join(true, 0, false);
  join.middleware_said(true);
  join.middleware_said(false);
  EXPECT_EQ(join.next(), join_step::refuse_as_told);
  EXPECT_TRUE(join.is_refused());
}

TEST(Joining, IsRefusedForAnUnknownNamespaceWithoutParents) {
  EXPECT_EQ(join_procedure(false, 0, false).next(), join_step::refuse_unknown);
  EXPECT_TRUE(join_procedure(false, 0, true).is_refused());
}

TEST(Joining, AsksParentsInTurnUntilOneAcceptsTheName) {
  join_procedure join(false, 3, false);
  ASSERT_EQ(join.next(), join_step::ask_parent);
  join.parent_said(false);
  ASSERT_EQ(join.next(), join_step::ask_parent);
  EXPECT_EQ(join.index(), 1U);
  join.parent_said(true);
  ASSERT_EQ(join.next(), join_step::make_child);
  EXPECT_EQ(join.index(), 1U) << "the parent that accepted the name";
  join.child_made(true);
  EXPECT_EQ(join.next(), join_step::ask_middleware);
  EXPECT_EQ(join.index(), 0U);
}

TEST(Joining, IsRefusedIfNoParentAcceptsTheName) {
  join_procedure join(false, 2, false);
  join.parent_said(false);
  join.parent_said(false);
  EXPECT_EQ(join.next(), join_step::refuse_unknown);
}

TEST(Joining, IsRefusedIfThereAreTooManyChildNamespaces) {
  join_procedure join(false, 1, true);
  join.parent_said(true);
  join.child_made(false);
  EXPECT_EQ(join.next(), join_step::refuse_too_many);
}

TEST(Joining, ClaimsTheEarlierSessionBeforeMiddleware) {
  for (const bool found : {true, false}) {
    for (const bool skips : {true, false}) {
      join_procedure join(true, 0, true);
      ASSERT_EQ(join.next(), join_step::claim_session);
      join.session_claimed(found, skips);
      EXPECT_EQ(join.next(), found && skips ? join_step::admit : join_step::ask_middleware);
    }
  }
}

TEST(Joining, ClaimsTheEarlierSessionInANewChildNamespace) {
  join_procedure join(false, 1, true);
  join.parent_said(true);
  join.child_made(true);
  EXPECT_EQ(join.next(), join_step::claim_session);
}

TEST(Joining, IsRefusedAtTheTimeoutInEachStep) {
  join_procedure asks_parent(false, 1, false);
  join_procedure claims(true, 0, true);
  join_procedure asks_middleware(true, 0, false);
  for (auto* join : {&asks_parent, &claims, &asks_middleware}) {
    ASSERT_FALSE(join->is_refused());
    join->time_is_up();
    EXPECT_EQ(join->next(), join_step::refuse_timed_out);
    EXPECT_TRUE(join->is_refused());
  }
}

}  // namespace
}  // namespace gossamer::detail
