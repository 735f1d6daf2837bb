// `task<T>` lets handlers and middleware be coroutines. The operations that they await return it
// too.
//
// A task starts when it is awaited, or when a handler has returned it. It runs on the lane of its
// socket and continues there after each `co_await` of a gossamer operation. It ends with a value or
// an exception, which the awaiting coroutine gets. If an operation can never complete because the
// server has stopped, the waiting task is destroyed: it frees what it holds, and nothing after the
// `co_await` runs.
#pragma once

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

namespace gossamer {

template <class T = void>
class task;

namespace detail {

template <class T, class Done, class Failed>
void start(std::shared_ptr<const void> keep_alive, task<T> work, Done done, Failed on_error);

// Resumes the awaiting coroutine, if there is one, when the task has ended.
struct task_final {
  bool await_ready() const noexcept { return false; }
  template <class Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> coroutine) const noexcept {
    const auto next = coroutine.promise().continuation;
    return next ? next : std::noop_coroutine();
  }
  void await_resume() const noexcept {}
};

/// Returns the outermost of the coroutines that wait for `coroutine`. Destroying that root destroys
/// the whole chain. Returns null if the root belongs to another library.
template <class Promise>
std::coroutine_handle<> root_of(std::coroutine_handle<Promise> coroutine) noexcept {
  if constexpr (requires { coroutine.promise().root; }) {
    return coroutine.promise().root;
  } else {
    return nullptr;
  }
}

class entity_run;

struct task_promise_base {
  std::coroutine_handle<> continuation;
  std::coroutine_handle<> root;  // The outermost waiting coroutine; see root_of.
  /// The running handler of an entity that waits for this task, if any.
  entity_run* within = nullptr;
  std::exception_ptr failure;
  std::suspend_always initial_suspend() const noexcept { return {}; }
  task_final final_suspend() const noexcept { return {}; }
  void unhandled_exception() noexcept { failure = std::current_exception(); }
};

template <class T>
struct task_promise : task_promise_base {
  std::optional<T> value;
  task<T> get_return_object() noexcept;
  template <class U>
  void return_value(U&& returned) {
    value.emplace(std::forward<U>(returned));
  }
  T take() {
    if (failure) std::rethrow_exception(failure);
    return std::move(*value);
  }
};

template <>
struct task_promise<void> : task_promise_base {
  task<void> get_return_object() noexcept;
  void return_void() const noexcept {}
  void take() const {
    if (failure) std::rethrow_exception(failure);
  }
};

}  // namespace detail

/// A coroutine that starts when it is awaited and ends with a T. Move-only. Destroying the task
/// destroys the coroutine.
template <class T>
class [[nodiscard]] task {
 public:
  using promise_type = detail::task_promise<T>;
  using value_type = T;

  explicit task(std::coroutine_handle<promise_type> coroutine) noexcept : coroutine_(coroutine) {}
  task(task&& other) noexcept : coroutine_(std::exchange(other.coroutine_, nullptr)) {}
  task& operator=(task&& other) noexcept {
    std::swap(coroutine_, other.coroutine_);
    return *this;
  }
  task(const task&) = delete;
  task& operator=(const task&) = delete;
  ~task() {
    if (coroutine_) coroutine_.destroy();
  }

  bool await_ready() const noexcept { return false; }
  template <class Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> awaiting) noexcept {
    coroutine_.promise().continuation = awaiting;
    coroutine_.promise().root = detail::root_of(awaiting);
    if constexpr (std::is_base_of_v<detail::task_promise_base, Promise>)
      coroutine_.promise().within = awaiting.promise().within;
    return coroutine_;
  }
  T await_resume() { return coroutine_.promise().take(); }

  /// Runs the task, holds `keep_alive` until the task has ended, and passes an exception to
  /// `on_error`. Libraries find this function by argument-dependent lookup, so they need not
  /// include this header.
  template <class Failed>
  friend void run_detached(task work, std::shared_ptr<const void> keep_alive, Failed on_error) {
    detail::start(
        std::move(keep_alive), std::move(work), [](const auto&...) {}, std::move(on_error));
  }

 private:
  std::coroutine_handle<promise_type> coroutine_;
};

namespace detail {

template <class T>
task<T> task_promise<T>::get_return_object() noexcept {
  return task<T>(std::coroutine_handle<task_promise<T>>::from_promise(*this));
}
inline task<void> task_promise<void>::get_return_object() noexcept {
  return task<void>(std::coroutine_handle<task_promise<void>>::from_promise(*this));
}

// A coroutine that frees itself at its end. It may be destroyed while it waits. Its caller starts
// it, because g++ 16 changes a plain counter in the frame when the creating call returns. A
// coroutine that began within that call could by then be ending on another thread.
struct [[nodiscard]] detached_coroutine {
  std::coroutine_handle<> handle;
  struct promise_type {
    std::coroutine_handle<> root = std::coroutine_handle<promise_type>::from_promise(*this);
    detached_coroutine get_return_object() const noexcept { return {root}; }
    std::suspend_always initial_suspend() const noexcept { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const noexcept {}
    [[noreturn]] void unhandled_exception() const noexcept { std::terminate(); }
  };
};

/// A coroutine, together with the objects that must outlive it. `keep_alive` owns these: the
/// function object with its captures, and the arguments.
template <class T>
struct owning_task {
  std::shared_ptr<const void> keep_alive;
  task<T> work;
};

template <class T, class Done, class Failed>
detached_coroutine run_to_end(owning_task<T> job, Done done, Failed on_error) {
  std::exception_ptr failure;
  try {
    if constexpr (std::is_void_v<T>) {
      co_await job.work;
      done();
    } else {
      T value = co_await job.work;
      done(std::move(value));
    }
  } catch (...) {
    failure = std::current_exception();
  }
  if (failure) on_error(failure);
}

/// Runs `work` until it suspends, and holds `keep_alive` until `work` has ended. Then calls
/// `done(value)`, or `on_error(exception)`, which also gets an exception of `done` and must not
/// throw.
template <class T, class Done, class Failed>
void start(std::shared_ptr<const void> keep_alive, task<T> work, Done done, Failed on_error) {
  const detached_coroutine coroutine = run_to_end(
      owning_task<T>{std::move(keep_alive), std::move(work)}, std::move(done), std::move(on_error));
  coroutine.handle.resume();
}
template <class T, class Done, class Failed>
void start(task<T> work, Done done, Failed on_error) {
  start(nullptr, std::move(work), std::move(done), std::move(on_error));
}

template <class T>
struct is_task : std::false_type {};
template <class T>
struct is_task<task<T>> : std::true_type {};

}  // namespace detail
}  // namespace gossamer
