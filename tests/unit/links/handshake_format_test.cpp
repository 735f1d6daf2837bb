// The bytes of the handshake, as `docs/internals/wire/links.md` describes them.
#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace gossamer::links {
namespace {

TEST(HandshakeFormat, HidesTheVersionsOnlyFromOlderReleases) {
  peer_info info = card_of(1);
  const std::size_t older_bytes = encode(info).size();
  info.dialled = card_of(9).endpoint;
  EXPECT_EQ(encode(info).substr(0, older_bytes), encode(card_of(1)));
  peer_info hiding = info;
  hiding.hides_versions = true;
  EXPECT_EQ(decode_peer_info(encode(hiding) + "more").value(), info);
  const peer_info older_view = decode_peer_info(encode(hiding).substr(0, older_bytes)).value();
  EXPECT_FALSE(cluster::common_version(older_view.versions, {}).has_value());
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
