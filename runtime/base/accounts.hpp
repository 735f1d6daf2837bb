// Decides who loses when a resource that all clients share runs out: the account that holds most
// loses first. An account is a user, or else a client address; see docs/reference/fairness.md.
//
// Pure.
#pragma once

#include "gossamer/account_id.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace gossamer {

using detail::account_id;

[[nodiscard]] account_id user_account(std::string_view user);
/// Returns the account of an IP address of 4 or 16 bytes, or the default account for an empty span.
/// An IPv6 address counts as its /64, because one host can use that whole range.
[[nodiscard]] account_id address_account(std::span<const std::uint8_t> address);
/// Returns the account of an IP address in text form, or the default account for other text.
[[nodiscard]] account_id address_account(std::string_view address);
[[nodiscard]] inline bool is_user(account_id account) {
  return (static_cast<std::uint64_t>(account) & 1U) != 0;
}

/// The amount of a resource that one connection or session holds.
struct holding {
  account_id account{};
  std::size_t amount = 0;
  std::uint64_t rank = 0;
  bool is_stalled = false;
  /// The caller's pointer to the connection or session. It is not used here.
  void* holder = nullptr;
};

/// Returns the indexes of the holdings to evict, in order, so that at most `total_max` is left.
/// Each evicted holding belongs to the account that has most at that point. Within an account,
/// stalled holdings go first, and then the holdings of the highest rank. An account with at most
/// `account_min` loses nothing.
[[nodiscard]] std::vector<std::size_t> choose_evictions(std::span<const holding> holdings,
                                                        std::size_t total_max,
                                                        std::size_t account_min = 0);

}  // namespace gossamer
