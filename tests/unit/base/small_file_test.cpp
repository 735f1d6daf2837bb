#include "runtime/base/small_file.hpp"

#include "runtime/base/unique_fd.hpp"

#include <gtest/gtest.h>

#include <array>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <thread>
#include <vector>

namespace gossamer {
namespace {

TEST(WholeFile, MayBeAPipeUnlikeASmallFile) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const unique_fd reader(ends[0]);
  ASSERT_EQ(::write(unique_fd(ends[1]).get(), "abc", 3), 3);
  const auto path = "/dev/fd/" + std::to_string(reader.get());

  EXPECT_EQ(read_small_file(path, 3).error(), boost::system::errc::invalid_argument);
  EXPECT_EQ(read_whole_file(path, 3).value(), "abc");
}

TEST(WholeFile, IsReadBeyondTheSizeThatItReports) {
  EXPECT_TRUE(read_whole_file("/proc/self/status").value().starts_with("Name:"));
  EXPECT_EQ(read_whole_file("/proc/self/status", 5).error(), boost::system::errc::file_too_large);
}

TEST(WholeFile, IsNoFolder) {
  EXPECT_EQ(read_whole_file(::testing::TempDir()).error(), boost::system::errc::is_a_directory);
}

class WrittenFile : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  WrittenFile() {
    EXPECT_NE(::mkdtemp(folder.data()), nullptr);
    path = folder + "/file";
  }
  ~WrittenFile() override { std::filesystem::remove_all(folder); }

  [[nodiscard]] std::ptrdiff_t file_count() const {
    return std::ranges::distance(std::filesystem::directory_iterator(folder));
  }

  std::string folder = ::testing::TempDir() + "gossamer_file_XXXXXX";
  std::string path;
};

TEST_F(WrittenFile, KeepsAnExistingOneOnRequest) {
  ASSERT_TRUE(write_file(path, "old", {.is_private = true, .keeps_existing = true}));
  EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms{0600});
  EXPECT_EQ(write_file(path, "new", {.keeps_existing = true}).error(),
            boost::system::errc::file_exists);
  EXPECT_EQ(read_whole_file(path).value(), "old");
  EXPECT_EQ(file_count(), 1);
}

TEST_F(WrittenFile, LeavesNoDraftAfterAFailure) {
  std::filesystem::create_directory(path);
  EXPECT_EQ(write_file(path, "text").error(), boost::system::errc::is_a_directory);
  EXPECT_EQ(file_count(), 1);
}

TEST_F(WrittenFile, IsLockedWhileItIsOpen) {
  auto file = write_file(path, "text", {.is_locked = true});
  const unique_fd reader(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  EXPECT_NE(::flock(reader.get(), LOCK_EX | LOCK_NB), 0);
  file.value() = {};
  EXPECT_EQ(::flock(reader.get(), LOCK_EX | LOCK_NB), 0);
}

TEST_F(WrittenFile, IsWholeWithSeveralWriters) {
  std::vector<std::jthread> writers;
  for (const char letter : {'a', 'b', 'c'}) {
    writers.emplace_back([this, letter] {
      for (int round = 0; round < 10; ++round) {
        EXPECT_TRUE(write_file(path, std::string(100'000, letter)));
        const std::string content = read_whole_file(path).value();
        EXPECT_TRUE(content == std::string(100'000, content.at(0)));
      }
    });
  }
  writers.clear();
  EXPECT_EQ(file_count(), 1);
}

}  // namespace
}  // namespace gossamer
