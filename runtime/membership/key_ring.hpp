// Lets a running cluster change its key. The primary key encrypts (seals) datagrams, and any key of
// the ring may decrypt them.
//
// To change the key of a running cluster, `add` the new key, `use` it, and `remove` the old one.
// Finish each step on all nodes before the next.
//
// Limits: `keys_max` keys.
// Errors: `errc::ring_full`, `errc::unknown_key`, `errc::key_in_use`.
#pragma once

#include "runtime/membership/aead.hpp"
#include "runtime/membership/errc.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace gossamer::membership {

class key_ring {
 public:
  static constexpr std::size_t keys_max = 8;

  key_ring() = default;
  explicit key_ring(const aead_key& primary) : keys_{primary} {}

  [[nodiscard]] bool empty() const { return keys_.empty(); }
  /// Returns the key that seals, which is the first key. The ring must not be empty.
  [[nodiscard]] const aead_key& primary() const;
  [[nodiscard]] std::span<const aead_key> keys() const { return keys_; }

  /// Adds a key, unless the ring has it. The first key of a ring becomes its primary key.
  [[nodiscard]] result<void> add(const aead_key& key);
  /// Makes a key of the ring its primary key.
  [[nodiscard]] result<void> use(const aead_key& key);
  /// Removes a key, which must not be the primary key.
  [[nodiscard]] result<void> remove(const aead_key& key);

 private:
  std::vector<aead_key> keys_;
};

}  // namespace gossamer::membership
