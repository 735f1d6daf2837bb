// The simulator must find each planted defect within 500 seeds.
#include "tests/simulation/affinity_scenario.hpp"
#include "tests/simulation/cluster_scenario.hpp"
#include "tests/simulation/copies_scenario.hpp"
#include "tests/simulation/handover_scenario.hpp"
#include "tests/simulation/history_scenario.hpp"
#include "tests/simulation/membership_scenario.hpp"
#include "tests/simulation/planted/finding.hpp"
#include "tests/simulation/singleton_scenario.hpp"

namespace gossamer::simulation {
namespace {

std::unique_ptr<scenario> membership() {
  return std::make_unique<membership_scenario>();
}

std::unique_ptr<scenario> whole_nodes() {
  return std::make_unique<cluster_scenario>();
}

std::unique_ptr<scenario> handing_over() {
  return std::make_unique<handover_scenario>();
}

std::unique_ptr<scenario> with_history() {
  return std::make_unique<history_scenario>();
}

std::unique_ptr<scenario> with_keys() {
  return std::make_unique<affinity_scenario>();
}

std::unique_ptr<scenario> with_copies() {
  return std::make_unique<copies_scenario>();
}

std::unique_ptr<scenario> with_singleton() {
  return std::make_unique<singleton_scenario>();
}

class PlantedDefect : public ::testing::TestWithParam<planting> {};

// Runs with membership alone, because they are short.
TEST_P(PlantedDefect, IsFoundWithin500Seeds) {
  if (GetParam().defect > 750) {
    return expect_found(GetParam(), with_singleton, 0, 0.25, draw_singleton_plan);
  }
  if (GetParam().defect > 700) {
    const auto draw = [](std::uint64_t seed, std::size_t, double minutes) {
      return draw_copies_plan(seed, minutes);
    };
    return expect_found(GetParam(), with_copies, 0, 1, draw);
  }
  if (GetParam().defect > 500) {
    return expect_found(GetParam(), with_keys, 0, 0.25, draw_handover_plan);
  }
  if (GetParam().defect > 400) {
    return expect_found(GetParam(), with_history, 0, 0.25, draw_history_plan);
  }
  if (GetParam().defect > 300) {
    return expect_found(GetParam(), handing_over, 0, 0.25, draw_entity_plan);
  }
  if (GetParam().defect < 100) return expect_found(GetParam(), membership, 0, 1);
  expect_found(GetParam(), whole_nodes, 0, 0.5, draw_cluster_plan);
}

INSTANTIATE_TEST_SUITE_P(Membership, PlantedDefect,
                         ::testing::Values(planting{1, 1}, planting{2, 1}, planting{3, 1},
                                           planting{4, 5}, planting{5, 1}, planting{6, 1},
                                           planting{7, 3}, planting{8, 1}, planting{9, 5},
                                           planting{10, 5}, planting{11, 27}, planting{12, 1},
                                           planting{13, 170}, planting{14, 5}, planting{15, 1},
                                           planting{16, 1}, planting{17, 9}, planting{18, 9},
                                           planting{19, 14}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Directory, PlantedDefect,
                         ::testing::Values(planting{101, 2}, planting{102, 16}, planting{103, 2},
                                           planting{104, 33}, planting{106, 2}, planting{107, 2},
                                           planting{108, 2}, planting{109, 2}, planting{110, 3},
                                           planting{111, 103}, planting{112, 2}, planting{113, 2},
                                           planting{114, 16}, planting{115, 2}, planting{116, 2},
                                           planting{117, 35}, planting{118, 1}, planting{119, 1}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Cluster, PlantedDefect,
                         ::testing::Values(planting{201, 9}, planting{202, 13}, planting{203, 2},
                                           planting{204, 3}, planting{205, 2}, planting{206, 8},
                                           planting{207, 2}, planting{208, 8}, planting{209, 3},
                                           planting{210, 15}, planting{211, 3}, planting{212, 2},
                                           planting{213, 15}, planting{214, 3}, planting{216, 12},
                                           planting{217, 2}, planting{219, 2}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Handover, PlantedDefect,
                         ::testing::Values(planting{301, 8}, planting{302, 1}, planting{303, 1},
                                           planting{304, 221}, planting{305, 1}, planting{306, 19},
                                           planting{307, 80}, planting{308, 19}, planting{309, 116},
                                           planting{310, 19}, planting{311, 14}, planting{312, 59},
                                           planting{313, 4}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Shards, PlantedDefect,
                         ::testing::Values(planting{701, 1}, planting{702, 1}, planting{751, 17},
                                           planting{752, 9}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Node, PlantedDefect,
                         ::testing::Values(planting{251, 15}, planting{252, 14}, planting{253, 15},
                                           planting{351, 21}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(History, PlantedDefect,
                         ::testing::Values(planting{401, 21}, planting{402, 1}, planting{403, 1}),
                         name_of);

INSTANTIATE_TEST_SUITE_P(Affinity, PlantedDefect,
                         ::testing::Values(planting{501, 366}, planting{502, 12}, planting{503, 48},
                                           planting{504, 1}, planting{505, 204}, planting{506, 59},
                                           planting{507, 14}),
                         name_of);

TEST(PlantedDefects, AreInactiveUntilEnabled) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    EXPECT_TRUE(run(draw_plan(seed, 0, 1), membership, false).ok()) << seed;
    EXPECT_TRUE(run(draw_cluster_plan(seed, 0, 0.5), whole_nodes, false).ok()) << seed;
  }
}

}  // namespace
}  // namespace gossamer::simulation
