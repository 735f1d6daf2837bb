// Bounds the bytes that wait in several queues, and the share of each. Any thread. Copies share the
// sum.
#pragma once

#include "runtime/base/accounts.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <unordered_map>

namespace gossamer::backend {

class byte_budget {
 public:
  /// What an item costs beyond its text: callbacks, a coroutine and its places in queues.
  static constexpr std::size_t overhead_bytes = 1024;
  /// A socket may hold so many times the bytes that are still free. So it has most of the budget
  /// while it is alone, sockets that keep sending get equal shares, and room remains for the
  /// others.
  static constexpr std::size_t share_per_free_byte = 7;
  /// The same for an account. It is higher, so that one socket leaves room for the others of its
  /// account.
  static constexpr std::size_t account_share_per_free_byte = 31;
  /// The last sixteenth of the budget is not for sockets that hold more than this.
  static constexpr std::size_t small_share_bytes = 16U << 10U;

  /// The bytes of one socket. Its items keep it alive.
  using share = std::shared_ptr<std::size_t>;

  explicit byte_budget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Counts an item while the result lives. It is null if the sum would pass the bound, or the
  /// account or the socket its share.
  [[nodiscard]] std::shared_ptr<void> reserve(std::size_t size_bytes, account_id account,
                                              const share& socket_share = nullptr) const {
    return reserve(size_bytes + overhead_bytes, account, socket_share, false);
  }
  /// Optional items must also fit into half of the bound, which they share by the same rule.
  [[nodiscard]] std::shared_ptr<void> reserve_optional(std::size_t size_bytes,
                                                       account_id account) const {
    return reserve(size_bytes + overhead_bytes, account, nullptr, true);
  }

 private:
  struct usage {
    std::size_t bytes = 0;
    std::unordered_map<account_id, std::size_t> by_account;

    [[nodiscard]] bool fits(std::size_t cost, account_id account, std::size_t bytes_max) const;
    /// A negative amount is given modulo 2^64.
    void add(std::size_t amount, account_id account);
  };
  struct totals {
    std::mutex mutex;  // also of all shares
    usage total;
    usage optional;
  };

  [[nodiscard]] std::shared_ptr<void> reserve(std::size_t cost, account_id account,
                                              const share& socket_share, bool is_optional) const;

  std::size_t bytes_max_;
  std::shared_ptr<totals> totals_ = std::make_shared<totals>();
};

}  // namespace gossamer::backend
