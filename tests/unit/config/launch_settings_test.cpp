#include "gateway/program/supervisor/launch_settings.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/http/descriptor_share.hpp"
#include "gateway/program/cli/doctor.hpp"
#include "gateway/server/environment.hpp"
#include "runtime/base/plain_text.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

namespace gossamer::supervisor {
namespace {

using testing::HasSubstr;

/// The variables of the second node, or `problem`.
std::map<std::string, std::string> second_node(std::string_view toml, launch_options how = {},
                                               const std::set<std::string>& flags = {}) {
  config::effective_settings nodes;
  EXPECT_FALSE(nodes.apply(std::get<0>(config::read_file(toml, "g.toml"))));
  const auto has_flag = [&](const std::string& flag) { return flags.contains(flag); };
  if (const auto wrong = adopt_settings(how, nodes, has_flag)) return {{"problem", wrong->text}};
  if (how.name.empty()) how.name = "node";
  const auto two = [](int first) {
    return std::vector<std::uint16_t>{static_cast<std::uint16_t>(first),
                                      static_cast<std::uint16_t>(first + 1)};
  };
  std::map<std::string, std::string> all{{"leave", std::to_string(how.leave_time)}};
  const node_ports ports{two(how.cluster_port == 0 ? 7946 : how.cluster_port),
                         two(how.ops_port == 0 ? 9464 : how.ops_port)};
  for (const auto& [name, value] : environment_of(how, ports, 1, "/run")) {
    all[name.substr(std::string_view("GOSSAMER_").size())] = value;
  }
  return all;
}

TEST(LaunchSettings, HonourTheNodesConfiguration) {
  auto got = second_node(
      "cluster_join = ['10.0.0.9']\ncluster_listen = '10.0.0.5:8000'\ncluster_name = 'web'\n"
      "ops_listen = '0.0.0.0:9000'\ndrain_time = 60000\ndrain_delay = 10000\n"
      "cluster_state_dir = '/state'\n");
  EXPECT_EQ(got["CLUSTER_JOIN"], "10.0.0.9,10.0.0.5:8000");
  EXPECT_EQ(got["CLUSTER_LISTEN"], "10.0.0.5:8001");
  EXPECT_EQ(got["CLUSTER_NAME"], "web2@10.0.0.5:8001");
  EXPECT_EQ(got["CLUSTER_STATE_DIR"], "/state/2");
  EXPECT_EQ(got["OPS_LISTEN"], "0.0.0.0:9001");
  EXPECT_EQ(got["DRAIN_TIME"], "60000");
  EXPECT_EQ(got["leave"], "205000");
  EXPECT_EQ(second_node("ops_listen = ''").at("OPS_LISTEN"), "");
}

TEST(LaunchSettings, LetFlagsWinAndAddSeeds) {
  launch_options how;
  how.name = "a";
  how.join = {"10.0.0.8"};
  auto got = second_node("cluster_join = ['10.0.0.9']\ncluster_name = 'b'\ndrain_time = 1", how,
                         {"--name", "--drain-time"});
  EXPECT_EQ(got["CLUSTER_JOIN"], "10.0.0.8,10.0.0.9,127.0.0.1:7946");
  EXPECT_EQ(got["CLUSTER_NAME"], "a2");
  EXPECT_EQ(got["DRAIN_TIME"], "5000");
  EXPECT_EQ(second_node("")["CLUSTER_NAME"], "node2");
}

TEST(LaunchSettings, RefuseWhatSeveralNodesCannotShare) {
  EXPECT_THAT(second_node("\nops_listen = 'unix:/x'")["problem"],
              HasSubstr("ops_listen (g.toml:2)"));
  EXPECT_THAT(second_node("cluster_advertise = '10.0.0.1:1'")["problem"], HasSubstr("one port"));
  EXPECT_FALSE(second_node("cluster_advertise = '10.0.0.1'").contains("problem"));
}

TEST(Environment, KnowsTheVariablesOfServices) {
  for (const auto* name : {"GOSSAMER_SERVICE_HOST", "GOSSAMER_CLUSTER_SERVICE_PORT_HTTP",
                           "GOSSAMER_PORT_3000_TCP", "GOSSAMER_OPS_PORT_7946_UDP_ADDR"}) {
    EXPECT_TRUE(detail::is_service_variable(name, "1")) << name;
  }
  EXPECT_TRUE(detail::is_service_variable("GOSSAMER_CLUSTER_PORT", "udp://10.0.0.7:7946"));
  EXPECT_FALSE(detail::is_service_variable("GOSSAMER_CLUSTER_PORT", "7946"));
  EXPECT_FALSE(detail::is_service_variable("GOSSAMER_REDIS", "tcp://10.0.0.7:6379"));
}

TEST(Secret, IsTheSameHoweverItWasSaved) {
  const std::string secret = "0123456789abcdef";
  for (const auto& saved : {secret + "\r\n\r\n", "\xef\xbb\xbf" + secret, "\n " + secret})
    EXPECT_EQ(detail::secret_in_file(saved, "s").value(), secret);
  EXPECT_EQ(detail::secret_in_option(secret + "\n").value(), secret);
}

TEST(Secret, KeepsBytesThatAreNoText) {
  const std::string secret = std::string("\xff\0\xfe\x80\r\n", 6) + "0123456789";
  EXPECT_EQ(detail::secret_in_file(secret + "\n", "s").value(), secret);
}

TEST(Secret, KeepsItsMarkAndBlanksIfItIsTooShortWithoutThem) {
  EXPECT_EQ(detail::secret_in_option("0123456789abcde\n").value(), "0123456789abcde\n");
  const std::string marked = "\xef\xbb\xbf 0123456789abcd";
  EXPECT_EQ(detail::secret_in_file(marked + "\r\n", "s").value(), marked);
}

TEST(Secret, IsRefusedAfterAUtf16MarkEvenIfItIsNoUtf16) {
  for (const std::string secret : {"\xff\xfe 0123456789abcde", "\xfe\xff 0123456789abcdef"}) {
    EXPECT_EQ(detail::secret_in_file(secret, "my key").error().text,
              "my key: begins with a UTF-16 mark: run iconv -f UTF-16 -t UTF-8 'my key' > COPY, "
              "and replace its content with that of COPY");
    EXPECT_THAT(detail::secret_in_option(secret).error().text,
                ::testing::StartsWith("cluster.secret: begins with a UTF-16 mark"));
    // The manual gives this remedy for random bytes that happen to begin with the mark.
    EXPECT_EQ(detail::secret_in_file("\n" + secret, "s").value(), secret);
  }
}

TEST(Secret, OfSeveralLinesHasBothLineEnds) {
  using texts = std::vector<std::string>;
  EXPECT_EQ(with_other_line_ends("one line"), texts{});
  EXPECT_EQ(with_other_line_ends("a\nb"), texts{"a\r\nb"});
  EXPECT_EQ(with_other_line_ends("a\r\nb"), texts{"a\nb"});
  EXPECT_EQ(with_other_line_ends("a\r\nb\nc"), (texts{"a\nb\nc", "a\r\nb\r\nc"}));
}

TEST(Doctor, JudgesByTheLimitsOfTheCgroup) {
  cli::host_facts facts;
  facts.memory_bytes = std::uint64_t{64} << 30U;
  facts.group = {0.5, 256U << 20U};
  facts.cores = 32;
  const auto all = cli::examine(facts);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].text, "256 MiB of memory are the limit of the cgroup");
  EXPECT_EQ(all[1].text, "0.5 CPUs are the limit of the cgroup; by default lanes = 1");
  EXPECT_FALSE(all[0].good || all[1].good);
}

TEST(Doctor, AcceptsOnlyALimitOfOpenFilesUnderWhichTheServerHoldsTheClients) {
  cli::host_facts facts;
  for (const std::uint64_t files : {256U, 1024U, 20'000U, 65'536U, 1'048'576U}) {
    facts.fds_soft = facts.fds_hard = files;
    facts.connections = http::connections_within(files) + 1;
    EXPECT_FALSE(cli::examine(facts).front().good) << files;
    EXPECT_GE(http::connections_within(http::files_for(facts.connections)), facts.connections);
  }
  facts.fds_soft = facts.fds_hard = 20'000;
  facts.connections = 18'750;  // The node's own descriptors would not fit.
  EXPECT_FALSE(cli::examine(facts).front().good);
  facts.connections = 18'678;
  EXPECT_TRUE(cli::examine(facts).front().good);
  facts.connections = 100'000;
  EXPECT_THAT(cli::examine(facts).front().cure, HasSubstr("LimitNOFILE=106744 "));
  facts.fds_soft = facts.fds_hard = 1200;
  facts.connections = 1000;
  EXPECT_TRUE(cli::examine(facts).front().good);
  facts.cores = 64;
  EXPECT_FALSE(cli::examine(facts).front().good);
}

}  // namespace
}  // namespace gossamer::supervisor
