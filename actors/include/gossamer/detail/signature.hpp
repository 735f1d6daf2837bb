// The parameters and the result of a program's function.
#pragma once

#include <type_traits>

namespace gossamer::detail {

template <class F>
concept one_function = requires {
  &F::operator();
};

/// Names types. Unlike a std::tuple of them, it costs the compiler nothing.
template <class...>
struct types {};

/// The parameters of a handler.
template <class F>
struct signature {
  static_assert(one_function<F>,
                "gossamer: the parameters of an event's handler need types: no auto, no overloads, "
                "no std::bind");
};
template <one_function F>
struct signature<F> : signature<decltype(&F::operator())> {};
template <class R, class... Ps>
struct signature<R (*)(Ps...)> {
  using parameters = types<std::decay_t<Ps>...>;
  using result = R;
};
template <class R, class... Ps>
struct signature<R (*)(Ps...) noexcept> : signature<R (*)(Ps...)> {};
template <class R, class C, class... Ps>
struct signature<R (C::*)(Ps...)> : signature<R (*)(Ps...)> {};
template <class R, class C, class... Ps>
struct signature<R (C::*)(Ps...) const> : signature<R (*)(Ps...)> {};
template <class R, class C, class... Ps>
struct signature<R (C::*)(Ps...) noexcept> : signature<R (*)(Ps...)> {};
template <class R, class C, class... Ps>
struct signature<R (C::*)(Ps...) const noexcept> : signature<R (*)(Ps...)> {};

}  // namespace gossamer::detail
