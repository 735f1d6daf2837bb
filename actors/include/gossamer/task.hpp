// `task<T>` lets handlers and middleware be coroutines. The operations that they await return it
// too.
//
// A task starts when it is awaited, or when a handler has returned it. It runs on the lane of its
// socket and continues there after each `co_await` of a gossamer operation. It ends with a value or
// an exception, which the awaiting coroutine gets. If an operation can never complete because the
// server has stopped, the waiting task is destroyed: it frees what it holds, and nothing after the
// `co_await` runs.
//
// g++ 12 destroys some temporaries of a `co_await` expression twice: structs made with braces, and
// lambdas that capture more than references and numbers. To await a call of gossamer with such an
// argument does not compile: give the argument or the call's result a name first. Arguments of
// other functions in the same expression cannot be checked, so do the same there. The check cannot
// tell these temporaries from other rvalues; GOSSAMER_NO_AWAIT_CHECK, defined for the whole
// program, turns it off.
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

#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13 && !defined(GOSSAMER_NO_AWAIT_CHECK)
inline constexpr bool checks_awaits = true;
#else
inline constexpr bool checks_awaits = false;
#endif

/// The kind of argument that g++ 12 may destroy twice if its call is the operand of `co_await`.
enum class await_hazard { none, aggregate, lambda };

// T is deduced from a forwarding reference. For an lvalue it is a reference type, which is
// trivially destructible, so only rvalues satisfy these concepts.
template <class T>
concept checked_rvalue = checks_awaits && !std::is_trivially_destructible_v<T>;
template <class T>
concept checked_aggregate = checked_rvalue<T> && std::is_aggregate_v<T>;

template <class... Ts>
inline constexpr await_hazard hazard_of_values = (checked_aggregate<Ts> || ...)
                                                     ? await_hazard::aggregate
                                                     : await_hazard::none;
template <class Function>
inline constexpr await_hazard hazard_of_function =
    checked_rvalue<Function> ? await_hazard::lambda : await_hazard::none;

/// Stops the compilation if awaiting the call would destroy one of its arguments twice.
template <class Awaited, await_hazard Hazard>
constexpr void check_await() {
  static_assert(Hazard != await_hazard::aggregate,
                "gossamer: g++ 12 would destroy this temporary twice: give it a name first, and "
                "use the name without std::move");
  static_assert(Hazard != await_hazard::lambda,
                "gossamer: g++ 12 would destroy this lambda twice: capture by reference, or give "
                "it a name");
}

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

/// A task that must be stored in a variable before it is awaited. By then, the temporary arguments
/// that g++ 12 would destroy twice are gone.
template <class T, await_hazard Hazard>
struct [[nodiscard]] named_task : task<T> {
  named_task(task<T> work) noexcept : task<T>(std::move(work)) {}  // NOLINT: from a return value
};
template <class T, await_hazard Hazard>
task<T> operator co_await(named_task<T, Hazard>& work) {
  return std::move(work);
}
template <class T, await_hazard Hazard>
task<T> operator co_await(named_task<T, Hazard>&& work) {
  check_await<T, Hazard>();
  return std::move(work);
}
template <class T, await_hazard Hazard>
struct is_task<named_task<T, Hazard>> : std::true_type {};

template <class T, await_hazard Hazard>
using checked_task =
    std::conditional_t<Hazard == await_hazard::none, task<T>, named_task<T, Hazard>>;
/// The return type of a call with these arguments: task<T>, or a named_task if they are a hazard.
template <class T, class... Ts>
using task_for = checked_task<T, hazard_of_values<Ts...>>;

}  // namespace detail
}  // namespace gossamer
