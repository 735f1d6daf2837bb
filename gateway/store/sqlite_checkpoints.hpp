// Copies SQLite's write-ahead log into the database, in place of its automatic checkpoints.
//
// Before SQLite 3.51.3, a commit that restarts the log during another connection's checkpoint can
// corrupt the file. And the log restarts only after a checkpoint that no commit has overtaken, so
// with several busy writers it grows without end. A second connection therefore holds the write
// lock during each checkpoint. The mode FULL would not do: it goes on if it cannot get that lock.
//
// Runs on: the thread of the connection. Errors: none; a failed checkpoint is tried again later.
#pragma once

#include "runtime/base/time.hpp"

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

struct sqlite3;

namespace gossamer::storage {

using sqlite_handle = std::unique_ptr<sqlite3, int (*)(sqlite3*)>;

/// Pauses for a moment before another attempt at a lock. Returns false after the deadline.
[[nodiscard]] bool await_lock(time_point deadline);

class sqlite_checkpoints {
 public:
  /// The connection must not commit after this object has ended.
  explicit sqlite_checkpoints(sqlite3* connection);
  sqlite_checkpoints(const sqlite_checkpoints&) = delete;
  sqlite_checkpoints& operator=(const sqlite_checkpoints&) = delete;

  /// Makes a checkpoint if the log is long enough. Call it after each commit. It may wait some
  /// tenths of a second for writers and readers.
  void run_if_due();

 private:
  static constexpr int usual_frames = 1000;  // A frame is one page of 4 KiB.

  [[nodiscard]] bool lock_out_writers();
  void copy_log();

  sqlite3* const connection_;
  sqlite_handle lock_holder_;
  int log_frames_ = 0;  // The log's length after this connection's latest commit.
  int due_frames_ = usual_frames;
  int held_up_at_ = -1;  // A reader has held the last checkpoint up at this frame.
};

/// Commits to a deleted log exist only as long as a connection has the log open. So this class
/// keeps such connections until their log is in the database, which a reader can delay.
/// Runs on: any thread.
class deleted_logs {
 public:
  /// `is_log_present` says that only the log's index has been deleted.
  void add(sqlite_handle connection, bool is_log_present);
  /// Tries once to copy each log into the database, and returns true if no connection is left.
  [[nodiscard]] bool save();

 private:
  std::mutex mutex_;
  /// Each connection with the mode of its checkpoint.
  std::vector<std::pair<sqlite_handle, int>> connections_;
};

}  // namespace gossamer::storage
