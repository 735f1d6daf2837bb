// Makes a node's list of revocations equal to the list in the store, the cluster's database.
//
// This class keeps a copy of the stored list, and writes whatever the node has beyond that copy. So
// the same step commits a new revocation, repeats a failed commit, and fills a store that is new or
// restored.
//
// Runs on: one thread of the store at a time.
#pragma once

#include "runtime/store/database.hpp"

#include <optional>

namespace gossamer::detail {

class revocation_driver;

class revocation_sync {
 public:
  revocation_sync(revocation_driver& list, std::size_t active_max)
      : list_(list), active_max_(active_max) {}

  /// Reads the store's new entries, and writes the entries that it lacks. Reads the whole list
  /// again if `lost_sessions`, the count of broken database connections, has changed, or if a
  /// backup has been restored. With `answers_calls`, callers wait for this run. It then always
  /// commits, because the database's standby may lack entries that this node has only read.
  /// Errors: throws `storage::error`.
  void run(storage::session& database, std::uint64_t lost_sessions, bool answers_calls);

 private:
  /// Merges the store's new entries into the list. Returns false if the store has lost the newest
  /// entry of the previous read.
  [[nodiscard]] bool read(storage::session& database);
  /// Writes the entries that the store lacks. Returns false if there were none.
  [[nodiscard]] bool write(storage::session& database);

  revocation_driver& list_;
  const std::size_t active_max_;
  std::optional<revocation::entry_table> stored_;
  std::uint64_t last_number_ = 0;
  std::optional<std::string> last_key_;
  std::uint64_t lost_sessions_ = 0;
  time_point remove_at_ = clock::now() + std::chrono::minutes(1);
};

}  // namespace gossamer::detail
