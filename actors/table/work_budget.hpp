// Bounds the memory of *unfinished work*: what the packets and HTTP requests of clients have left
// waiting in the application. That is a coroutine that waits, an event that waits for a middleware
// or for its turn, and a request to an actor until the actor has taken it, even after its timeout.
//
//     work_scope ── makes ──> work_charge ──> work_holder ──> work_budget
//     (a handler runs)        (one packet)    (one connection) (all accounts of a server)
//
// Whatever waits keeps the packet's charge alive. Closing a connection frees none of this memory,
// so the budget refuses new packets instead of evicting clients. A packet whose handlers finish at
// once is never charged.
//
// Runs on: any thread. All objects but `work_scope` may outlive the server.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/detail/shared_work.hpp"
#include "runtime/base/accounts.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace gossamer::detail {

/// Returns the size of the arguments' text and attachments.
[[nodiscard]] inline std::size_t argument_bytes(const args_view& arguments) {
  std::size_t sum = arguments.items().size();
  for (const auto& attachment : arguments.attachments()) sum += attachment.size();
  return sum;
}

class work_budget {
 public:
  /// What a charge counts beyond its packet: coroutine frames, callbacks and places in queues.
  static constexpr std::size_t overhead_bytes = 1024;
  /// What a living connection may hold without being counted.
  static constexpr std::size_t free_bytes = 16U << 10U;
  static constexpr std::string_view refusal_text = "too much work of this client is unfinished";

  explicit work_budget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// True if any account may add `size_bytes`. It takes no lock.
  [[nodiscard]] bool is_roomy(std::size_t size_bytes) const {
    return bytes() + size_bytes <= bytes_max_ / 2;
  }
  /// True if an account may add `size_bytes` through a connection that holds `connection_bytes`.
  /// The account may hold as much as stays free, so one account gets half of the bound and several
  /// get equal shares. Small packets may use more, and those of modest connections nearly all.
  [[nodiscard]] bool admits(account_id account, std::size_t connection_bytes,
                            std::size_t size_bytes) const;
  /// True if the account holds at least half of the bound.
  [[nodiscard]] bool has_half(account_id account) const {
    return !is_roomy(0) && bytes_of(account) >= bytes_max_ / 2;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }

 private:
  friend class work_holder;
  [[nodiscard]] std::size_t bytes_of(account_id account) const;
  /// A negative amount is given modulo 2^64.
  void add(account_id account, std::size_t amount);

  const std::size_t bytes_max_;
  std::atomic<std::size_t> bytes_{0};
  mutable std::mutex mutex_;
  std::unordered_map<account_id, std::size_t> by_account_;
};

/// Adds up the charges of one connection. While the connection lives, the sum counts in whole steps
/// of `free_bytes`, so ordinary clients do not touch the budget that all threads share.
class work_holder {
 public:
  work_holder(std::shared_ptr<work_budget> budget, account_id account)
      : budget_(std::move(budget)), account_(account) {}

  [[nodiscard]] std::size_t bytes() const;
  /// Moves the sum to another account.
  void charge_to(account_id account);
  /// Counts every byte from now on, so that a client gains nothing by reconnecting.
  void close();

 private:
  friend class work_charge;
  /// A negative amount is given modulo 2^64.
  void add(std::size_t amount);
  void recount();

  const std::shared_ptr<work_budget> budget_;
  mutable std::mutex mutex_;
  account_id account_;
  std::size_t bytes_ = 0;
  std::size_t counted_bytes_ = 0;
  bool is_closed_ = false;
};

/// Counts some bytes for as long as it exists.
class work_charge {
 public:
  work_charge(std::shared_ptr<work_holder> holder, std::size_t size_bytes)
      : holder_(std::move(holder)), size_bytes_(size_bytes) {
    holder_->add(size_bytes_);
  }
  work_charge(const work_charge&) = delete;
  work_charge& operator=(const work_charge&) = delete;
  ~work_charge() { holder_->add(-size_bytes_); }

 private:
  const std::shared_ptr<work_holder> holder_;
  const std::size_t size_bytes_;
};

/// Tells `current_work` on whose behalf this thread runs, for the lifetime of this object. Scopes
/// may nest.
class work_scope {
 public:
  /// Begins the work for a packet. `source.holder_of_work()` is called only if something waits.
  template <class Source>
  work_scope(Source& source, std::size_t size_bytes)
      : source_(&source),
        holder_of_([](void* object) { return static_cast<Source*>(object)->holder_of_work(); }),
        size_bytes_(size_bytes) {}
  /// Continues the work of a charge, which may be null.
  explicit work_scope(shared_work work) : work_(std::move(work)) {}
  work_scope(const work_scope&) = delete;
  work_scope& operator=(const work_scope&) = delete;
  ~work_scope() { innermost() = outer_; }

 private:
  friend shared_work current_work();
  static work_scope*& innermost() noexcept {
    static thread_local work_scope* scope = nullptr;
    return scope;
  }

  work_scope* const outer_ = std::exchange(innermost(), this);
  void* source_ = nullptr;
  std::shared_ptr<work_holder> (*holder_of_)(void*) = nullptr;
  std::size_t size_bytes_ = 0;
  mutable shared_work work_;
};

}  // namespace gossamer::detail
