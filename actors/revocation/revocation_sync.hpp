// Makes a node's list of revocations and that of the store equal.
//
// It keeps a copy of what the store has, and writes whatever the node has beyond that. So the same
// step commits a new call, repeats a failed one, and fills a store that is new or restored.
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

  /// It reads the whole list again if `lost_sessions` has changed, or a backup has been restored.
  /// With `answers_calls` it always commits, because the standby may lack what it has only read.
  /// Errors: throws `storage::error`.
  void run(storage::session& database, std::uint64_t lost_sessions, bool answers_calls);

 private:
  /// False if the store has lost the newest entry of the read before.
  [[nodiscard]] bool read(storage::session& database);
  /// False if nothing was missing.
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
