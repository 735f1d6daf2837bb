#include "gateway/program/npm_child/foreign_hosts.hpp"

#include <gtest/gtest.h>

namespace gossamer::npm_child {
namespace {

using name_vector = std::vector<std::string>;

node::member_view child_of(const std::string& host, const std::string& path) {
  node::member_view child;
  child.record.name = host + path;
  child.record.metadata = "0.8.0" + node::domain_metadata("", host);
  if (!path.empty()) child.record.metadata += node::server_metadata("group", path);
  child.linked = true;
  return child;
}

TEST(ForeignHosts, AreNamedOnceInTheirSecondCheck) {
  foreign_hosts hosts;
  const std::vector members{child_of("a", "/one"), child_of("b", "/two"), child_of("b", "/two")};
  EXPECT_EQ(hosts.check(members), name_vector{});
  EXPECT_EQ(hosts.check(members), name_vector{"b/two"});
  EXPECT_EQ(hosts.check(members), name_vector{});
}

TEST(ForeignHosts, ExcludeHostsWithACommonPathAndEarlierReleases) {
  foreign_hosts hosts;
  std::vector members{child_of("a", "/one"), child_of("a", "/two"), child_of("b", "/three"),
                      child_of("c", "")};
  EXPECT_EQ(hosts.check(members), name_vector{});
  members.push_back(child_of("b", "/two"));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(hosts.check(members), name_vector{});
}

}  // namespace
}  // namespace gossamer::npm_child
