// Which node takes the next new key.
#include "runtime/affinity/key_spread.hpp"

#include <gtest/gtest.h>

namespace gossamer::affinity {
namespace {

class KeySpread : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  KeySpread() {
    for (const node_id& node : {self_, second_, third_}) spread_.set_available(node, true);
  }
  /// Places keys that all arrive at this node, and returns how many each node gets.
  std::map<node_id, int> place(int key_count, bool are_offers_claimed = true) {
    std::map<node_id, int> counts;
    for (int i = 0; i < key_count; ++i) {
      const node_id taker = spread_.choose(self_).value();
      if (taker == self_ || are_offers_claimed) spread_.count(taker);
      ++counts[taker];
    }
    return counts;
  }

  const node_id self_{1, 0};
  const node_id second_{2, 0};
  const node_id third_{3, 0};
  key_spread spread_;
};

TEST_F(KeySpread, KeysStayUntilThisNodeLeadsByThree) {
  EXPECT_EQ(place(3)[self_], 3);
  EXPECT_EQ(place(1)[self_], 0);
}

TEST_F(KeySpread, SpreadsEvenlyAlsoBeforeTheClaimsArrive) {
  for (const bool are_offers_claimed : {true, false}) {
    for (const auto& [node, count] : place(300, are_offers_claimed)) EXPECT_NEAR(count, 100, 3);
  }
}

TEST_F(KeySpread, ANewNodeGetsOnlyItsShare) {
  const node_id fourth{4, 0};
  place(900);
  spread_.set_available(fourth, true);
  EXPECT_NEAR(place(100)[fourth], 25, 3);
}

TEST_F(KeySpread, IdleNodesCatchUpOnlyALittle) {
  for (int i = 0; i < 1000; ++i) spread_.count(self_);
  EXPECT_NEAR(place(300)[self_], 91, 3);
}

TEST_F(KeySpread, ChoosesOnlyAvailableNodes) {
  spread_.set_available(self_, false);
  spread_.set_available(second_, false);
  EXPECT_EQ(place(10)[third_], 10);
  spread_.set_available(third_, false);
  EXPECT_EQ(spread_.choose(self_), std::nullopt);
}

TEST_F(KeySpread, RepeatsAnOfferWhileItsNodeIsAvailable) {
  place(3);
  EXPECT_EQ(spread_.choose_for("game", self_), second_);
  EXPECT_EQ(spread_.choose_for("game", self_), second_);
  spread_.set_available(second_, false);
  EXPECT_EQ(spread_.choose_for("game", self_), third_);
}

}  // namespace
}  // namespace gossamer::affinity
