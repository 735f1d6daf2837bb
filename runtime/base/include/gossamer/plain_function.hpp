// A std::function that does not accept a coroutine.
//
// std::function<void(...)> accepts a function that returns a coroutine's task, and then discards
// the task. The coroutine never runs, without any warning. With this type such code does not
// compile.
#pragma once

#include <coroutine>
#include <cstddef>
#include <functional>
#include <type_traits>
#include <utility>

namespace gossamer {

/// True if a function that takes Args and returns R can be a coroutine.
template <class R, class... Args>
concept coroutine_result = requires { typename std::coroutine_traits<R, Args...>::promise_type; };

template <class Signature>
class plain_function;

template <class R, class... Args>
class plain_function<R(Args...)> {
 public:
  using function = std::function<R(Args...)>;

  plain_function() = default;
  plain_function(std::nullptr_t) {}  // NOLINT(google-explicit-constructor)
  template <class F>
    requires(!std::is_same_v<F, plain_function> &&
             std::is_constructible_v<function, F>)  // NOLINTNEXTLINE(google-explicit-constructor)
  plain_function(F callable) : function_(std::move(callable)) {
    static_assert(!coroutine_result<std::invoke_result_t<F&, Args...>, Args...>,
                  "gossamer: this function cannot be a coroutine, because it would never run: "
                  "start one inside it with server.after(0ms, ...)");
  }

  explicit operator bool() const { return static_cast<bool>(function_); }
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator const function&() const { return function_; }
  [[nodiscard]] const function& get() const { return function_; }

 private:
  function function_;
};

}  // namespace gossamer
