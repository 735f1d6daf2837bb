// The fences that the built-in store issues, in a real SQLite file.
#include "gossamer/store.hpp"
#include "runtime/store/database.hpp"

#include <gtest/gtest.h>

#include <array>
#include <filesystem>

namespace gossamer::storage {
namespace {

class EntityFences : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  ~EntityFences() override { std::filesystem::remove_all(folder_); }

  std::uint64_t claim(std::uint64_t fence) {
    entity_query query{"key", fence};
    connection_->load("type", std::array{&query});
    return query.fence;
  }
  bool save(std::uint64_t fence) {
    entity_query query{"key", fence, {bytes("1")}};
    connection_->save("type", std::array{&query});
    return !query.is_refused;
  }

  std::string folder_ = ::testing::TempDir() + "fencesXXXXXX";
  const std::unique_ptr<session> connection_ =
      open_store(std::string("sqlite:") + ::mkdtemp(folder_.data()) + "/db")->connect();
};

TEST_F(EntityFences, DifferForTwoOwnersWithTheSameTerm) {
  const std::uint64_t first_fence = claim(7);
  const std::uint64_t second_fence = claim(7);
  EXPECT_EQ(first_fence, 7U);
  EXPECT_EQ(second_fence, 8U);
  EXPECT_FALSE(save(first_fence));
  EXPECT_TRUE(save(second_fence));
}

TEST_F(EntityFences, StayWithTheOwnerWhenAnEarlierOwnersClaimArrivesLate) {
  const std::uint64_t fence = claim(7);
  EXPECT_FALSE(save(claim(6)));
  EXPECT_TRUE(save(fence));
}

TEST_F(EntityFences, AreExactForEachEntityOfACommit) {
  EXPECT_EQ(claim(7), 7U);
  entity_query last{"z", 7};
  entity_query known{"key", 7};
  entity_query first{"a", 9};
  const std::array queries{&last, &known, &first};
  connection_->load("type", queries);
  EXPECT_EQ((std::array{last.fence, known.fence, first.fence}),
            (std::array<std::uint64_t, 3>{7, 8, 9}));
  // The first state is so large that the others are read by a second query.
  const std::string large_json(entity_batch_bytes, '1');
  last.row.json = bytes(large_json);
  known = {"key", 7, {bytes("2")}};
  first.row.json = bytes("3");
  connection_->save("type", queries);
  EXPECT_EQ((std::array{last.is_refused, known.is_refused, first.is_refused}),
            (std::array{false, true, false}));
  for (entity_query* const query : queries) query->row = {};
  connection_->load("type", queries);
  EXPECT_TRUE(last.row.json.view() == large_json);
  EXPECT_EQ(known.row.json.view(), "");
  EXPECT_EQ(first.row.json.view(), "3");
}

}  // namespace
}  // namespace gossamer::storage
