// The fences that the built-in store issues, in a real SQLite file.
#include "gossamer/store.hpp"
#include "runtime/store/database.hpp"

#include <gtest/gtest.h>

#include <filesystem>

namespace gossamer::storage {
namespace {

class EntityFences : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  ~EntityFences() override { std::filesystem::remove_all(folder_); }

  std::uint64_t claim(std::uint64_t fence) {
    (void)connection_->load("type", "key", fence);
    return fence;
  }
  bool save(std::uint64_t fence) { return connection_->save("type", "key", fence, {bytes("1")}); }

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

}  // namespace
}  // namespace gossamer::storage
