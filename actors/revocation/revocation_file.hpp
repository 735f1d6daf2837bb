// Saves a list of revocations, so that it survives the stop of all nodes. The file is in
// `cluster_options::state_dir`, and is named after the list.
//
// A call must not wait for the whole list, so its entries go into a *part*: a small file beside the
// list's, in the same format. The next save of the whole list takes in all parts, and removes them.
//
// The nodes of a host may share the folder. So a node that saves the whole list takes a lock file,
// and merges what the others have written.
//
// Runs on: a thread of its own, which saves the changed list every second and at the end. Failures
// are logged, and the save is tried again.
// Limits: saves of the whole list take at most a fifth of the time.
#pragma once

#include "gossamer/log.hpp"
#include "gossamer/result.hpp"
#include "runtime/revocation/entry_table.hpp"

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace gossamer::detail {

class revocation_driver;

class revocation_file {
 public:
  /// Loads the file and its parts. Errors: throws std::invalid_argument if one cannot be read.
  revocation_file(std::string folder, revocation_driver& list, logger log);

  /// Saves the entries, and then calls `done` on the file's thread. Call it from any thread, but
  /// again only after `done` has been called.
  void save_part(std::vector<revocation::entry> entries, std::function<void(error_code)> done);
  /// Waits for the last save, and returns true if the folder has the whole list.
  [[nodiscard]] bool finish();

 private:
  /// Returns the paths in the folder that are `prefix` and a number. Errors: as the constructor.
  [[nodiscard]] std::vector<std::string> files_with(const std::string& prefix) const;
  /// Merges a file into the list, and returns its content. Errors: as the constructor.
  std::string load(const std::string& path);
  [[nodiscard]] error_code write_part(const std::vector<revocation::entry>& entries);
  /// Returns false if another process has the lock. Errors: throws std::exception.
  [[nodiscard]] bool save();
  /// Works like `save`, but logs a failure and returns false.
  bool try_save();
  void work(const std::stop_token& stop);

  const std::string folder_;
  const std::string path_;
  const std::string part_prefix_ = path_ + ".part-";
  revocation_driver& list_;
  const logger log_;
  /// The `file_stamp` after the last load or save; it reveals other writers.
  std::size_t stamp_ = 0;
  revocation::entry_table::digest_list saved_{};  // The list's digests at the last load or save.
  bool has_parts_ = false;
  bool is_saved_at_end_ = false;
  std::string last_failure_;

  std::mutex mutex_;  // It guards the next part and its handler.
  std::condition_variable_any changed_;
  std::vector<revocation::entry> part_;
  std::function<void(error_code)> part_done_;
  std::jthread thread_;
};

}  // namespace gossamer::detail
