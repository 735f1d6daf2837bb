// Shares a server's connections to its database, the *sessions*, between threads.
//
// After a lost connection only `probe` tries the database, so that other work fails quickly instead
// of waiting for one timeout after the other.
//
// Work that finds all sessions busy waits in a queue, while another session is opened in the
// background. So a database that refuses further connections only slows the work down. The pool
// then also gives up half of its sessions for a while, because another node may have none.
//
// Runs on: any thread; `use` and `probe` block. Limits: one session for each thread that uses it,
// and one more connection while it checks the server.
#pragma once

#include "actors/handlers/blocking_pool.hpp"
#include "gossamer/log.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/store/database.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace gossamer::detail {

struct store_status {
  bool is_up = false;
  std::uint64_t queries = 0;
  std::uint64_t errors = 0;
  /// Grows whenever a session is lost, which may mean that the database has been restored.
  std::uint64_t lost_sessions = 0;
  /// The database's clock is at least this many microseconds ahead of this node's clock.
  std::int64_t clock_lead = 0;
};

class session_pool {
 public:
  using work = std::function<void(storage::session&)>;

  session_pool(std::shared_ptr<database> target, logger log)
      : database_(std::move(target)), log_(std::move(log)) {}

  /// Runs `action` with a session. Errors: throws `storage::error`, and logs it at a bounded rate.
  void use(const work& action);
  /// Finds out whether the database can be used.
  void probe();
  /// Records whether this node's store is the one that the cluster uses. If not, `use` fails.
  void set_admitted(bool is_admitted);
  /// Ends all sessions. Call it when no thread uses the pool any more.
  void close();
  [[nodiscard]] store_status status() const;

 private:
  using session_ptr = std::unique_ptr<storage::session>;

  /// Returns an idle session, or null if the pool has none at all and the caller must open one.
  /// In both cases the caller must call `release` afterwards.
  [[nodiscard]] session_ptr acquire();
  /// Returns a session to the pool. Null stands for a session that is lost.
  void release(session_ptr session);
  void shrink_to(std::size_t count);
  void drop_lost_sessions();
  void run(const work& action);
  void note_error(const storage::error& error);
  void log_new_warnings();
  // The next three functions run on the thread of `connector_`.
  void grow();
  void check_server();
  void note_refusal(const storage::error& refusal);

  const std::shared_ptr<database> database_;
  const logger log_;
  log_limiter log_limiter_;
  std::vector<std::string> warnings_;  // The warnings that are logged. Only `probe` uses them.

  mutable std::mutex mutex_;  // Guards the members below.
  std::condition_variable changed_;
  std::vector<session_ptr> idle_;
  std::size_t session_count_ = 0;  // The idle sessions and those in use.
  std::deque<std::thread::id> waiters_;
  bool is_growing_ = false;
  /// Until this time the pool adds no session, and keeps at most `limited_count_`.
  time_point limited_until_{};
  std::size_t limited_count_ = 0;
  bool is_checking_ = false;
  time_point checked_at_ = clock::now();
  store_status status_;
  std::optional<storage::error> outage_;
  time_point outage_began_ = clock::now();
  std::optional<bool> is_admitted_;
  std::deque<std::int64_t> clock_leads_;

  blocking_pool connector_{1};  // The last member, because its thread uses the other members.
};

}  // namespace gossamer::detail
