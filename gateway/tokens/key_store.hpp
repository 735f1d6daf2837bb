// Keeps the keys for tokens current while an issuer rotates them. It reloads the file or URL of the
// option `jwks` at intervals, and keeps the last good set.
//
// Runs on: any thread. With `jwks` it has a thread of its own.
#pragma once

#include "gateway/outbound/http_client.hpp"
#include "gateway/tokens/key_set.hpp"
#include "gossamer/tokens.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace gossamer::tokens {

class key_store {
 public:
  static constexpr seconds reload_interval{300};
  /// The least time between reloads for unknown keys, and the pause after a failed load.
  static constexpr seconds retry_interval{10};
  static constexpr std::size_t waiting_max = 10'000;
  static constexpr std::size_t deferred_ids_max = 256;

  /// Makes a store and starts its thread. The thread ends with the last copy of the returned
  /// pointer, which a handler of `reload` may own.
  /// Errors: throws std::invalid_argument if `jwks` is a bad file.
  [[nodiscard]] static std::shared_ptr<key_store> start(token_options settings);
  /// Use `start` instead. This constructor is public only for std::make_shared.
  explicit key_store(token_options settings);

  [[nodiscard]] static const key_store& of(const token_checker& checker) { return *checker.keys_; }

  /// Returns true once a load has succeeded, or if there is no `jwks`.
  [[nodiscard]] bool has_loaded() const { return has_loaded_ || options_.jwks.empty(); }
  [[nodiscard]] const token_options& options() const { return options_; }
  [[nodiscard]] std::shared_ptr<const key_set> keys() const;
  /// Reloads the keys, because a token names a key that the set lacks. Calls `done(true)` after the
  /// reload, and `done(false)` if it fails or must be deferred. If a reload has succeeded since
  /// this `key_id` was last deferred, the answer is true at once; otherwise only one client in each
  /// interval would learn that its key is retired. Call it only if there is a `jwks`.
  void reload(const std::string& key_id, std::function<void(bool)> done);
  /// Logs, only at the first call, that a token was refused because the options have no audience.
  void warn_of_unset_audience();

 private:
  void work();
  void stop();
  /// Errors: throws std::runtime_error with the reason.
  void load();
  [[nodiscard]] std::string download();

  const token_options options_;
  std::optional<outbound::http_client> http_;
  std::atomic<bool> is_stopping_{false};
  std::atomic<bool> has_loaded_{false};
  std::atomic<bool> has_warned_of_audience_{false};

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<const key_set> keys_;
  std::vector<std::function<void(bool)>> waiting_;
  bool is_loading_ = false;
  time_point next_request_{};
  /// The key ids for which `reload` was deferred since the last load.
  std::set<std::string> deferred_ids_;
  /// The key ids that were deferred before the last load, if that load has succeeded.
  std::set<std::string> retired_ids_;

  std::thread thread_;
};

}  // namespace gossamer::tokens
