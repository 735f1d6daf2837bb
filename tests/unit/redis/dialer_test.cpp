#include "runtime/redis/dialer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

namespace gossamer::redis {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

/// Replies in RESP by command. Other commands are forbidden.
using script = std::map<std::string, std::string>;

std::string resp_array(const std::vector<std::string_view>& words) {
  std::string text;
  append_command(text, words);
  return text;
}

script redis_as(std::string_view role, std::string_view mode = "standalone") {
  return {{"PING", "+PONG\r\n"},
          {"AUTH secret", "+OK\r\n"},
          {"HELLO 2", resp_array({"server", "redis", "mode", mode, "role", role, "modules"})}};
}

script sentinel_of(std::string_view host) {
  return {{"SENTINEL get-master-addr-by-name main", resp_array({host, "6379"})}};
}

class scripted_servers : public testing::Test {
 protected:
  /// The address that was found, or the failure.
  std::string dial(std::string_view text, const std::string& other_than = "") {
    const auto where = *read_url(text);
    dialer core(where);
    auto next = other_than.empty() ? core.find() : core.find_other_than({other_than});
    std::string at;
    for (int steps = 0; steps < 100; ++steps) {
      if (const auto* failed = std::get_if<failure>(&next)) return failed->text;
      if (const auto* got = std::get_if<found_server>(&next))
        return (found = *got).destination.address.host;
      if (const auto* wanted = std::get_if<dialer::resolve>(&next)) {
        next = core.resolved(names[wanted->name]);
        continue;
      }
      const auto& command = std::get<dialer::send>(next);
      if (command.connect_to) at = command.connect_to->address.host;
      next = answer(core, at, fmt::format("{}", fmt::join(command.words, " ")));
    }
    return "no end";
  }

  dialer::step answer(dialer& core, const std::string& at, const std::string& command) {
    if (!servers.contains(at))
      return core.broke({boost::system::errc::connection_refused, "refused"});
    sent.push_back(command);
    const auto known = servers[at].find(command);
    reply_reader reader;
    reader.feed(known == servers[at].end() ? "-NOPERM no\r\n" : known->second);
    return core.replied(*reader.next());
  }

  std::map<std::string, std::vector<std::string>> names{{"redis", {"::1", "10.0.0.1", "10.0.0.2"}}};
  std::map<std::string, script> servers;
  std::vector<std::string> sent;
  found_server found;
};
using RedisDialer = scripted_servers;

TEST_F(RedisDialer, TriesEveryAddressAndKeepsTheNameForTls) {
  servers["10.0.0.2"] = redis_as("master");
  EXPECT_EQ(dial("rediss://:secret@redis"), "10.0.0.2");
  EXPECT_EQ(found.destination.name, "redis");
  EXPECT_THAT(sent, ElementsAre("AUTH secret", "HELLO 2"));
  EXPECT_EQ(dial("redis://redis?family=6"), "[::1]:6379: refused");
  EXPECT_EQ(dial("redis://nobody"), "nobody: this name has no address");
}

TEST_F(RedisDialer, PrefersAPrimaryAndElseTakesAReplica) {
  servers = {{"10.0.0.1", redis_as("replica")}, {"10.0.0.2", redis_as("master")}};
  EXPECT_EQ(dial("redis://redis"), "10.0.0.2");
  EXPECT_FALSE(found.is_replica);
  EXPECT_EQ(dial("redis://redis", "10.0.0.1"), "10.0.0.2");
  EXPECT_THAT(dial("redis://redis", "10.0.0.2"), HasSubstr("10.0.0.1:6379: it is a replica"));
  servers.erase("10.0.0.2");
  EXPECT_EQ(dial("redis://redis"), "10.0.0.1");
  EXPECT_TRUE(found.is_replica);
}

TEST_F(RedisDialer, LearnsTheRoleWithoutHello) {
  servers["10.0.0.1"] = {{"PING", "+PONG\r\n"}, {"ROLE", resp_array({"slave", "10.0.0.2"})}};
  EXPECT_EQ(dial("redis://10.0.0.1"), "10.0.0.1");
  EXPECT_TRUE(found.is_replica);
  EXPECT_THAT(found.role_command, ElementsAre("ROLE"));
  servers["10.0.0.1"]["INFO replication"] = "$28\r\n# Replication\r\nrole:master\r\n\r\n";
  EXPECT_EQ(dial("redis://10.0.0.1"), "10.0.0.1");
  EXPECT_FALSE(found.is_replica);
  EXPECT_THAT(found.role_command, ElementsAre("INFO", "replication"));
}

TEST_F(RedisDialer, TakesAServerThatTellsNothing) {
  servers["10.0.0.1"] = {};
  EXPECT_EQ(dial("redis://10.0.0.1"), "10.0.0.1");
  EXPECT_TRUE(found.role_command.empty());
}

TEST_F(RedisDialer, RefusesAClusterAndASentinel) {
  servers = {{"10.0.0.1", redis_as("master", "cluster")},
             {"10.0.0.2", {{"CLUSTER INFO", "+cluster_state:ok\r\n"}}},
             {"10.0.0.3", redis_as("", "sentinel")}};
  EXPECT_THAT(dial("redis://10.0.0.1"), HasSubstr("Redis Cluster is not supported"));
  EXPECT_THAT(dial("redis://10.0.0.2"), HasSubstr("Redis Cluster is not supported"));
  EXPECT_THAT(dial("redis://10.0.0.3"), HasSubstr("use redis+sentinel://"));
}

TEST_F(RedisDialer, AsksTheNextSentinelIfOneNamesAReplica) {
  servers = {{"10.0.1.1", sentinel_of("10.0.0.1")},
             {"10.0.1.2", sentinel_of("10.0.0.2")},
             {"10.0.0.1", redis_as("replica")},
             {"10.0.0.2", redis_as("master")}};
  EXPECT_EQ(dial("redis+sentinel://10.0.1.9,10.0.1.1,10.0.1.2/main"), "10.0.0.2");
  EXPECT_THAT(dial("redis+sentinel://10.0.1.1/main"), HasSubstr("it is a replica"));
  sent.clear();
  EXPECT_THAT(dial("redis+sentinel://10.0.1.2/main", "10.0.0.2"), HasSubstr("the same server"));
  EXPECT_EQ(sent.size(), 1U);
}

TEST_F(RedisDialer, RepeatsNoPasswordFromAnError) {
  servers["10.0.0.1"] = {
      {"AUTH hunter2", "-ERR unknown command 'AUTH', with args beginning with: 'hunter2'\r\n"}};
  const auto text = dial("redis://:hunter2@10.0.0.1");
  EXPECT_THAT(text, HasSubstr("unknown command"));
  EXPECT_THAT(text, Not(HasSubstr("hunter2")));
}

TEST(RedisReplies, BelieveNoHugeArray) {
  reply_reader reader;
  reader.feed("*2000000000\r\n");
  EXPECT_EQ(reader.next(), nullptr);
  EXPECT_TRUE(reader.has_failed());
}

}  // namespace
}  // namespace gossamer::redis
