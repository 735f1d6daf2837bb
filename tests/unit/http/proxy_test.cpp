#include "gateway/http/proxy_header.hpp"
#include "gateway/http/trusted_proxies.hpp"

#include <gtest/gtest.h>

namespace gossamer::http {
namespace {

using namespace std::string_literals;

/// The client's address, with `+` if it is secure.
std::string client_of(std::string_view peer, const std::vector<std::string>& forwarded_for,
                      const std::string& proto = "") {
  request one;
  one.peer = read_peer(peer).value_or(peer_address());
  for (const auto& line : forwarded_for) one.headers.add("x-forwarded-for", line);
  if (!proto.empty()) one.headers.add("X-Forwarded-Proto", proto);
  trusted_proxies({"10.0.0.0/9", "fd00::/8", "::ffff:192.168.1.0/120", "unix"})
      .identify_client(one);
  return one.peer.ip() + (one.secure ? "+" : "");
}

TEST(TrustedProxies, BelieveNoOtherPeer) {
  EXPECT_EQ(client_of("10.128.0.1", {"1.2.3.4"}, "https"), "10.128.0.1");
  EXPECT_EQ(client_of("a00::1", {"1.2.3.4"}, "https"), "a00::1");
  EXPECT_FALSE(trusted_proxies().has(*read_peer("127.0.0.1")));
  EXPECT_FALSE(trusted_proxies({"0.0.0.0/0", "::/0"}).has({}));
}

TEST(TrustedProxies, NameTheFirstUntrustedAddressFromTheEnd) {
  for (const auto* proxy :
       {"10.127.255.255", "::ffff:10.0.0.1", "fdff::1", "192.168.1.7", "unix"}) {
    EXPECT_EQ(client_of(proxy, {"6.6.6.6, 1.2.3.4", "10.0.0.2"}, "HTTPS"), "1.2.3.4+") << proxy;
  }
  EXPECT_EQ(client_of("10.0.0.1", {"1.2.3.4:5678"}), "1.2.3.4");
  EXPECT_EQ(client_of("10.0.0.1", {"[2001:db8::1]:443"}), "2001:db8::1");
  EXPECT_EQ(client_of("10.0.0.1", {"10.0.0.3,10.0.0.2"}), "10.0.0.3");
  EXPECT_EQ(client_of("10.0.0.1", {"6.6.6.6, unknown"}), "10.0.0.1");
  EXPECT_EQ(client_of("10.0.0.1", {}, "https"), "10.0.0.1+");
}

TEST(TrustedProxies, TakeTheProtocolOfTheSameHop) {
  EXPECT_EQ(client_of("10.0.0.1", {"1.2.3.4"}, "https, http"), "1.2.3.4");
  EXPECT_EQ(client_of("10.0.0.1", {"1.2.3.4, 10.0.0.2"}, "https, http"), "1.2.3.4+");
}

TEST(TrustedProxies, RefuseWhatIsNoRange) {
  for (const auto* wrong : {"", "*", "localhost", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10/8",
                            "::/129", "10.0.0.1:80", "::ffff:10.0.0.0/8"}) {
    EXPECT_FALSE(trusted_proxies::is_entry(wrong)) << wrong;
  }
}

std::string binary_header(char command, char transport, const std::string& body) {
  return "\r\n\r\n\0\r\nQUIT\n"s + command + transport + '\0' + static_cast<char>(body.size()) +
         body;
}

const std::string ipv4_addresses = "\1\2\3\4\12\0\0\1\x1f\x90\0\x50"s;

TEST(ProxyHeader, NamesTheClientOnceItIsComplete) {
  const std::pair<std::string, std::string> all[] = {
      {"PROXY TCP4 1.2.3.4 10.0.0.1 8080 80\r\n", "1.2.3.4"},
      {"PROXY TCP6 2001:db8::1 ::1 8080 80\r\n", "2001:db8::1"},
      {"PROXY UNKNOWN whatever\r\n", ""},
      {binary_header('\x21', '\x11', ipv4_addresses + "\xea\0\2ab"s), "1.2.3.4"},
      {binary_header('\x21', '\x21',
                     std::string(15, '\0') + '\1' + std::string(16, 'x') + "\x1f\x90\0\1"s),
       "::1"},
      {binary_header('\x20', '\x11', ipv4_addresses), ""},
      {binary_header('\x21', '\0', ""), ""}};
  for (const auto& [header, client] : all) {
    for (std::size_t size = 0; size < header.size(); ++size) {
      EXPECT_EQ(read_proxy_header(header.substr(0, size)).status, proxy_header::state::incomplete);
    }
    const auto read = read_proxy_header(header + "GET / HTTP/1.1\r\n");
    ASSERT_EQ(read.status, proxy_header::state::complete) << header;
    EXPECT_EQ(read.size, header.size());
    EXPECT_EQ(read.client ? read.client->ip() : "", client);
    EXPECT_EQ(read.client ? read.client->port() : 8080, 8080);
    EXPECT_FALSE(read.secure);
  }
}

TEST(ProxyHeader, TellsOfTlsAtTheProxy) {
  const auto header = binary_header('\x21', '\x11', ipv4_addresses + "\x20\0\5\1\0\0\0\0"s);
  EXPECT_TRUE(read_proxy_header(header).secure);
}

TEST(ProxyHeader, RefusesAllElse) {
  for (const auto& wrong :
       {"G"s, "\x16\3\1"s, "PROXY \r\n"s, "PROXY TCP4 1.2.3.4 10.0.0.1 8080\r\n"s,
        "PROXY TCP4 ::1 ::1 1 2\r\n"s, "PROXY TCP4 1.2.3.4 10.0.0.1 65536 80\r\n"s,
        "PROXY TCP4 1.2.3.4 10.0.0.1 1 2 3\r\n"s, "PROXY UNKNOWN" + std::string(100, ' '),
        binary_header('\x11', '\x11', ipv4_addresses), binary_header('\x21', '\x41', ""),
        binary_header('\x21', '\x21', ipv4_addresses),
        binary_header('\x21', '\x11', ipv4_addresses + "\x20\0\5\1"s),
        "\r\n\r\n\0\r\nQUIT\n\x21\x11\xff\xff"s}) {
    EXPECT_EQ(read_proxy_header(wrong).status, proxy_header::state::invalid) << wrong;
  }
}

}  // namespace
}  // namespace gossamer::http
