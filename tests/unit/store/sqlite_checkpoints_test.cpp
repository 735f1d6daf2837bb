// Only a checkpoint writes to the database's own file. This test tries to commit at each such
// write.
#include "gossamer/store.hpp"
#include "runtime/store/database.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <sqlite3.h>
#include <unistd.h>

namespace gossamer::storage {
namespace {

sqlite3* rival = nullptr;
int locked_count = 0;
int unlocked_count = 0;

ssize_t write_beside_rival(int descriptor, const void* data, std::size_t size, off_t offset) {
  if (std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor)).filename() ==
      "db") {
    const int code = sqlite3_exec(rival, "BEGIN IMMEDIATE; ROLLBACK", nullptr, nullptr, nullptr);
    ++(code == SQLITE_BUSY ? locked_count : unlocked_count);
  }
  return ::pwrite(descriptor, data, size, offset);
}

TEST(SqliteCheckpoints, NoOtherConnectionCanCommitDuringACheckpoint) {
  std::string folder = testing::TempDir() + "checkpointsXXXXXX";
  const std::string path = std::string(::mkdtemp(folder.data())) + "/db";
  const auto writer = open_store("sqlite:" + path)->connect();
  ASSERT_EQ(sqlite3_open(path.c_str(), &rival), SQLITE_OK);
  sqlite3_vfs* const system = sqlite3_vfs_find(nullptr);
  for (const char* const name : {"pwrite", "pwrite64"})
    system->xSetSystemCall(system, name, reinterpret_cast<sqlite3_syscall_ptr>(write_beside_rival));

  for (int i = 0; i < 12; ++i) {
    entity_query query{std::to_string(i), 1};
    writer->load("type", std::array{&query});
    query.row = {bytes(std::string(1 << 20, 'x'))};
    writer->save("type", std::array{&query});
    EXPECT_FALSE(query.is_refused);
  }

  system->xSetSystemCall(system, nullptr, nullptr);
  sqlite3_close(rival);
  EXPECT_GT(locked_count, 2000);
  EXPECT_EQ(unlocked_count, 0);
  EXPECT_LT(std::filesystem::file_size(path + "-wal"), 6U << 20U);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace gossamer::storage
