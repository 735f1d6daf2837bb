#include "gateway/program/cli/compat_check.hpp"

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gossamer::cli {
namespace {

std::vector<std::string> states(const std::vector<comparison>& all) {
  std::vector<std::string> found;
  for (const auto& one : all) found.push_back(one.name + " " + one.state);
  return found;
}

TEST(CompatCheck, KnowsPackages) {
  const auto package = boost::json::parse(R"({"dependencies": {"socket.io": "^4.7.0", "lodash": "4",
    "@socket.io/sticky": "1", "@socket.io/mongo-adapter": "0.3", "socket.io-redis": "^5.4.0"},
    "devDependencies": {"@socket.io/redis-adapter": "^8.3.0", "socket.io-novelty": "1"}})");
  EXPECT_THAT(states(compare_packages(package.get_object())),
              testing::ElementsAre("socket.io same", "@socket.io/sticky differs",
                                   "@socket.io/mongo-adapter missing", "socket.io-redis missing",
                                   "@socket.io/redis-adapter same", "socket.io-novelty unknown"));
}

TEST(CompatCheck, KnowsOptions) {
  const auto options = boost::json::parse(R"({"pingInterval": 10000, "wsEngine": "eiows",
    "connectionStateRecovery": {"skipMiddlewares": true}, "pingIntervall": 1, "keepAliveTimeout": 1})");
  const auto all = compare_options(options.get_object());
  EXPECT_THAT(states(all),
              testing::ElementsAre("pingInterval same", "wsEngine differs",
                                   "connectionStateRecovery differs", "skipMiddlewares differs",
                                   "pingIntervall unknown", "keepAliveTimeout differs"));
  EXPECT_EQ(all[0].explanation,
            "`ping_interval`: jittered, so that clients are not pinged together");
}

}  // namespace
}  // namespace gossamer::cli
