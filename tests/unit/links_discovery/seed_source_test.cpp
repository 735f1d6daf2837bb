#include "runtime/discovery/seed_source.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::links {
namespace {

using namespace gossamer::discovery;

using membership::address;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

constexpr std::uint32_t ten_one = 0x0a000001;

address v6_one(std::uint16_t port) {
  address made{{0xfd}, port};
  made.ip.back() = 1;
  return made;
}

/// The source as text, or the error.
std::string parsed(std::string_view text) {
  const auto source = parse_seed_source(text);
  if (!source) return "refused: " + source.error().text;
  if (const auto* at = std::get_if<address>(&source->location)) return "address " + at->text();
  if (const auto* name = std::get_if<dns_name>(&source->location)) {
    if (name->is_service) return "service " + name->text;
    return "name " + name->text + " " + std::to_string(name->port);
  }
  if (const auto* file = std::get_if<seed_file>(&source->location)) return "file " + file->path;
  std::string out = "program";
  for (const auto& each : std::get<seed_program>(source->location).arguments)
    out += " <" + each + ">";
  return out;
}

TEST(SeedSource, HasOneOfFiveForms) {
  EXPECT_EQ(parsed("10.0.0.1:80"), "address 10.0.0.1:80");
  EXPECT_EQ(parsed("10.0.0.1"), "address 10.0.0.1:7946");
  EXPECT_EQ(parsed("[fd00::1]:80"), "address [fd00:0:0:0:0:0:0:1]:80");
  EXPECT_EQ(parsed("[fd00::1]"), "address [fd00:0:0:0:0:0:0:1]:7946");
  EXPECT_EQ(parsed("fd00::1"), "address [fd00:0:0:0:0:0:0:1]:7946");
  EXPECT_EQ(parsed("seeds"), "name seeds 7946");
  EXPECT_EQ(parsed("my_seeds.example.:80"), "name my_seeds.example. 80");
  EXPECT_EQ(parsed("srv:_gossamer._udp.example.com"), "service _gossamer._udp.example.com");
  EXPECT_EQ(parsed("file:/etc/my seeds"), "file /etc/my seeds");
  EXPECT_EQ(parsed("exec:/bin/find  --zone a"), "program </bin/find> <--zone> <a>");
  EXPECT_EQ(parse_seed_source("exec:/bin/find --token a")->text, "exec:/bin/find");
  EXPECT_EQ(parsed(" seeds "), "name seeds 7946") << "blanks around it do not matter";
}

TEST(SeedSource, KeepsTheTextOfTheOperator) {
  EXPECT_EQ(parse_seed_source("10.0.0.1")->text, "10.0.0.1");
}

TEST(SeedSource, IsRefusedWithItsTextAReasonAndWhatIsAllowed) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "neither an address nor a name"},
      {"10.0.0.1:0", "port"},
      {"10.0.0.1:65536", "port"},
      {"10.0.0.1:", "port"},
      {"seeds:http", "port"},
      {"10.0.0", "neither"},
      {"10.0.0.256", "neither"},
      {"[10.0.0.1]:80", "neither"},
      {"[fd00::1", "neither"},
      {"fe80::1%eth0", "neither"},
      {"a..b", "neither"},
      {"-a.example", "neither"},
      {"two words", "neither"},
      {std::string(64, 'a') + ".example", "neither"},
      {"0.0.0.0", "no node"},
      {"::", "no node"},
      {"239.1.2.3", "no node"},
      {"ff02::1", "no node"},
      {"srv:", "name of a service"},
      {"srv:seeds:80", "name of a service"},
      {"file:seeds", "whole path"},
      {"exec:find", "whole path"},
      {"exec:/bin/find 'a b'", "quotes"},
  };
  for (const auto& [text, reason] : cases) {
    EXPECT_THAT(parsed(text), AllOf(HasSubstr("refused: '" + text + "'"), HasSubstr(reason),
                                    HasSubstr("[fd00::1]:7946"), HasSubstr("exec:/path")));
  }
}

TEST(SeedList, HasAddressesAndNamesSeparatedByLinesOrBlanks) {
  const auto seeds =
      read_seeds("# mine\n10.0.0.1 [fd00::1]:80\n\n\tseeds:81 # the others\r\nsrv:s");
  EXPECT_THAT(seeds.addresses, ElementsAre(address::v4(ten_one, 7946), v6_one(80)));
  EXPECT_THAT(seeds.names, ElementsAre(dns_name{"seeds", 81, false}, dns_name{"s", 0, true}));
  EXPECT_EQ(seeds.fault, "");
}

TEST(SeedList, IsUtf8WithOrWithoutAMark) {
  EXPECT_THAT(read_seeds("\xef\xbb\xbfseeds\r\n").names,
              ElementsAre(dns_name{"seeds", 7946, false}));
  const auto seeds = read_seeds("\xff\xfe seeds", "/etc/seeds");
  EXPECT_THAT(seeds.names, SizeIs(0));
  EXPECT_THAT(seeds.fault, HasSubstr("iconv -f UTF-16 -t UTF-8 '/etc/seeds'"));
}

TEST(SeedList, LeavesOutBadEntriesAndNamesTheFirst) {
  const auto seeds = read_seeds("10.0.0.1\nbad!\nfile:/x\n");
  EXPECT_THAT(seeds.addresses, SizeIs(1));
  EXPECT_THAT(seeds.names, SizeIs(0));
  EXPECT_THAT(seeds.fault, AllOf(HasSubstr("line 2: 'bad!'"), HasSubstr("srv:")));
  EXPECT_EQ(seeds.fault.find("exec:"), std::string::npos) << "not allowed in a list";
}

TEST(SeedList, HasALimit) {
  std::string text;
  for (std::size_t i = 0; i < seeds_max; ++i) text += "10.0.0.1\n";
  EXPECT_EQ(read_seeds(text).fault, "");
  const auto seeds = read_seeds(text + "seeds");
  EXPECT_THAT(seeds.addresses, SizeIs(seeds_max));
  EXPECT_THAT(seeds.names, SizeIs(0));
  EXPECT_THAT(seeds.fault, HasSubstr("1024"));
}

TEST(SeedList, ShowsGarbageSafely) {
  const auto seeds = read_seeds("\x1b[31m" + std::string(100'000, 'x'));
  EXPECT_THAT(seeds.fault, HasSubstr("'?[31mxxx"));
  EXPECT_LT(seeds.fault.size(), 500U);
}

}  // namespace
}  // namespace gossamer::links
