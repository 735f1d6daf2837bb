#include "gateway/program/chat/words.hpp"

#include <gtest/gtest.h>

namespace chat {
namespace {

// Returns the cleaned text, or the message of its refusal.
std::string verdict(std::string_view given, const text_rule& rule = name_rule) {
  const auto text = cleaned(given, rule);
  return text ? *text : text.error().message;
}

TEST(ChatWords, TrimsWhiteSpaceAtBothEnds) {
  EXPECT_EQ(verdict(" \t\n\v\f\r\xc2\xa0 a b \xc2\xa0\t"), "a b");
  EXPECT_EQ(verdict("\xc2\xa0"), "a name has 1 to 24 characters");
  EXPECT_EQ(verdict(""), "a name has 1 to 24 characters");
}

TEST(ChatWords, CountsCodePointsAfterTrimming) {
  const std::string emoji = "\xf0\x9f\x98\x80";
  const text_rule pair{"bad_pair", "pair", 2};
  EXPECT_EQ(verdict("  " + emoji + emoji + " ", pair), emoji + emoji);
  EXPECT_EQ(verdict(emoji + emoji + emoji, pair), "a pair has 1 to 2 characters");
}

TEST(ChatWords, RefusesControlCharactersAndHalfSurrogates) {
  for (const char* bad : {"a\x1f", "a\x7fz", "a\rb"}) {
    EXPECT_EQ(verdict(bad), "a name cannot have control characters");
    EXPECT_EQ(verdict(bad, message_rule), "a message cannot have control characters");
  }
  for (const char* bad : {"a\xed\xa0\x80", "\xed\xbf\xbfz"})
    EXPECT_EQ(verdict(bad, message_rule), "a message cannot have half of a surrogate pair");
  EXPECT_EQ(verdict("a\tb\nc"), "a name cannot have control characters");
  EXPECT_EQ(verdict("a\tb\nc", message_rule), "a\tb\nc");
  EXPECT_EQ(verdict("\xed\x9f\xbf"), "\xed\x9f\xbf");  // U+D7FF, below the surrogates
}

TEST(ChatWords, FoldsAsciiOnly) {
  EXPECT_EQ(folded("Grace \xc3\x84Z9"), "grace \xc3\x84z9");
}

}  // namespace
}  // namespace chat
