// When the service lane stays awake for an answer, and when it lets envelopes gather.
#include "actors/remote/answer_wait.hpp"

#include "actors/remote/burst_rule.hpp"

#include <gtest/gtest.h>

namespace gossamer::detail {
namespace {

TEST(AnswerWait, FollowsEachMessageOfAConversation) {
  answer_wait wait;
  for (std::uint64_t sent_count = 0; sent_count < 100; ++sent_count) {
    ASSERT_TRUE(wait.begins({}, sent_count));
    EXPECT_FALSE(wait.begins({}, sent_count));
    EXPECT_TRUE(wait.continues(time_point() + answer_wait::time_max / 2, sent_count));
    EXPECT_FALSE(wait.continues(time_point() + answer_wait::time_max / 2, sent_count + 1));
  }
}

TEST(AnswerWait, BecomesRareForMessagesWithoutAnswers) {
  constexpr unsigned message_count = 25'600;
  answer_wait wait;
  unsigned wait_count = 0;
  for (unsigned i = 0; i < message_count; ++i) {
    if (!wait.begins({}, 0)) continue;
    ++wait_count;
    ASSERT_FALSE(wait.continues(time_point() + answer_wait::time_max, 0));
  }
  EXPECT_NEAR(wait_count, message_count / (answer_wait::skipped_max + 1.0), 10);
}

TEST(AnswerWait, TakesALateAnswerForNone) {
  answer_wait wait;
  ASSERT_TRUE(wait.begins({}, 0));
  EXPECT_FALSE(wait.continues(time_point() + answer_wait::time_max, 1));
  EXPECT_FALSE(wait.begins({}, 1));
}

TEST(BurstRule, PausesUntilABurstEnds) {
  burst_rule rule;
  const time_point start(seconds(1));
  for (std::uint64_t count = 1; count < burst_rule::size_min; ++count)
    ASSERT_FALSE(rule.pauses(start, count, 0));
  EXPECT_TRUE(rule.pauses(start, burst_rule::size_min, 0));
  EXPECT_TRUE(rule.pauses(start + burst_rule::pause, 100, 0));
  EXPECT_FALSE(rule.pauses(start + 2 * burst_rule::pause, 100, 0));
}

TEST(BurstRule, DelaysNeitherConversationsNorSlowSenders) {
  burst_rule conversation;
  burst_rule slow_sender;
  for (int round = 1; round < 100; ++round) {
    const auto count = static_cast<std::uint64_t>(round);
    ASSERT_FALSE(conversation.pauses({}, 64 * count, count));
    ASSERT_FALSE(slow_sender.pauses(time_point(round * burst_rule::pause), count, 0));
  }
}

}  // namespace
}  // namespace gossamer::detail
