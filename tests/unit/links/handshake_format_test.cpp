// The bytes of the handshake, as `docs/internals/wire/links.md` describes them.
#include "tests/unit/base/hex.hpp"
#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace gossamer::links {
namespace {

// Release 0.8 takes a node that sends only the first pair of versions for one of release 0.6.
TEST(HandshakeFormat, HasTheVersionsAgainAfterTheDialledAddress) {
  peer_info info = card_of(1);
  info.dialled = card_of(9).endpoint;
  const std::string body = encode(info);
  EXPECT_EQ(body.substr(0, body.size() - 20), encode(card_of(1)));
  EXPECT_EQ(body.substr(body.size() - 2), "\x01\x02");
  EXPECT_EQ(decode_peer_info(body + "more").value(), info);
}

TEST(HandshakeFormat, NamesANodeOfRelease06AndSharesNoVersionWithIt) {
  const auto old_info = decode_peer_info(from_hex(
      "0000000000000006000000000000000600000000000f424000000000000000000000ffff7f00000100060106"
      "000000000080000000000000001e8480036f6c640174"));
  EXPECT_EQ(old_info.value().name, "old");
  EXPECT_LT(old_info.value().versions.newest, cluster::version_min);
}

TEST(HandshakeFormat, ACardNeedsAllItsFields) {
  const std::string body = encode(card_of(1));
  EXPECT_EQ(decode_peer_info(body).value(), card_of(1));
  for (std::size_t size = 0; size < body.size(); ++size) {
    EXPECT_EQ(decode_peer_info(std::string_view(body).substr(0, size)).error(), errc::malformed);
  }
  const std::size_t port_at = 16 + 8 + 16;
  std::string no_port = body;
  no_port.replace(port_at, 2, 2, '\0');
  EXPECT_FALSE(decode_peer_info(no_port).has_value());
  std::string no_version = body;
  no_version[port_at + 2] = 0;
  EXPECT_FALSE(decode_peer_info(no_version).has_value());
  EXPECT_FALSE(decode_peer_info(std::string(16, '\0') + body.substr(16)).has_value());
}

TEST(HandshakeFormat, AnUnknownReasonOfARefusalIsOther) {
  std::string body = encode(verdict{link_refusal::clock, "2 h"});
  EXPECT_EQ(decode_verdict(body)->refusal, link_refusal::clock);
  body[0] = 99;
  EXPECT_EQ(decode_verdict(body)->refusal, link_refusal::other);
  EXPECT_EQ(decode_verdict(encode(verdict{}))->refusal, std::nullopt);
}

/// Else a peer could write whole lines into the log of this node.
TEST(HandshakeFormat, TextOfAPeerHasNoControlCharacters) {
  peer_info card = card_of(1);
  card.name = "a\nb\x1b[0m\x7f";
  EXPECT_EQ(decode_peer_info(encode(card))->name, "a?b?[0m?");
  EXPECT_EQ(decode_verdict(encode(verdict{link_refusal::other, "a\r\nb"}))->text, "a??b");
}

TEST(HandshakeFormat, ALongReasonIsCut) {
  const std::string text(verdict::text_bytes_max, 't');
  EXPECT_EQ(decode_verdict(encode(verdict{link_refusal::other, text + "more"}))->text, text);
}

}  // namespace
}  // namespace gossamer::links
