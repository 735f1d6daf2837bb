// What strangers and attackers between two nodes can send.
#include "tests/unit/links/conversation.hpp"
#include "tests/unit/server/heap.hpp"

#include <gtest/gtest.h>

namespace gossamer::links {
namespace {

using namespace std::string_literals;

/// The size of what both ends say in a successful handshake.
struct sizes {
  std::size_t dialler = 0;
  std::size_t acceptor = 0;
};
sizes sizes_of_a_handshake() {
  conversation c(keys_of({1}), keys_of({1}));
  c.run();
  EXPECT_TRUE(c.is_open());
  return {c.from_dialler.bytes.size(), c.from_acceptor.bytes.size()};
}

/// Gives `bytes` to one end until it wants no more.
error_code feed(link_handshake& end, std::string_view bytes) {
  while (end.wanted() != 0 && !bytes.empty()) {
    const std::string_view next = bytes.substr(0, end.wanted());
    const auto received = end.receive(next);
    if (!received) return received.error();
    bytes.remove_prefix(next.size());
  }
  return {};
}

TEST(LinkAttack, ChangedBytesDoNotOpenALink) {
  const sizes all = sizes_of_a_handshake();
  for (const char damage : {'\x01', '\x80', '\xff'}) {
    for (std::size_t at = 0; at < all.dialler; ++at) {
      conversation c(keys_of({1}), keys_of({1}));
      c.from_dialler.damaged = at;
      c.from_dialler.damage = damage;
      c.run();
      EXPECT_NE(c.acceptor.phase(), handshake_phase::open) << at;
    }
    for (std::size_t at = 0; at < all.acceptor; ++at) {
      conversation c(keys_of({1}), keys_of({1}));
      c.from_acceptor.damaged = at;
      c.from_acceptor.damage = damage;
      c.run();
      EXPECT_NE(c.dialler.phase(), handshake_phase::open) << at;
    }
  }
}

TEST(LinkAttack, MissingBytesDoNotOpenALink) {
  const sizes all = sizes_of_a_handshake();
  for (std::size_t size = 0; size < all.dialler; ++size) {
    conversation c(keys_of({1}), keys_of({1}));
    c.from_dialler.cut = size;
    c.run();
    EXPECT_FALSE(c.is_open());
  }
  for (std::size_t size = 0; size < all.acceptor; ++size) {
    conversation c(keys_of({1}), keys_of({1}));
    c.from_acceptor.cut = size;
    c.run();
    EXPECT_EQ(c.dialler.phase(), handshake_phase::talking);
  }
}

TEST(LinkAttack, ARecordedHandshakeOpensNothing) {
  conversation recorded(keys_of({1}), keys_of({1}));
  recorded.run();
  ASSERT_TRUE(recorded.is_open());
  conversation now(keys_of({1}), keys_of({1}), card_of(1), card_of(2), 2);
  EXPECT_EQ(feed(now.acceptor, recorded.from_dialler.bytes), errc::not_authentic);
  EXPECT_EQ(feed(now.dialler, recorded.from_acceptor.bytes), errc::not_authentic);
}

TEST(LinkAttack, ANodeDoesNotAuthenticateItselfToItself) {
  conversation c(keys_of({1}), keys_of({1}));
  const std::string greeting = c.dialler.take_output();
  EXPECT_EQ(feed(c.dialler, greeting), errc::malformed);
  ASSERT_FALSE(feed(c.acceptor, greeting));
  const std::string answer_and_card = c.acceptor.take_output();
  const std::size_t card = handshake_head_bytes + decode_head(answer_and_card).body_bytes;
  EXPECT_EQ(feed(c.acceptor, answer_and_card.substr(card)), errc::not_authentic);
}

/// An attacker with two connections to the same acceptor exchanges the cards of their diallers.
TEST(LinkAttack, ACardBelongsToItsOwnHandshake) {
  conversation a(keys_of({1}), keys_of({1}));
  conversation b(keys_of({1}), keys_of({1}), card_of(3), card_of(2), 2);
  for (conversation* c : {&a, &b}) {
    ASSERT_FALSE(feed(c->acceptor, c->dialler.take_output()));
    ASSERT_FALSE(feed(c->dialler, c->acceptor.take_output()));
  }
  EXPECT_EQ(feed(a.acceptor, b.dialler.take_output()), errc::not_authentic);
  EXPECT_EQ(feed(b.acceptor, a.dialler.take_output()), errc::not_authentic);
}

/// The ids of keys are public, so anybody can name the right ones.
TEST(LinkAttack, TheIdOfAKeyDoesNotReplaceTheKey) {
  const link_keys wanted = keys_of({1});
  conversation c(wanted, wanted);
  greeting forged;
  forged.label_hash = wanted.label_hash();
  seeded_random random(3);
  const key_share share(random);
  forged.key_part = share.public_part();
  forged.key_ids = wanted.ids();
  const std::string body = encode(forged);
  ASSERT_FALSE(
      feed(c.acceptor, encode(handshake_head{handshake_type::greeting, body.size()}) + body));
  const std::string said = c.acceptor.take_output();
  const std::string theirs =
      decode_answer(said.substr(handshake_head_bytes))->acceptor_greeting.key_part;
  const auto secret = share.common_secret(theirs);
  ASSERT_TRUE(secret.has_value());
  const session_keys guessed =
      derive({wanted.ids()[0], key_of(9)}, {forged.key_part, theirs, *secret}, link_end::dialler);
  std::string sealed;
  link_sealer(guessed.handshake.send).seal(encode(card_of(1)), sealed);
  EXPECT_EQ(feed(c.acceptor, encode(handshake_head{handshake_type::info, sealed.size()}) + sealed),
            errc::not_authentic);
  EXPECT_FALSE(c.acceptor.peer().has_value());
}

/// With such a part, the common secret would be the same for everybody.
TEST(LinkAttack, AWeakKeyPartEndsTheHandshake) {
  const link_keys keys = keys_of({1});
  conversation c(keys, keys);
  const greeting weak{1, keys.label_hash(), std::string(key_share::public_bytes, '\0'), keys.ids()};
  const std::string body = encode(weak);
  EXPECT_EQ(feed(c.acceptor, encode(handshake_head{handshake_type::greeting, body.size()}) + body),
            errc::malformed);
}

TEST(LinkAttack, OtherProtocolsAreRecognisedByTheirFirstByte) {
  for (const std::string& begin : {"GET / HTTP/1.1\r\n"s, "\x16\x03\x01\x02\x00\x01"s, "SSH-2.0"s,
                                   std::string(7, '\0'), "glnx"s}) {
    conversation c(keys_of({1}), keys_of({1}));
    EXPECT_EQ(feed(c.acceptor, begin), errc::not_a_link);
    EXPECT_EQ(c.acceptor.failure_text(), "speaks no gossamer link");
    EXPECT_EQ(c.acceptor.take_output(), "");
    EXPECT_EQ(feed(c.dialler, begin), errc::not_a_link);
  }
  conversation c(keys_of({1}), keys_of({1}));
  EXPECT_EQ(feed(c.acceptor, "G"), errc::not_a_link);
}

TEST(LinkAttack, AMessageOverTheLimitIsRefusedAtItsHead) {
  const std::size_t body_max = handshake_message_max - handshake_head_bytes;
  conversation c(keys_of({1}), keys_of({1}));
  EXPECT_FALSE(feed(c.acceptor, encode(handshake_head{handshake_type::greeting, body_max})));
  EXPECT_EQ(c.acceptor.wanted(), body_max);
  conversation d(keys_of({1}), keys_of({1}));
  EXPECT_EQ(feed(d.acceptor, encode(handshake_head{handshake_type::greeting, body_max + 1})),
            errc::malformed);
}

TEST(LinkAttack, AnAnnouncedLengthCostsNoMemory) {
  conversation c(keys_of({1}), keys_of({1}));
  const std::string head = encode(
      handshake_head{handshake_type::greeting, handshake_message_max - handshake_head_bytes});
  const std::ptrdiff_t before = test::live_heap_bytes();
  ASSERT_FALSE(feed(c.acceptor, head));
  EXPECT_LE(test::live_heap_bytes() - before, 64);
}

}  // namespace
}  // namespace gossamer::links
