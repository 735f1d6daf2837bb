// Finds out whether the three files of a SQLite database are still those that a connection has
// opened. SQLite goes on committing to a file that has been deleted or replaced.
//
// No function opens a file, because closing a descriptor would end all locks of this process on it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::storage {

/// The device and the inode, or nothing for a missing file.
using file_id = std::optional<std::pair<std::uint64_t, std::uint64_t>>;

struct sqlite_files {
  file_id database;
  file_id log;    // PATH-wal
  file_id index;  // PATH-shm
  bool operator==(const sqlite_files&) const = default;
};

class sqlite_paths {
 public:
  explicit sqlite_paths(std::string path);

  [[nodiscard]] sqlite_files files() const;
  /// True if the log has content and the database is an empty file. SQLite would delete that log.
  [[nodiscard]] bool has_only_log() const;
  /// Creates a missing database as an empty file. SQLite itself would let all users read it.
  void create_database() const;
  /// Returns a warning for each way in which the file's location could separate the database from
  /// its log or its locks.
  [[nodiscard]] std::vector<std::string> warnings() const;

 private:
  std::string database_;
  std::string target_;  // The database's path after following symbolic links.
  std::string log_;
  std::string index_;
};

}  // namespace gossamer::storage
