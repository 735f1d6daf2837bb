// The secret that nodes make for themselves if the operator gives none.
#include "gateway/cluster/secret.hpp"
#include "runtime/links/crypto/link_keys.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <latch>
#include <stdexcept>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace gossamer::detail {
namespace {

class OwnSecret : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  OwnSecret() {
    EXPECT_NE(::mkdtemp(parent.data()), nullptr);
    folder = parent + "/user";
    file = folder + "/secret";
  }
  ~OwnSecret() override { std::filesystem::remove_all(parent); }

  /// Returns the key of a node that starts now.
  [[nodiscard]] membership::aead_key key_of_new_node() const {
    membership::key_ring keys;
    if (const auto error = user_secret(folder).update(keys)) throw std::runtime_error(error->text);
    return keys.primary();
  }
  void expect_refusal(const std::string& text) const {
    membership::key_ring keys;
    const auto error = user_secret(folder).update(keys);
    EXPECT_THAT(error ? error->text : "", ::testing::StartsWith(text));
    EXPECT_TRUE(keys.empty());
  }

  std::string parent = ::testing::TempDir() + "gossamer_secret_XXXXXX";
  std::string folder;
  std::string file;
};

TEST_F(OwnSecret, IsRandomAndPrivate) {
  const auto first_key = key_of_new_node();
  const std::string secret = read_secret(file).value();
  EXPECT_EQ(secret.size(), 64U);
  EXPECT_EQ(links::cluster_key(secret), first_key);
  EXPECT_EQ(std::filesystem::status(folder).permissions(), std::filesystem::perms{0700});
  EXPECT_EQ(std::filesystem::status(file).permissions(), std::filesystem::perms{0600});
  std::filesystem::remove_all(folder);
  EXPECT_NE(key_of_new_node(), first_key);
}

TEST_F(OwnSecret, IsTheSameForNodesThatStartAtOnce) {
  for (int round = 0; round < 20; ++round) {
    std::filesystem::remove_all(folder);
    if (round % 2 != 0) {  // Release 0.8 leaves an empty file on a full disk.
      (void)key_of_new_node();
      std::filesystem::resize_file(file, 0);
    }
    std::array<membership::aead_key, 4> keys{};
    std::latch start(keys.size());
    {
      std::vector<std::jthread> nodes;
      nodes.reserve(keys.size());
      for (auto& key : keys) {
        nodes.emplace_back([this, &start, &key] {
          start.arrive_and_wait();
          EXPECT_NO_THROW(key = key_of_new_node());
        });
      }
    }
    EXPECT_THAT(keys, ::testing::Each(key_of_new_node()));
    EXPECT_EQ(std::ranges::distance(std::filesystem::directory_iterator(folder)), 1);
  }
}

TEST_F(OwnSecret, IsWrittenAgainByARunningNode) {
  user_secret running(folder);
  membership::key_ring keys;
  ASSERT_FALSE(running.update(keys));
  std::filesystem::remove_all(folder);
  ASSERT_FALSE(running.update(keys));
  EXPECT_THAT(std::vector(keys.keys().begin(), keys.keys().end()),
              ::testing::ElementsAre(key_of_new_node()));
}

TEST_F(OwnSecret, IsTakenFromANewNodeThatFoundTheFolderEmpty) {
  user_secret running(folder);
  membership::key_ring keys;
  ASSERT_FALSE(running.update(keys));
  const auto old_key = keys.primary();
  std::filesystem::remove_all(folder);
  const auto new_key = key_of_new_node();
  ASSERT_FALSE(running.update(keys));
  EXPECT_THAT(std::vector(keys.keys().begin(), keys.keys().end()),
              ::testing::ElementsAre(new_key, old_key));
}

TEST_F(OwnSecret, DoesNotUndoTheOperatorsChoiceOfAKey) {
  user_secret running(folder);
  membership::key_ring keys;
  ASSERT_FALSE(running.update(keys));
  const auto chosen_key = links::cluster_key("the operator's secret");
  ASSERT_TRUE(keys.add(chosen_key) && keys.use(chosen_key));
  ASSERT_FALSE(running.update(keys));
  EXPECT_EQ(keys.primary(), chosen_key);
}

TEST_F(OwnSecret, RefusesAFolderThatOthersCanChange) {
  (void)key_of_new_node();
  ASSERT_EQ(::chmod(folder.c_str(), 0770), 0);
  expect_refusal(folder + " must be a folder that only this user can change");
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory_symlink(parent, folder);
  expect_refusal(folder + " must be a folder that only this user can change");
}

TEST_F(OwnSecret, RefusesAFileThatOthersCanReadOrHaveChosen) {
  (void)key_of_new_node();
  for (const mode_t mode : {0640U, 0604U, 0620U}) {
    ASSERT_EQ(::chmod(file.c_str(), mode), 0);
    expect_refusal(file + " must be an ordinary file that only this user can read");
  }
  ASSERT_EQ(::chmod(file.c_str(), 0600), 0);
  std::filesystem::rename(file, parent + "/elsewhere");
  std::filesystem::create_symlink(parent + "/elsewhere", file);
  expect_refusal(file + " must be an ordinary file that only this user can read");
}

TEST_F(OwnSecret, RefusesWhatAnotherUserOwns) {
  if (::geteuid() != 0) GTEST_SKIP() << "Only root can give files away.";
  (void)key_of_new_node();
  ASSERT_EQ(::chown(file.c_str(), 65534, 65534), 0);
  expect_refusal(file + " must be an ordinary file");
  ASSERT_EQ(::chown(folder.c_str(), 65534, 65534), 0);
  expect_refusal(folder + " must be a folder");
}

TEST_F(OwnSecret, NamesAFileThatIsTooShortOrCannotBeMade) {
  EXPECT_EQ(own_secret_file(folder).error().text,
            "cannot make the secret file " + file + ": No such file or directory");
  (void)key_of_new_node();
  std::filesystem::resize_file(file, 15);
  expect_refusal(file + ": must have a secret of at least 16 bytes");
}

}  // namespace
}  // namespace gossamer::detail
