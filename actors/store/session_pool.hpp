// The sessions of a server with its database.
//
// After a lost connection only `probe` tries the database, so that other work fails quickly instead
// of waiting for one timeout after the other.
//
// Runs on: any thread; `use` and `probe` block. Limits: one session for each thread that uses it.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/store/database.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace gossamer::detail {

struct store_status {
  bool is_up = false;
  std::uint64_t queries = 0;
  std::uint64_t errors = 0;
  /// A database that has been restored has ended its sessions.
  std::uint64_t lost_sessions = 0;
  /// The database's clock is at least so many microseconds ahead of this node's.
  std::int64_t clock_lead = 0;
};

class session_pool {
 public:
  using work = std::function<void(storage::session&)>;

  session_pool(std::shared_ptr<database> target, logger log)
      : database_(std::move(target)), log_(std::move(log)) {}

  /// Errors: throws `storage::error`, and logs it at a bounded rate.
  void use(const work& what);
  /// Finds out whether the database can be used.
  void probe();
  /// The store is that of the cluster, or is not. `use` fails unless it is.
  void set_admitted(bool is_admitted);
  /// Ends the idle sessions.
  void clear();
  [[nodiscard]] store_status status() const;

 private:
  [[nodiscard]] std::unique_ptr<storage::session> take_idle();
  void run(const work& what);
  void note(const storage::error& failed);

  const std::shared_ptr<database> database_;
  const logger log_;
  log_limiter log_limiter_;

  mutable std::mutex mutex_;  // guards the members below
  std::condition_variable changed_;
  std::vector<std::unique_ptr<storage::session>> idle_;
  store_status status_;
  std::optional<storage::error> outage_;
  time_point outage_began_ = clock::now();
  std::optional<bool> is_admitted_;
  std::deque<std::int64_t> clock_leads_;
};

}  // namespace gossamer::detail
