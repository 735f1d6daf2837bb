#include "runtime/discovery/resolver_cares.hpp"

#include "tests/unit/links_discovery/dns_server.hpp"
#include "tests/unit/links_discovery/driven_lane.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

namespace gossamer::links {
namespace {

using namespace gossamer::discovery;

using membership::address;
using testing::dns_server;
using testing::driven_lane;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;
using names = std::vector<dns_name>;
using lookup = testing::under_way<resolver_cares, seed_answer>;

std::vector<std::string> texts_of(const seed_answer& answer) {
  std::vector<std::string> all;
  for (const address& each : answer.addresses) all.push_back(each.text());
  return all;
}

struct Resolver : ::testing::Test {
  seed_answer ask(const names& which) { return lookup(on, dns.address(), which).wait(); }
  dns_server dns;
  driven_lane on;
};

TEST_F(Resolver, FindsAllAddressesOfAName) {
  dns.add_address("seeds.test", "10.0.0.1", 30);
  dns.add_address("seeds.test", "10.0.0.2", 300);
  dns.add_address("seeds.test", "fd00::1", 300);
  const auto answer = ask({{"seeds.test", 80}});
  EXPECT_THAT(texts_of(answer),
              UnorderedElementsAre("10.0.0.1:80", "10.0.0.2:80", "[fd00:0:0:0:0:0:0:1]:80"));
  EXPECT_EQ(answer.fault, "");
  EXPECT_EQ(answer.lifetime, seconds(30));
}

TEST_F(Resolver, FindsTheTargetsOfAServiceWithTheirPorts) {
  dns.add_service("_gossamer._udp.test", "a.test", 81);
  dns.add_service("_gossamer._udp.test", "b.test", 82);
  dns.add_address("a.test", "10.0.0.1");
  dns.add_address("b.test", "10.0.0.2");
  const auto answer = ask({{"_gossamer._udp.test", 0, true}});
  EXPECT_THAT(texts_of(answer), UnorderedElementsAre("10.0.0.1:81", "10.0.0.2:82"));
  EXPECT_EQ(answer.fault, "");
}

TEST_F(Resolver, FindsTheTargetsOfALargeService) {
  for (int i = 0; i < 200; ++i) {
    const std::string node = "node-" + std::to_string(i) + ".test";
    dns.add_service("nodes.test", node, 7946);
    dns.add_address(node, "10.0.1." + std::to_string(i));
  }
  dns.behave("nodes.test", dns_server::habit::truncates);
  EXPECT_THAT(texts_of(ask({{"nodes.test", 0, true}})), SizeIs(200));
}

TEST_F(Resolver, SaysThatAServiceDoesNotExist) {
  dns.add_service("closed.test", "", 0);  // RFC 2782: the target is the root
  const auto answer = ask({{"closed.test", 0, true}});
  EXPECT_THAT(answer.addresses, IsEmpty());
  EXPECT_THAT(ask({{"unknown.test", 0, true}}).fault, HasSubstr("unknown.test"));
}

TEST_F(Resolver, NamesTheNameThatDoesNotExist) {
  dns.add_address("seeds.test", "10.0.0.1");
  const auto answer = ask({{"unknown.test"}, {"seeds.test"}});
  EXPECT_THAT(texts_of(answer), UnorderedElementsAre("10.0.0.1:7946")) << "the others still count";
  EXPECT_THAT(answer.fault, HasSubstr("unknown.test: "));
}

TEST_F(Resolver, FetchesATruncatedAnswerOverTcp) {
  for (int i = 1; i <= 100; ++i) dns.add_address("many.test", "10.0.0." + std::to_string(i));
  dns.behave("many.test", dns_server::habit::truncates);
  EXPECT_THAT(ask({{"many.test"}}).addresses, SizeIs(100));
}

TEST_F(Resolver, SurvivesGarbageAndRefusal) {
  dns.behave("garbage.test", dns_server::habit::garbles);
  dns.behave("refused.test", dns_server::habit::refuses);
  for (const std::string name : {"garbage.test", "refused.test"}) {
    for (const bool is_service : {false, true}) {
      const auto answer = ask({{name, 80, is_service}});
      EXPECT_THAT(answer.addresses, IsEmpty());
      EXPECT_THAT(answer.fault, HasSubstr(name + ": "));
    }
  }
}

TEST_F(Resolver, StopsWaitingForASilentServer) {
  dns.behave("silent.test", dns_server::habit::is_silent);
  dns.add_address("seeds.test", "10.0.0.1");
  lookup both(on, dns.address(), names{{"silent.test"}, {"seeds.test"}});
  ASSERT_TRUE(on.until([&] { return dns.queries("silent.test") != 0; }));
  ASSERT_TRUE(on.until([&] { return dns.queries("seeds.test") == 2; }));
  on.skip(resolver_cares::time_max);
  const auto answer = both.wait();
  EXPECT_THAT(answer.fault, HasSubstr("silent.test: "));
}

TEST_F(Resolver, EndsWhatIsUnderWayWhenItIsDestroyed) {
  dns.behave("silent.test", dns_server::habit::is_silent);
  lookup one(on, dns.address(), names{{"silent.test"}, {"silent.test", 0, true}});
  ASSERT_TRUE(on.until([&] { return dns.queries("silent.test") != 0; }));
  const bool answered = one.answered();
  one.end();
  on.skip(resolver_cares::time_max);
  on.run([] {});
  EXPECT_EQ(one.answered(), answered);
}

TEST_F(Resolver, AnswersThatThereIsNothingToFind) {
  const auto answer = ask({});
  EXPECT_THAT(answer.addresses, IsEmpty());
  EXPECT_EQ(answer.fault, "");
}

TEST_F(Resolver, ReadsTheSystemsHostsFile) {
  EXPECT_THAT(texts_of(ask({{"localhost"}})), ::testing::Contains("127.0.0.1:7946"));
  EXPECT_EQ(dns.queries("localhost"), 0U);
}

TEST_F(Resolver, ReadsTheHostsFileFirst) {
  const testing::scratch_folder folder;
  const auto hosts = folder.write("hosts", "10.0.0.7 seeds.test other.test\nfd00::7 seeds.test\n");
  ASSERT_EQ(::setenv("CARES_HOSTS", hosts.c_str(), 1), 0);
  dns.add_address("seeds.test", "10.0.0.1");
  const auto answer = ask({{"seeds.test"}});
  ::unsetenv("CARES_HOSTS");
  EXPECT_THAT(texts_of(answer), UnorderedElementsAre("10.0.0.7:7946", "[fd00:0:0:0:0:0:0:7]:7946"));
  EXPECT_EQ(dns.queries("seeds.test"), 0U);
}

}  // namespace
}  // namespace gossamer::links
