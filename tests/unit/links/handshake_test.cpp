#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

namespace gossamer::links {
namespace {

TEST(LinkHandshake, TellsBothEndsWhoTheOtherIs) {
  conversation c(keys_of({1}), keys_of({1}));
  c.run();
  ASSERT_TRUE(c.is_open());
  EXPECT_EQ(c.dialler.peer(), card_of(2));
  EXPECT_EQ(c.acceptor.peer(), card_of(1));
}

/// The acceptor's next layer speaks as soon as the link is open.
TEST(LinkHandshake, ReadsNoByteOfTheNextLayer) {
  conversation c(keys_of({1}), keys_of({1}));
  c.next_layer = "hello";
  c.run();
  ASSERT_TRUE(c.is_open());
  EXPECT_EQ(c.from_acceptor.unread(), "hello");
  EXPECT_EQ(c.dialler.wanted(), 0U);
  EXPECT_EQ(c.acceptor.wanted(), 0U);
}

TEST(LinkHandshake, TakesItsBytesInPiecesOfAnySize) {
  for (std::size_t piece = 1; piece < 200; ++piece) {
    conversation c(keys_of({1}), keys_of({1}));
    c.piece = piece;
    c.run();
    EXPECT_TRUE(c.is_open()) << piece;
  }
}

TEST(LinkHandshake, TellsBothEndsThatTheirLabelsDiffer) {
  conversation c(keys_of({1}), keys_of({1}, "staging"));
  c.run();
  EXPECT_EQ(c.dialler_error, errc::other_cluster);
  EXPECT_EQ(c.acceptor_error, errc::other_cluster);
  EXPECT_EQ(c.dialler.failure_text(), "is of a cluster with another label");
}

TEST(LinkHandshake, TellsBothEndsWhyTheAcceptorRefuses) {
  conversation c(keys_of({1}), keys_of({1}));
  c.refusal = link_refusal::duplicate;
  c.run();
  EXPECT_EQ(c.dialler_error, errc::refused);
  EXPECT_EQ(c.dialler.failure_text(), "refused this node: there is another link (details)");
  EXPECT_EQ(c.acceptor.failure_text(), "refused: there is another link (details)");
  EXPECT_EQ(c.dialler.refusal(), link_refusal::duplicate);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::duplicate);
}

TEST(LinkHandshake, RefusesTheNodeItself) {
  conversation c(keys_of({1}), keys_of({1}), card_of(1), card_of(1));
  c.run();
  EXPECT_EQ(c.acceptor_error, errc::refused);
  EXPECT_EQ(c.dialler_error, errc::refused);
  EXPECT_EQ(c.dialler.refusal(), link_refusal::same_node);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::same_node);
}

TEST(LinkHandshake, RefusesANodeWithoutACommonVersion) {
  peer_info later = card_of(1);
  later.versions = {3, 4};
  conversation c(keys_of({1}), keys_of({1}), later, card_of(2));
  c.run();
  EXPECT_EQ(c.dialler.refusal(), link_refusal::versions);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::versions);
}

}  // namespace
}  // namespace gossamer::links
