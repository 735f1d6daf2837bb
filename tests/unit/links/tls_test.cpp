// The encryption of links, and what their handshake does with keys and with damaged bytes.
#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace gossamer::links {
namespace {

/// The two ends of a stream after their handshake.
struct secure_pair {
  explicit secure_pair(std::uint64_t update_after_bytes = tls_stream::key_update_bytes)
      : dialler(link_end::dialler, keys_of({1}), 0, update_after_bytes),
        acceptor(link_end::acceptor, keys_of({1})) {
    std::string said;
    for (tls_stream* const end : {&dialler, &acceptor, &dialler, &acceptor}) {
      std::string_view input = said;
      EXPECT_TRUE(end->handshake(input).has_value());
      said = end->take_output();
    }
  }
  std::string seal(std::string_view plain) {
    std::vector<char> sealed;
    EXPECT_TRUE(dialler.write(plain, sealed).has_value());
    return {sealed.begin(), sealed.end()};
  }
  result<std::string> open(std::string_view sealed) {
    std::string plain;
    std::array<char, 1000> buffer{};
    for (;;) {
      const auto got = acceptor.read(sealed, buffer);
      if (!got) return got.error();
      if (*got == 0) return plain;
      plain.append(buffer.data(), *got);
    }
  }
  tls_stream dialler;
  tls_stream acceptor;
};

TEST(TlsStream, HidesItsContentAndReplacesItsKey) {
  secure_pair link(100'000);
  const std::string plain(40'000, 'p');
  for (int i = 0; i < 10; ++i) {
    const std::string sealed = link.seal(plain);
    EXPECT_EQ(sealed.find("pppppppp"), std::string::npos);
    EXPECT_EQ(link.open(sealed).value(), plain);
  }
  EXPECT_GE(link.dialler.key_updates(), 4U);
}

TEST(TlsStream, RefusesChangedRepeatedAndMissingRecords) {
  secure_pair changed;
  std::string sealed = changed.seal("one");
  sealed.back() = static_cast<char>(sealed.back() ^ 1);
  EXPECT_EQ(changed.open(sealed).error(), errc::not_authentic);
  secure_pair repeated;
  sealed = repeated.seal("one");
  EXPECT_EQ(repeated.open(sealed + sealed).error(), errc::not_authentic);
  secure_pair missing;
  (void)missing.seal("one");
  EXPECT_EQ(missing.open(missing.seal("two")).error(), errc::not_authentic);
}

TEST(TlsHandshake, ShowsNoPeerInfoOnTheWire) {
  conversation c(keys_of({1}), keys_of({1}));
  c.run();
  ASSERT_TRUE(c.is_open());
  EXPECT_EQ((c.from_dialler.bytes + c.from_acceptor.bytes).find("transport"), std::string::npos);
  EXPECT_EQ(c.dialler.release()->key(), keys_of({1}).ids().at(0));
}

TEST(TlsHandshake, SucceedsWithTheNextKeyDuringARotation) {
  conversation first(keys_of({2, 1}), keys_of({1}));
  first.run();
  EXPECT_EQ(first.dialler_error, errc::secret_differs);
  EXPECT_EQ(first.acceptor_error, errc::other_key);
  conversation second(keys_of({2, 1}), keys_of({1}), card_of(1), card_of(2), 1);
  second.run();
  EXPECT_TRUE(second.is_open());
}

TEST(TlsHandshake, NamesTheKeysIfTheSecretsDiffer) {
  const link_keys ours = keys_of({1});
  const link_keys theirs = keys_of({2, 3});
  conversation c(ours, theirs);
  c.run();
  EXPECT_EQ(c.dialler.failure_text(), "refused: secret differs (ours " + text_of(ours.ids()) + ")");
  EXPECT_EQ(c.acceptor.failure_text(), "refused: secret differs (its keys " + text_of(ours.ids()) +
                                           ", ours " + text_of(theirs.ids()) + ")");
}

TEST(TlsHandshake, OpensNothingForARecording) {
  conversation recorded(keys_of({1}), keys_of({1}));
  recorded.run();
  conversation again(keys_of({1}), keys_of({1}));
  (void)again.dialler.take_output();
  again.from_dialler.add(recorded.from_dialler.bytes);
  again.run();
  EXPECT_EQ(again.acceptor.phase(), handshake_phase::failed);
  EXPECT_FALSE(again.acceptor.peer().has_value());
}

TEST(TlsHandshake, RefusesOtherProtocolsAtTheirFirstByte) {
  for (const std::string_view first : {"G", "g", "S"}) {
    conversation c(keys_of({1}), keys_of({1}));
    EXPECT_EQ(c.acceptor.receive(first).error(), errc::not_a_link);
    EXPECT_EQ(c.acceptor.take_output(), "");
  }
}

TEST(TlsHandshake, OpensNothingIfAByteIsChanged) {
  conversation whole(keys_of({1}), keys_of({1}));
  whole.run();
  // TLS ignores the version in the header of a plain record; byte 5 is the first after it.
  for (std::size_t at = 5; at < whole.from_dialler.bytes.size(); ++at) {
    conversation c(keys_of({1}), keys_of({1}));
    c.from_dialler.damaged = at;
    c.from_dialler.damage = '\x01';
    c.run();
    EXPECT_NE(c.acceptor.phase(), handshake_phase::open) << at;
  }
}

}  // namespace
}  // namespace gossamer::links
