// Addresses as operators write them, their kinds, and the one that a node tells the others.
#include "runtime/net/node_address.hpp"

#include "runtime/net/ip_socket.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::links {
namespace {

using namespace gossamer::net;

using membership::address;

/// The address that `text` stands for. Zero if it is a name or refused.
address at(std::string_view text) {
  const auto read = parse_host_and_port(text, 0);
  return read && read->endpoint ? *read->endpoint : address{};
}

std::string refusal_of(std::string_view text) {
  const auto read = parse_host_and_port(text);
  return read ? "" : read.error().text;
}

TEST(NodeAddress, ReadsAnIpAddressWithOrWithoutAPort) {
  const struct {
    std::string_view text;
    std::string_view read;
  } cases[] = {
      {"10.0.0.1", "10.0.0.1:7946"},
      {"10.0.0.1:80", "10.0.0.1:80"},
      {"0.0.0.0:0", "0.0.0.0:0"},
      {"::", "[0:0:0:0:0:0:0:0]:7946"},
      {"fd00::1", "[fd00:0:0:0:0:0:0:1]:7946"},
      {"[fd00::1]", "[fd00:0:0:0:0:0:0:1]:7946"},
      {"[::1]:65535", "[0:0:0:0:0:0:0:1]:65535"},
      {"[::ffff:10.0.0.1]:80", "10.0.0.1:80"},
  };
  for (const auto& c : cases) {
    const auto read = parse_host_and_port(c.text);
    ASSERT_TRUE(read && read->endpoint) << c.text << refusal_of(c.text);
    EXPECT_EQ(read->endpoint->text(), c.read);
    EXPECT_EQ(read->port, read->endpoint->port);
  }
}

TEST(NodeAddress, LeavesNamesToTheCaller) {
  const auto with_port = parse_host_and_port("node-1.example.com:80");
  ASSERT_TRUE(with_port);
  EXPECT_EQ(with_port->host, "node-1.example.com");
  EXPECT_EQ(with_port->port, 80);
  EXPECT_FALSE(with_port->endpoint);
  const auto without = parse_host_and_port("gossamer_2");
  ASSERT_TRUE(without);
  EXPECT_EQ(without->host, "gossamer_2");
  EXPECT_EQ(without->port, default_port);
}

TEST(NodeAddress, RefusesOtherTextsAndNamesThem) {
  for (const std::string text :
       {"", ":", ":80", "10.0.0.1:", "10.0.0.1:x", "10.0.0.1:65536", "10.0.0.1:-1", "10.0.0.1 :80",
        "127.1", "10.0.0.256", "[10.0.0.1]", "[fd00::1", "[fd00::1]80", "[]:80", "[node]:80",
        "fd00::1::2", "node 1", "node/1", "http://node"}) {
    EXPECT_TRUE(refusal_of(text).starts_with('"' + text + "\" must be an IP address or a name"))
        << text << ": " << refusal_of(text);
  }
  EXPECT_NE(refusal_of(std::string(254, 'n')), "");
  EXPECT_NE(refusal_of("[fe80::1]:80").find("link-local"), std::string::npos);
}

TEST(NodeAddress, KnowsWhichAddressesOtherMachinesMayReach) {
  const struct {
    address_kind kind;
    std::vector<std::string_view> of;
  } cases[] = {
      {address_kind::unspecified, {"0.0.0.0", "::"}},
      {address_kind::loopback, {"127.0.0.1", "127.255.0.1", "::1"}},
      {address_kind::link_local, {"169.254.0.1", "169.254.255.254"}},
      {address_kind::group, {"224.0.0.1", "239.255.255.255", "255.255.255.255", "ff02::1"}},
      {address_kind::host,
       {"10.0.0.1", "192.168.0.1", "1.1.1.1", "126.255.255.255", "128.0.0.1", "169.253.0.1",
        "223.255.255.255", "240.0.0.1", "fd00::1", "2001:db8::1", "::2", "fec0::1"}},
  };
  for (const auto& c : cases) {
    for (const auto text : c.of) EXPECT_EQ(kind_of(at(text)), c.kind) << text;
  }
  const address link_local{{0xfe, 0xbf, 1}, 0};
  EXPECT_EQ(kind_of(link_local), address_kind::link_local);
}

// What a node tells the others, as text; "" if it is refused.
std::string told(std::string_view bound, std::string_view option,
                 const std::vector<address>& own = {}) {
  const auto chosen = advertised(at(bound), option, {.on_default_routes = own});
  return chosen ? chosen->text() : "";
}

TEST(AdvertisedAddress, IsTheBoundOneIfThatIsConcrete) {
  EXPECT_EQ(told("10.0.0.1:80", "auto", {at("10.0.0.2")}), "10.0.0.1:80");
  EXPECT_EQ(told("127.0.0.1:80", "auto", {at("10.0.0.2")}), "127.0.0.1:80");
}

TEST(AdvertisedAddress, IsTheFirstThatOtherMachinesMayReach) {
  const std::vector<address> own{at("127.0.0.1"), at("169.254.1.1"), at("10.0.0.2"), at("fd00::2")};
  EXPECT_EQ(told("[::]:80", "auto", own), "10.0.0.2:80");
  EXPECT_EQ(told("0.0.0.0:80", "auto", own), "10.0.0.2:80");
  EXPECT_EQ(told("[::]:80", "auto", {at("fd00::2")}), "[fd00:0:0:0:0:0:0:2]:80");
}

TEST(AdvertisedAddress, IsOfAFamilyThatTheSocketTakes) {
  EXPECT_EQ(told("0.0.0.0:80", "auto", {at("fd00::2")}), "");
}

TEST(AdvertisedAddress, NamesTheOptionIfThereIsNoRoute) {
  const auto refused = advertised(at("[::]:80"), "auto", {});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().text.find("cluster_advertise"), std::string::npos);
}

TEST(AdvertisedAddress, IsWhatTheOptionNames) {
  EXPECT_EQ(told("0.0.0.0:80", "10.0.0.9"), "10.0.0.9:80");
  EXPECT_EQ(told("10.0.0.1:80", "10.0.0.9:81"), "10.0.0.9:81");
  EXPECT_EQ(told("0.0.0.0:80", "127.0.0.1"), "127.0.0.1:80");
  EXPECT_EQ(told("0.0.0.0:80", "169.254.0.1"), "169.254.0.1:80");
}

TEST(AdvertisedAddress, IsNeverOneThatMembersCannotUse) {
  for (const std::string option :
       {"", "0.0.0.0", "::", "224.0.0.1", "10.0.0.1:0", "node-1", "fe80::1", "Auto"}) {
    const auto refused = advertised(at("0.0.0.0:80"), option, {});
    ASSERT_FALSE(refused) << option;
    EXPECT_TRUE(refused.error().text.starts_with("cluster_advertise: \"" + option + "\" must be"))
        << refused.error().text;
  }
}

TEST(AdvertisedAddress, LeadsToTheSeeds) {
  const address outer = at("192.0.2.1");
  const address inner = at("10.0.0.1");
  const auto chosen = [&](std::vector<address> toward_seeds, std::vector<address> among_seeds) {
    return *advertised(at("::"), "auto",
                       {{outer},
                        std::move(toward_seeds),
                        std::move(among_seeds),
                        {{"eth0", outer}, {"eth1", inner}}});
  };
  EXPECT_EQ(chosen({inner}, {outer}), inner);
  EXPECT_EQ(chosen({inner, outer}, {}), outer);
  EXPECT_EQ(chosen({outer}, {inner}), outer);
  EXPECT_EQ(chosen({}, {outer, inner}), inner);
  EXPECT_EQ(chosen({}, {at("127.0.0.1"), at("10.96.0.9")}), outer);
}

TEST(AdvertisedAddress, IsOfAnInterfaceOrInARange) {
  const machine_addresses machine{.interfaces = {{"eth0", at("10.0.15.1")},
                                                 {"eth1", at("fd00::2")},
                                                 {"eth1", at("10.0.16.1")}}};
  for (const auto& [option, expected] : {std::pair{"eth1", "10.0.16.1"},
                                         {"10.0.16.0/20", "10.0.16.1"},
                                         {"10.0.0.0/20", "10.0.15.1"},
                                         {"::/0", "fd00::2"}}) {
    const auto chosen = advertised(at("::"), option, machine);
    EXPECT_TRUE(chosen && *chosen == at(expected)) << option;
  }
  for (const char* option :
       {"eth2", "eth0:7946", "10.1.0.0/16", "10.0.0.0/33", "10.0.0.0/", "fd00::/8"})
    EXPECT_FALSE(advertised(at("0.0.0.0:80"), option, machine)) << option;
  EXPECT_TRUE(advertised(at("10.0.15.1"), "eth1", machine).error().text.ends_with("eth0, eth1"));
}

/// The result depends on the machine. It may be empty, but each address must be the machine's own.
TEST(RouteAddresses, BelongToThisMachine) {
  for (const address& own : survey_machine({}).on_default_routes) {
    EXPECT_EQ(own.port, 0);
    EXPECT_NE(kind_of(own), address_kind::unspecified);
    EXPECT_TRUE(open_bound_socket(protocol::udp, own)) << own.text();
  }
}

}  // namespace
}  // namespace gossamer::links
