// Remembers the API requests that had an `Idempotency-Key`.
//
// A key belongs to one of `tables_count` entities, each with such a table as its state. So every
// node finds it, and it survives a roll and a crash. A request claims its key, runs, and then
// settles it.
//
// Pure. Times are milliseconds since 1970, because the state moves between machines.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

/// Digests of the key, and of the route with the body.
struct request_identity {
  std::uint64_t key_high = 0;
  std::uint64_t key_low = 0;
  std::uint64_t content = 0;
};
BOOST_DESCRIBE_STRUCT(request_identity, (), (key_high, key_low, content))

[[nodiscard]] request_identity identify(std::string_view key, std::string_view route,
                                        std::string_view body);

enum class claim_result : std::uint8_t { granted, replayed, key_reused, in_progress };
BOOST_DESCRIBE_ENUM(claim_result, granted, replayed, key_reused, in_progress)

struct remembered_request {
  request_identity id;
  std::int64_t until = 0;
  bool is_done = false;
};
BOOST_DESCRIBE_STRUCT(remembered_request, (), (id, until, is_done))

struct idempotency_table {
  /// Each change copies its whole table, so the tables are many and small.
  static constexpr std::size_t tables_count = 16'384;
  /// Each table holds its part of the newest 100,000 keys, and more in a large cluster.
  static constexpr std::size_t keys_min = 24;
  static constexpr std::size_t keys_per_node = 8;
  static constexpr std::int64_t remembered_ms = 300'000;
  /// A claim of a node that has crashed ends after this time.
  static constexpr std::int64_t claimed_ms = 10'000;

  [[nodiscard]] static std::string name_for(const request_identity& id) {
    return "t" + std::to_string(id.key_low % tables_count);
  }
  /// Reserves the key if it is free, and forgets the oldest keys beyond `keys_max`.
  [[nodiscard]] claim_result claim(const request_identity& id, std::size_t keys_max,
                                   std::int64_t now);
  /// Remembers the key of a request that has succeeded, or frees the key of one that has failed.
  void settle(const request_identity& id, bool has_succeeded, std::int64_t now);

  std::vector<remembered_request> requests;  // The oldest request comes first.
};
BOOST_DESCRIBE_STRUCT(idempotency_table, (), (requests))

}  // namespace gossamer::backend
