#include "gateway/http/address_limits.hpp"

#include "gateway/http/trusted_proxies.hpp"

#include <gtest/gtest.h>

#include <array>

namespace gossamer::http {
namespace {

const time_point start = time_point{} + std::chrono::hours(1);

peer_address peer(std::string_view text) {
  return read_peer(text).value();
}

TEST(AddressLimits, CountsAnIpv6NetworkAsOne) {
  address_limits limits({.sessions_max = 1});
  EXPECT_FALSE(limits.open_session(peer("2001:db8::1"), start));
  EXPECT_TRUE(limits.open_session(peer("2001:db8::ffff:1:2:3"), start));
  for (const auto* other : {"2001:db8:0:1::1", "10.0.0.1", "10.0.0.2", "::1", "0:0:a00:1::"}) {
    EXPECT_FALSE(limits.open_session(peer(other), start)) << other;
  }
  EXPECT_TRUE(limits.open_session(peer("::ffff:10.0.0.1"), start));
  limits.close_session(peer("2001:db8::1"));
  EXPECT_FALSE(limits.open_session(peer("2001:db8::2"), start));
}

TEST(AddressLimits, LeavesUnixSocketsAlone) {
  address_limits limits({.sessions_max = 1, .handshakes_per_second_max = 1});
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(limits.open_session({}, start));
  EXPECT_EQ(limits.current_stats().addresses, 0U);
}

TEST(AddressLimits, AllowsABurstAndThenTheRate) {
  address_limits limits({.handshakes_per_second_max = 10});
  const auto accepted = [&](time_point now) {
    int count = 0;
    for (int i = 0; i < 100; ++i) count += limits.open_session(peer("10.0.0.1"), now) ? 0 : 1;
    return count;
  };
  EXPECT_EQ(accepted(start), 10);
  EXPECT_EQ(accepted(start + milliseconds(99)), 0);
  EXPECT_EQ(accepted(start + milliseconds(300)), 3);
  EXPECT_EQ(accepted(start + seconds(60)), 10);
  EXPECT_EQ(limits.current_stats().handshakes_refused, 377U);
}

TEST(AddressLimits, BoundsNewConnectionsButNotThoseThatMove) {
  address_limits limits({.sessions_max = 1});
  for (int i = 0; i < 9; ++i) EXPECT_TRUE(limits.open_connection(peer("10.0.0.1"), true));
  EXPECT_FALSE(limits.open_connection(peer("10.0.0.1"), true));
  EXPECT_TRUE(limits.open_connection(peer("10.0.0.1"), false));
  for (int i = 0; i < 11; ++i) limits.close_connection(peer("10.0.0.1"));
  EXPECT_EQ(limits.current_stats().addresses, 0U);
}

TEST(AddressLimits, AMillionAddressesNeitherGrowItNorFreeAFlooder) {
  address_limits limits({.sessions_max = 100, .handshakes_per_second_max = 5, .seed = 7});
  const auto flooder = peer("192.0.2.1");
  int flooded = 0;
  for (std::uint32_t i = 0; i < 1'000'000; ++i) {
    const auto now = start + std::chrono::microseconds(i);
    const std::array<std::uint8_t, 4> bytes{10, std::uint8_t(i >> 16U), std::uint8_t(i >> 8U),
                                            std::uint8_t(i)};
    const auto visitor = peer_address::from(bytes, 1);
    ASSERT_FALSE(limits.open_session(visitor, now));
    limits.close_session(visitor);
    if (i % 100 == 0 && !limits.open_session(flooder, now)) ++flooded;
  }
  EXPECT_EQ(flooded, 5 + 4);  // the burst, and one each 200 ms
  EXPECT_EQ(limits.current_stats().addresses, 1U);
  EXPECT_EQ(limits.current_stats().rates, address_limits::rates_max);
}

}  // namespace
}  // namespace gossamer::http
