// Frees file descriptors for new clients when a server has none left, and one account holds many of
// them.
//
// That account loses its newest connections. So if thousands of real clients share an address, the
// connected clients stay, and the clients do not keep displacing each other.
//
// Runs on: its lane, except where marked. It does nothing while the server is not full.
#pragma once

#include "gateway/http/resource_ledger.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <atomic>

namespace gossamer::http {

class connection_registry;

/// The state that the connection audits of all lanes of a server share. Runs on: any thread.
struct connection_pool {
  static constexpr account_id nobody{~std::uint64_t{0}};

  std::atomic<std::size_t> capacity{0};
  /// The account that would lose a connection, as of the last audit.
  std::atomic<account_id> largest{nobody};
  resource_ledger ledger;
  log_limiter limiter;
};

class connection_audit final : private timer {
 public:
  /// The arguments must outlive the audit.
  connection_audit(connection_registry& connections, connection_pool& pool, const logger& log)
      : connections_(connections), pool_(pool), log_(log) {}

  /// Starts a few rounds of audits of the lane's connections. Runs on: any thread.
  void request();
  /// Returns how many connections the server may hold, as last seen. Runs on: any thread.
  [[nodiscard]] std::size_t capacity() const { return pool_.capacity; }

 private:
  void on_timer(time_point now) override;

  connection_registry& connections_;
  connection_pool& pool_;
  const logger& log_;
  std::atomic<int> rounds_left_{0};
};

}  // namespace gossamer::http
