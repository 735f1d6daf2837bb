// When the service lane stays awake for an actor's answer.
#include "actors/remote/answer_wait.hpp"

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

}  // namespace
}  // namespace gossamer::detail
