// Chooses the connections to evict when a shared resource runs out. An account is a user or a
// client address, as a hash whose lowest bit is 1 for a user. A holding is what one connection or
// session uses of the resource.
#include "runtime/base/accounts.hpp"

#include "runtime/base/siphash.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <numeric>
#include <string>
#include <tuple>

namespace gossamer {

account_id user_account(std::string_view user) {
  return account_id{siphash({}, user) | 1U};
}

account_id address_account(std::span<const std::uint8_t> address) {
  if (address.empty()) return {};
  const std::string_view prefix(reinterpret_cast<const char*>(address.data()),
                                std::min<std::size_t>(address.size(), 8));
  return account_id{siphash({}, prefix) << 1U};
}

account_id address_account(std::string_view address) {
  const bool is_ipv6 = address.contains(':');
  std::array<std::uint8_t, 16> octets{};
  if (::inet_pton(is_ipv6 ? AF_INET6 : AF_INET, std::string(address).c_str(), octets.data()) != 1)
    return {};
  return address_account(std::span(octets).first(is_ipv6 ? 16 : 4));
}

std::vector<std::size_t> choose_evictions(std::span<const holding> holdings, std::size_t total_max,
                                          std::size_t account_min) {
  std::vector<std::size_t> order(holdings.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [holdings](std::size_t i) {
    return std::tie(holdings[i].account, holdings[i].is_stalled, holdings[i].rank);
  });
  // Each holding is listed with the amount that its account has left when that holding is next.
  std::vector<std::tuple<std::size_t, std::uint64_t, std::size_t>> candidates;
  std::size_t total = 0;
  for (std::size_t i = 0, account_total = 0; i < order.size(); ++i) {
    const holding& entry = holdings[order[i]];
    if (i != 0 && holdings[order[i - 1]].account != entry.account) account_total = 0;
    account_total += entry.amount;
    total += entry.amount;
    if (account_total > account_min) candidates.emplace_back(account_total, entry.rank, order[i]);
  }
  std::vector<std::size_t> evictions;
  for (std::ranges::make_heap(candidates); total > total_max && !candidates.empty();
       candidates.pop_back()) {
    std::ranges::pop_heap(candidates);
    total -= holdings[evictions.emplace_back(std::get<2>(candidates.back()))].amount;
  }
  return evictions;
}

}  // namespace gossamer
