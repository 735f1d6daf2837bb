// Runs SQLite's checkpoints while writers are locked out, and rescues the commits of a write-ahead
// log whose file has been deleted.
#include "gateway/store/sqlite_checkpoints.hpp"

#include <algorithm>
#include <sqlite3.h>
#include <thread>

namespace gossamer::storage {

// The pause is constant. SQLite's own busy handler waits longer and longer, so a busy node would
// starve the other nodes.
bool await_lock(time_point deadline) {
  std::this_thread::sleep_for(std::chrono::microseconds(500));
  return clock::now() < deadline;
}

sqlite_checkpoints::sqlite_checkpoints(sqlite3* connection)
    : connection_(connection), lock_holder_(nullptr, sqlite3_close) {
  // This hook replaces that of the automatic checkpoints.
  sqlite3_wal_hook(
      connection,
      [](void* context, sqlite3*, const char*, int frames) {
        auto& self = *static_cast<sqlite_checkpoints*>(context);
        if (frames <= self.log_frames_) self.due_frames_ = usual_frames;
        self.log_frames_ = frames;
        return SQLITE_OK;
      },
      this);
}

void sqlite_checkpoints::run_if_due() {
  if (log_frames_ < due_frames_ || !lock_out_writers()) return;
  copy_log();
  sqlite3_exec(lock_holder_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
  due_frames_ = log_frames_ + usual_frames;
}

bool sqlite_checkpoints::lock_out_writers() {
  if (lock_holder_ == nullptr) {
    sqlite3* handle = nullptr;
    sqlite3_open_v2(sqlite3_db_filename(connection_, "main"), &handle,
                    SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
    lock_holder_.reset(handle);
  }
  for (const time_point deadline = clock::now() + milliseconds(250);;) {
    const int code = sqlite3_exec(lock_holder_.get(), "BEGIN IMMEDIATE", nullptr, nullptr, nullptr);
    if (code == SQLITE_OK) return true;
    if (code != SQLITE_BUSY || !await_lock(deadline)) break;
  }
  lock_holder_.reset();
  return false;
}

// The longer the log is, the longer the checkpoint, and with it all writers, waits for readers. It
// does not wait twice for a reader that takes very long, such as a backup.
void sqlite_checkpoints::copy_log() {
  const milliseconds patience(std::min(log_frames_ / 100, 200));
  const time_point deadline = clock::now() + patience;
  int total = 0;
  int copied = 0;
  do {
    if (sqlite3_wal_checkpoint_v2(connection_, "main", SQLITE_CHECKPOINT_PASSIVE, &total,
                                  &copied) != SQLITE_OK)
      return;
  } while (copied < total && copied != held_up_at_ && await_lock(deadline));
  held_up_at_ = copied < total ? copied : -1;
  // The next commit restarts the log only if the readers from before the copy have ended.
  if (copied == total && due_frames_ != usual_frames && total >= 2 * usual_frames)
    std::this_thread::sleep_for(patience);
}

// Emptying a deleted log keeps other old connections from copying it again over later commits.
void deleted_logs::add(sqlite_handle connection, bool is_log_present) {
  sqlite3_busy_timeout(connection.get(), 100);
  const std::lock_guard lock(mutex_);
  connections_.emplace_back(std::move(connection),
                            is_log_present ? SQLITE_CHECKPOINT_FULL : SQLITE_CHECKPOINT_TRUNCATE);
}

bool deleted_logs::save() {
  const std::lock_guard lock(mutex_);
  for (; !connections_.empty(); connections_.pop_back()) {
    const auto& [connection, mode] = connections_.back();
    const int code = sqlite3_wal_checkpoint_v2(connection.get(), "main", mode, nullptr, nullptr);
    if (code == SQLITE_BUSY || code == SQLITE_FULL) return false;
  }
  return true;
}

}  // namespace gossamer::storage
