// The nodes behind one port mapping find each other by the names of their Unix sockets.
#include "runtime/net/local_routes.hpp"

#include <gtest/gtest.h>

#include <netinet/in.h>
#include <unistd.h>

namespace gossamer::net {
namespace {

using membership::address;

// No packet is sent. The process id keeps concurrent runs from using the same names.
address advertised(std::uint16_t port) {
  return address::v4(0xf0000000 + static_cast<std::uint32_t>(::getpid()), port);
}

TEST(LocalRoutes, LeadOnlyToNodesOfThisMachineAndOutlastThem) {
  local_routes routes(advertised(17946), address::v4(INADDR_ANY, 7946));
  EXPECT_FALSE(routes.error());
  EXPECT_EQ(routes.route_to(advertised(17947)), advertised(17947));
  {
    const local_routes sibling(advertised(17947), address::v4(INADDR_ANY, 7947));
    EXPECT_EQ(routes.route_to(advertised(17947)), address::v4(INADDR_LOOPBACK, 7947));
  }
  EXPECT_EQ(routes.route_to(advertised(17947)), address::v4(INADDR_LOOPBACK, 7947));
  EXPECT_EQ(routes.route_to(advertised(17948)), advertised(17948));
}

TEST(LocalRoutes, ReportANameThatCannotBeBound) {
  const local_routes first(advertised(17946), address::v4(INADDR_ANY, 7946));
  const local_routes second(advertised(17946), address::v4(INADDR_ANY, 7946));
  EXPECT_EQ(second.error(), boost::system::errc::address_in_use);
}

}  // namespace
}  // namespace gossamer::net
