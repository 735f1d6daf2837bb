// Typed events, which let the compiler check emits and handlers. A typed event ties an event's name
// to the types of its arguments and of its ack.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

namespace gossamer {

/// An event whose arguments and ack have types. Write it as `event<...>`.
template <class Answer, class... Arguments>
struct typed_event {
  std::string_view name;
  using arguments_type = std::tuple<Arguments...>;
  /// The type of the first argument, or void if the event has no arguments.
  using argument_type = std::tuple_element_t<0, std::tuple<Arguments..., void>>;
  using answer_type = Answer;  // It is void if the event has no ack.
};

namespace detail {
template <class Argument, class Answer>
struct event_shorthand {
  using type = typed_event<Answer, Argument>;
};
template <class Answer>
struct event_shorthand<void, Answer> {
  using type = typed_event<Answer>;
};
template <class Answer, class... Arguments>
struct event_shorthand<Answer(Arguments...), void> {
  using type = typed_event<Answer, std::decay_t<Arguments>...>;
};
}  // namespace detail

/// `event<place_order, placed>` has an argument and an ack, `event<news>` only an argument, and
/// `event<>` neither. With more arguments it is written as a function:
/// `inline constexpr gossamer::event<placed(std::string symbol, int quantity)> order{"order"};`
template <class Argument = void, class Answer = void>
using event = typename detail::event_shorthand<Argument, Answer>::type;

/// An ack with several values: `return gossamer::values(2, std::string("left"));`.
template <class... Ts>
struct values : std::tuple<Ts...> {
  using tuple = std::tuple<Ts...>;
  using tuple::tuple;
};
template <class... Ts>
values(Ts...) -> values<Ts...>;

namespace detail {
template <class T>
struct is_values : std::false_type {};
template <class... Ts>
struct is_values<values<Ts...>> : std::true_type {};

template <class T>
concept json_number =
    std::is_arithmetic_v<T> && !std::is_same_v<T, bool> && !std::is_same_v<T, char>;

/// True if a value of type Given has a JSON form that is valid for the type Wanted.
template <class Given, class Wanted>
struct same_in_json
    : std::bool_constant<std::is_same_v<Given, Wanted> ||
                         (std::is_same_v<Wanted, std::string> &&
                          std::is_convertible_v<Given, std::string_view> &&
                          !std::is_null_pointer_v<Given>) ||
                         (json_number<Given> && json_number<Wanted> &&
                          (std::is_integral_v<Given> || std::is_floating_point_v<Wanted>))> {};
template <class Given, class Wanted>
  requires(!std::is_same_v<Given, std::optional<Wanted>>)
struct same_in_json<Given, std::optional<Wanted>>
    : std::bool_constant<std::is_null_pointer_v<Given> || std::is_same_v<Given, std::nullopt_t> ||
                         same_in_json<Given, Wanted>::value> {};
template <class Given, class... Wanted>
struct same_in_json<Given, std::variant<Wanted...>>
    : std::disjunction<std::is_same<Given, std::variant<Wanted...>>,
                       same_in_json<Given, Wanted>...> {};
template <class... Given, class... Wanted>
  requires(sizeof...(Given) == sizeof...(Wanted) &&
           !std::is_same_v<values<Given...>, values<Wanted...>>)
struct same_in_json<values<Given...>, values<Wanted...>>
    : std::bool_constant<(same_in_json<Given, Wanted>::value && ...)> {};

/// True if an ack with these values is an Answer.
template <class Answer, class... Given>
constexpr bool is_answer() {
  if constexpr (std::is_void_v<Answer>) {
    return sizeof...(Given) == 0;
  } else {
    using expected_values = std::conditional_t<is_values<Answer>::value, Answer, values<Answer>>;
    return same_in_json<values<Given...>, expected_values>::value;
  }
}

/// Compiles only if these values suit the event.
template <class... Given, class Answer, class... Arguments>
constexpr void check_values(const typed_event<Answer, Arguments...>&) {
  if constexpr (sizeof...(Given) != sizeof...(Arguments)) {
    static_assert(sizeof...(Given) == sizeof...(Arguments),
                  "gossamer: this event has another number of arguments");
  } else {
    static_assert((same_in_json<Given, Arguments>::value && ...),
                  "gossamer: these values have other types than the event's arguments");
  }
}

template <class F>
concept one_function = requires { &F::operator(); };

/// A list of types. Unlike a std::tuple, it costs almost no compile time.
template <class...>
struct types {};

/// Finds the parameter types and the result type of a handler.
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

template <class... Ts>
struct last_of {
  using type = void;
};
template <class First, class... Rest>
struct last_of<First, Rest...> {
  using type = std::decay_t<std::tuple_element_t<sizeof...(Rest), std::tuple<First, Rest...>>>;
};
template <class... Ts>
using last_of_t = typename last_of<Ts...>::type;

template <class Tuple, class Event, std::size_t... I>
constexpr void check_first(const Event& contract, std::index_sequence<I...>) {
  check_values<std::remove_cvref_t<std::tuple_element_t<I, Tuple>>...>(contract);
}
/// Works like `check_values`, but allows one more value at the end: a callback that takes the
/// answer as a `Got`.
template <class Got, class... Given, class Answer, class... Arguments>
constexpr void check_emit(const typed_event<Answer, Arguments...>& contract) {
  using last = last_of_t<Given...>;
  if constexpr (one_function<last> || std::is_function_v<std::remove_pointer_t<last>>) {
    // The type must match exactly, because a result<double> would convert to a result<int>.
    static_assert(std::is_same_v<typename signature<last>::parameters, types<Got>>,
                  "gossamer: the callback of a typed event takes a result<Answer>; that of a "
                  "broadcast takes broadcast_answers");
  }
  if constexpr (std::is_invocable_v<last, Got>) {
    check_first<std::tuple<const Given&...>>(contract,
                                             std::make_index_sequence<sizeof...(Given) - 1>());
  } else {
    check_values<Given...>(contract);
  }
}
}  // namespace detail

}  // namespace gossamer

// These specialisations allow `auto [count, price] = answer;`.
template <class... Ts>
struct std::tuple_size<gossamer::values<Ts...>> : std::tuple_size<std::tuple<Ts...>> {};
template <std::size_t I, class... Ts>
struct std::tuple_element<I, gossamer::values<Ts...>> : std::tuple_element<I, std::tuple<Ts...>> {};
