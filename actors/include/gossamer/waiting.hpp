// Lets a coroutine await any function that takes a callback, or continue as a handler of another
// socket.
//
//     const int score =
//         co_await gossamer::completion<int>([&](auto done) { library.find("ada", done); });
//     if (!co_await gossamer::switch_to(target)) co_return;
//     // From here on, this is a handler of `target`.
//
// `server::sleep` and `server::blocking` wait for a time and for a function that blocks, and
// asio.hpp for operations of Boost.Asio.
#pragma once

#include "gossamer/detail/shared_work.hpp"
#include "gossamer/socket.hpp"
#include "gossamer/task.hpp"

#include <atomic>
#include <concepts>
#include <coroutine>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>
#include <variant>

namespace gossamer {

class lane;

namespace detail {

class turn_taking;

/// Continues a coroutine where it was suspended: on its lane, if it was in a callback of gossamer.
class resumption {
 public:
  /// Remembers the lane whose callback is running, if any, and whether that callback excludes
  /// others by `nsp::single_lane`. The packet that the callback serves counts as unfinished work
  /// for as long as this object exists.
  resumption();
  /// Runs `proceed` on the remembered lane, at once if the caller is a callback of that lane.
  /// Without a remembered lane, runs it on the calling thread. A lane that has ended destroys
  /// `proceed` without running it.
  /// Runs on: any thread, also after the server's end.
  void run(std::function<void()> proceed) const;

 private:
  std::shared_ptr<lane> lane_;
  turn_taking* turns_ = nullptr;  // Only `lane_` uses this pointer.
  shared_work work_;
};

/// Runs a function inside an actor, or destroys it if the actor has ended. Runs on: any thread.
using actor_runner = std::function<void(std::function<void()>)>;
/// Returns null unless `root` is the outermost coroutine of an actor's handler that is running now.
[[nodiscard]] actor_runner runner_of(std::coroutine_handle<> root);

/// Holds a waiting coroutine. Unless `resume` or `forget` is called, the destructor destroys the
/// coroutine and all coroutines that wait for it.
class suspended_coroutine {
 public:
  suspended_coroutine(std::coroutine_handle<> waiting, std::coroutine_handle<> root)
      : waiting_(waiting), root_(root) {}
  suspended_coroutine(const suspended_coroutine&) = delete;
  suspended_coroutine& operator=(const suspended_coroutine&) = delete;
  ~suspended_coroutine() {
    if (const auto root = root_.exchange(nullptr)) root.destroy();
  }
  void resume() {
    root_ = nullptr;
    if (const auto waiting = waiting_.exchange(nullptr)) waiting.resume();
  }
  /// Lets go of the coroutine without resuming or destroying it, as when its owner has destroyed
  /// it.
  void forget() noexcept {
    root_ = nullptr;
    waiting_ = nullptr;
  }

 private:
  std::atomic<std::coroutine_handle<>> waiting_;
  /// The outermost waiting coroutine. Null if that belongs to another library, which destroys it.
  std::atomic<std::coroutine_handle<>> root_;
};

template <class T>
struct callback_of {
  using type = std::function<void(T)>;
};
template <>
struct callback_of<void> {
  using type = std::function<void()>;
};

}  // namespace detail

/// Awaits the T that a callback brings. It calls `begin(done)`, and continues when somebody calls
/// `done(value)`, or `done()` without a T. That call may come at once or later, on any thread; only
/// the first call counts. A handler's coroutine continues on its lane, or inside its actor.
///
/// If all copies of `done` are destroyed without a call, the coroutine and all coroutines that wait
/// for it are destroyed on that lane. If the lane has ended, they are destroyed on the thread that
/// calls or destroys `done`. The owner of the coroutine may destroy it while it waits, on the
/// thread where it would continue.
template <class T = void>
class [[nodiscard]] completion {
 public:
  using callback = typename detail::callback_of<T>::type;
  template <std::invocable<callback> Begin>
  explicit completion(Begin&& begin) : begin_(std::forward<Begin>(begin)) {}  // NOLINT: no copy
  completion(const completion&) = delete;
  completion& operator=(const completion&) = delete;
  ~completion() { shared_->forget(); }

  bool await_ready() const noexcept { return false; }
  template <class Promise>
  bool await_suspend(std::coroutine_handle<Promise> waiting) {
    const auto shared = shared_;  // `*this` may be destroyed before this function returns.
    auto begin = std::move(begin_);
    shared->actor = detail::runner_of(detail::root_of(waiting));
    {
      const auto shared_promise = std::make_shared<promise>(shared);
      begin([shared_promise](auto&&... value) {
        shared_promise->target->deliver(stored(std::forward<decltype(value)>(value)...));
      });
    }
    return shared->suspend(
        std::make_shared<detail::suspended_coroutine>(waiting, detail::root_of(waiting)));
  }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return std::move(*shared_->value);
  }

 private:
  using stored = std::conditional_t<std::is_void_v<T>, std::monostate, T>;
  struct state {
    std::mutex mutex;
    std::optional<stored> value;
    bool abandoned = false;  // True once all copies of the callback are destroyed.
    bool forgotten = false;  // True once the `completion` is destroyed.
    std::shared_ptr<detail::suspended_coroutine> waiting;
    /// Lets `forget` reach the coroutine also after `waiting` has been passed to the lane.
    std::weak_ptr<detail::suspended_coroutine> resumed_later;
    const detail::resumption home;
    detail::actor_runner actor;  // If set, it takes the place of `home`.

    void run(std::function<void()> proceed) const {
      actor ? actor(std::move(proceed)) : home.run(std::move(proceed));
    }
    void deliver(stored delivered) {
      std::shared_ptr<detail::suspended_coroutine> coroutine;
      {
        const std::lock_guard lock(mutex);
        if (value) return;
        value.emplace(std::move(delivered));
        coroutine = std::move(waiting);
      }
      if (coroutine) run([coroutine = std::move(coroutine)] { coroutine->resume(); });
    }
    // Keeps the coroutine until the value arrives. Returns false if the value is already there, so
    // that the coroutine goes on. Destroys the coroutine if no callback is left to resume it.
    bool suspend(std::shared_ptr<detail::suspended_coroutine> coroutine) {
      const std::lock_guard lock(mutex);
      if (value || forgotten) {
        coroutine->forget();
        return forgotten;
      }
      resumed_later = coroutine;
      if (!abandoned) waiting = std::move(coroutine);
      return true;
    }
    void forget() {
      std::shared_ptr<detail::suspended_coroutine> coroutine;
      {
        const std::lock_guard lock(mutex);
        forgotten = true;
        coroutine = resumed_later.lock();
        waiting = nullptr;  // As the last owner, it would destroy the coroutine a second time.
      }
      if (coroutine) coroutine->forget();
    }
    void abandon() {
      std::shared_ptr<detail::suspended_coroutine> coroutine;
      {
        const std::lock_guard lock(mutex);
        abandoned = true;
        coroutine = std::move(waiting);
      }
      if (coroutine) run([last = std::move(coroutine)]() mutable { last = nullptr; });
    }
  };
  // All copies of the callback share this object, so its destructor notices when none is left.
  struct promise {
    explicit promise(std::shared_ptr<state> shared) : target(std::move(shared)) {}
    promise(const promise&) = delete;
    promise& operator=(const promise&) = delete;
    ~promise() { target->abandon(); }
    std::shared_ptr<state> target;
  };

  std::move_only_function<void(callback)> begin_;
  std::shared_ptr<state> shared_ = std::make_shared<state>();
};

/// `co_await switch_to(target)` continues as a handler of that socket: on its lane, where the
/// socket's methods marked *lane* work. The result is false if the socket is gone; the coroutine
/// may then stay on its present thread.
/// Errors: throws std::logic_error in the handler of an actor, which must stay inside its actor.
class [[nodiscard]] switch_to {
 public:
  explicit switch_to(const socket& target) : target_(target.ref()) {}
  switch_to(const switch_to&) = delete;
  switch_to& operator=(const switch_to&) = delete;
  ~switch_to() {
    if (const auto coroutine = suspended_.lock()) coroutine->forget();
  }

  bool await_ready() {
    const auto is_present = detail::is_visiting(target_);
    is_there_ = std::make_shared<bool>(is_present.value_or(false));
    return is_present.has_value();
  }
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> waiting) {
    if (detail::runner_of(detail::root_of(waiting)))
      throw std::logic_error("gossamer: an actor's handler cannot switch_to a socket");
    auto coroutine =
        std::make_shared<detail::suspended_coroutine>(waiting, detail::root_of(waiting));
    suspended_ = coroutine;
    // `*this` may be destroyed before `visit` returns.
    detail::visit(target_, [coroutine = std::move(coroutine), answer = is_there_](bool is_there) {
      *answer = is_there;
      coroutine->resume();
    });
  }
  [[nodiscard]] bool await_resume() const { return *is_there_; }

 private:
  const detail::socket_ref target_;
  std::weak_ptr<detail::suspended_coroutine> suspended_;
  std::shared_ptr<bool> is_there_;
};

}  // namespace gossamer
