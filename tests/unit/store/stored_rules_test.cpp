// Which node may trim a room, by its own limits and the recorded ones.
#include "runtime/history/database/stored_rules.hpp"

#include <gtest/gtest.h>

namespace gossamer::room_history {
namespace {

using rule_rows = std::vector<storage::rule_row>;

TEST(StoredRules, OnlyALimitOfTheSameRankTrims) {
  const rule_rows recorded{{"chat:vip:*", true, 0, 0}};
  for (const auto& [limits, kept_size] : std::vector<std::pair<log_limits, std::uint64_t>>{
           {{}, unlimited},
           {{.size = 5}, unlimited},
           {{.rules = {{"chat:*", {5, unlimited}}}}, unlimited},
           {{.rules = {{"chat:vip:*", {5, unlimited}}}}, 5}}) {
    stored_rules rules({"chat:*"}, limits);
    const auto warnings = rules.compare(recorded);
    ASSERT_EQ(warnings.size(), 1U);
    EXPECT_NE(warnings[0].find(kept_size == 5 ? "keeps less" : "no such rule"), std::string::npos);
    EXPECT_EQ(rules.kept_in("chat:vip:1").size, kept_size);
    EXPECT_EQ(rules.kept_in("chat:1").size, limits.retention_of("chat:1").size);
    EXPECT_TRUE(rules.compare(recorded).empty());
  }
}

TEST(StoredRules, TheDefaultsAreNotRecorded) {
  EXPECT_TRUE(stored_rules({"chat:*"}, {}).unrecorded().empty());
}

TEST(StoredRules, ANodeLowersARuleOnlyOnceButAlwaysRestoresItsOwn) {
  stored_rules rules({"chat:*"}, {50, unlimited});
  const rule_rows own{{"chat:*", false, 50, 0}};
  EXPECT_EQ(rules.compare({{"chat:*", false, 70, 0}, {"other:*", true, 0, 0}}).size(), 1U);
  EXPECT_EQ(rules.unrecorded(), own);
  rules.set_recorded();
  EXPECT_TRUE(rules.unrecorded().empty());
  for (const rule_rows& recorded : {rule_rows(), rule_rows{{"chat:*", false, 5, 0}}}) {
    EXPECT_TRUE(rules.compare(recorded).empty());
    EXPECT_EQ(rules.unrecorded(), own);
  }
}

}  // namespace
}  // namespace gossamer::room_history
