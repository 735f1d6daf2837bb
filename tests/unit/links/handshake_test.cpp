#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace gossamer::links {
namespace {

template <class Conversation>
class EachHandshake : public ::testing::Test {};
using both_kinds = ::testing::Types<conversation, tls_conversation>;
TYPED_TEST_SUITE(EachHandshake, both_kinds);

TYPED_TEST(EachHandshake, TellsBothEndsWhoTheOtherIs) {
  TypeParam c(keys_of({1}), keys_of({1}));
  c.run();
  ASSERT_TRUE(c.is_open());
  EXPECT_EQ(c.dialler.peer(), card_of(2));
  EXPECT_EQ(c.acceptor.peer(), card_of(1));
}

TEST(LinkHandshake, GivesBothEndsTheSameNewKeys) {
  conversation c(keys_of({1}), keys_of({1}));
  conversation other(keys_of({1}), keys_of({1}), card_of(1), card_of(2), 2);
  c.run();
  other.run();
  ASSERT_TRUE(c.is_open() && other.is_open());
  EXPECT_EQ(c.dialler.keys().send, c.acceptor.keys().receive);
  EXPECT_EQ(c.dialler.keys().receive, c.acceptor.keys().send);
  EXPECT_NE(c.dialler.keys().send, c.dialler.keys().receive);
  EXPECT_NE(c.dialler.keys().send, other.dialler.keys().send);
}

/// The acceptor's next layer speaks as soon as the link is open.
TYPED_TEST(EachHandshake, ReadsNoByteOfTheNextLayer) {
  TypeParam c(keys_of({1}), keys_of({1}));
  c.next_layer = "hello";
  c.run();
  ASSERT_TRUE(c.is_open());
  EXPECT_EQ(c.from_acceptor.unread(), "hello");
  EXPECT_EQ(c.dialler.wanted(), 0U);
  EXPECT_EQ(c.acceptor.wanted(), 0U);
}

TYPED_TEST(EachHandshake, TakesItsBytesInPiecesOfAnySize) {
  for (std::size_t piece = 1; piece < 200; ++piece) {
    TypeParam c(keys_of({1}), keys_of({1}));
    c.piece = piece;
    c.run();
    EXPECT_TRUE(c.is_open()) << piece;
  }
}

TEST(LinkHandshake, SucceedsWithAnyCommonKeyDuringARotation) {
  const std::vector<std::vector<std::uint8_t>> steps{{1}, {1, 2}, {2, 1}, {2}};
  const auto keys = [](const std::vector<std::uint8_t>& step) {
    return step.size() == 1 ? keys_of({step[0]}) : keys_of({step[0], step[1]});
  };
  for (const auto& dialler : steps) {
    for (const auto& acceptor : steps) {
      conversation c(keys(dialler), keys(acceptor));
      c.run();
      const bool common = dialler.size() + acceptor.size() > 2 || dialler == acceptor;
      EXPECT_EQ(c.is_open(), common);
      if (common) continue;
      EXPECT_EQ(c.dialler_error, errc::secret_differs);
      EXPECT_EQ(c.acceptor_error, errc::secret_differs);
    }
  }
}

TEST(LinkHandshake, TellsBothEndsThatTheirSecretsDiffer) {
  const link_keys ours = keys_of({1});
  const link_keys theirs = keys_of({2, 3});
  conversation c(ours, theirs);
  c.run();
  EXPECT_EQ(c.dialler.failure_text(), "refused: secret differs (its keys " + text_of(theirs.ids()) +
                                          ", ours " + text_of(ours.ids()) + ")");
  EXPECT_EQ(c.acceptor.failure_text(), "refused: secret differs (its keys " + text_of(ours.ids()) +
                                           ", ours " + text_of(theirs.ids()) + ")");
  conversation without(keys_of({}), theirs);
  without.run();
  EXPECT_EQ(without.acceptor.failure_text(),
            "refused: secret differs (its keys none, ours " + text_of(theirs.ids()) + ")");
}

TYPED_TEST(EachHandshake, TellsBothEndsThatTheirLabelsDiffer) {
  for (const bool secret : {true, false}) {
    TypeParam c(secret ? keys_of({1}) : keys_of({}),
                secret ? keys_of({1}, "staging") : keys_of({}, "staging"));
    c.run();
    EXPECT_EQ(c.dialler_error, errc::other_cluster);
    EXPECT_EQ(c.acceptor_error, errc::other_cluster);
    EXPECT_EQ(c.dialler.failure_text(), "is of a cluster with another label");
  }
}

TYPED_TEST(EachHandshake, TellsBothEndsWhyTheAcceptorRefuses) {
  TypeParam c(keys_of({1}), keys_of({1}));
  c.refusal = link_refusal::duplicate;
  c.run();
  EXPECT_EQ(c.dialler_error, errc::refused);
  EXPECT_EQ(c.dialler.failure_text(), "refused this node: there is another link (details)");
  EXPECT_EQ(c.acceptor.failure_text(), "refused: there is another link (details)");
  EXPECT_EQ(c.dialler.refusal(), link_refusal::duplicate);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::duplicate);
}

TYPED_TEST(EachHandshake, RefusesTheNodeItself) {
  TypeParam c(keys_of({1}), keys_of({1}), card_of(1), card_of(1));
  c.run();
  EXPECT_EQ(c.acceptor_error, errc::refused);
  EXPECT_EQ(c.dialler_error, errc::refused);
  EXPECT_EQ(c.dialler.refusal(), link_refusal::same_node);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::same_node);
}

TYPED_TEST(EachHandshake, RefusesANodeWithoutACommonVersion) {
  peer_info later = card_of(1);
  later.versions = {3, 4};
  TypeParam c(keys_of({1}), keys_of({1}), later, card_of(2));
  c.run();
  EXPECT_EQ(c.dialler.refusal(), link_refusal::versions);
  EXPECT_EQ(c.acceptor.refusal(), link_refusal::versions);
}

TEST(LinkHandshake, IsRefusedIfBothEndsKnowTls) {
  peer_info first = card_of(1);
  peer_info second = card_of(2);
  first.versions = second.versions = {};
  conversation both(keys_of({1}), keys_of({1}), first, second);
  both.run();
  EXPECT_NE(both.dialler.phase(), handshake_phase::open);
  EXPECT_NE(both.acceptor.phase(), handshake_phase::open);
  EXPECT_TRUE(both.dialler_error == errc::downgrade || both.acceptor_error == errc::downgrade);
  conversation one(keys_of({1}), keys_of({1}), first, card_of(2));
  one.run();
  EXPECT_TRUE(one.is_open());
}

}  // namespace
}  // namespace gossamer::links
