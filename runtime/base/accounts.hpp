// Accounts, and the rule for a shared resource that runs out: whoever holds most loses first.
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
/// Takes 4 or 16 bytes, or none. An IPv6 address counts as its /64, because a host can use all of
/// it.
[[nodiscard]] account_id address_account(std::span<const std::uint8_t> address);
/// The same for an address as text.
[[nodiscard]] account_id address_account(std::string_view address);
[[nodiscard]] inline bool is_user(account_id account) {
  return (static_cast<std::uint64_t>(account) & 1U) != 0;
}

/// What one connection or session has of a resource.
struct holding {
  account_id account{};
  std::size_t amount = 0;
  std::uint64_t rank = 0;
  bool is_stalled = false;
  void* holder = nullptr;  // for the caller
};

/// The indexes of the holdings to evict, in order, so that at most `total_max` is left. Each one
/// belongs to the account that has most at that point. Within an account, stalled holdings go
/// first, and then those of the highest rank. An account with at most `account_min` loses nothing.
[[nodiscard]] std::vector<std::size_t> choose_evictions(std::span<const holding> holdings,
                                                        std::size_t total_max,
                                                        std::size_t account_min = 0);

}  // namespace gossamer
