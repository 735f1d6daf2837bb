// Limits the connections and sessions of each client address, and how often it may begin a session.
//
// An IPv6 address counts as its /64, because a host can use all of it. Peers without an address, on
// Unix sockets, have no limit.
//
// Runs on: any thread. Time is an argument.
// Limits: an address is counted only while it has a connection or a session. Handshake rates are
// remembered for `rates_max` addresses. A new address replaces the address in its row of the table
// that is furthest from the rate limit.
#pragma once

#include "gossamer/http/peer_address.hpp"
#include "runtime/base/rate_limit.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

namespace gossamer::http {

class address_limits {
 public:
  static constexpr std::size_t rates_max = 65'536;
  struct settings {
    std::size_t sessions_max = 0;  // With 0, neither sessions nor connections are limited.
    std::size_t handshakes_per_second_max = 0;
    /// Must be unpredictable, so that clients cannot choose addresses whose hashes collide.
    std::uint64_t seed = 0;
  };
  struct stats {
    std::uint64_t connections_refused = 0, sessions_refused = 0, handshakes_refused = 0;
    std::size_t addresses = 0;  // The number of addresses with a connection or a session.
    std::size_t rates = 0;      // The number of entries in the table of rates, used or not.
  };
  explicit address_limits(const settings& config);

  /// The limit on the connections of one address. A client that upgrades has three TCP connections,
  /// and a browser opens six for a page.
  [[nodiscard]] std::size_t connections_max() const { return 3 * sessions_max_ + 6; }
  /// Counts a TCP connection, even beyond the limit. Returns false if it `is_new` and exceeds the
  /// limit.
  [[nodiscard]] bool open_connection(const peer_address& address, bool is_new);
  void close_connection(const peer_address& address);

  /// Counts a session. If a limit refuses the session, returns how long its client should wait.
  [[nodiscard]] std::optional<seconds> open_session(const peer_address& address, time_point now);
  void close_session(const peer_address& address);

  [[nodiscard]] stats current_stats() const;

 private:
  struct counts {
    std::uint32_t connections = 0, sessions = 0;
  };
  struct rate {
    std::uint64_t key = 0;
    time_point state{};
  };
  [[nodiscard]] std::uint64_t key_of(const peer_address& address) const;
  [[nodiscard]] bool spends_handshake(std::uint64_t key, time_point now);
  void subtract(const peer_address& address, std::uint32_t counts::* counter);

  const std::size_t sessions_max_;
  const rate_limit handshakes_;
  const std::uint64_t seed_;
  mutable std::mutex mutex_;
  std::unordered_map<std::uint64_t, counts> open_;
  std::vector<std::array<rate, 4>> rates_;  // A hash table with rows of four entries.
  stats refusal_counts_;
};

}  // namespace gossamer::http
