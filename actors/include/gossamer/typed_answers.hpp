// Converts the answers of clients to the types that the program has asked for. Any thread.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/task.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {

/// The answers of many clients, each as a T.
template <class T>
struct typed_answers {
  static_assert(!std::is_void_v<T>, "gossamer: this event has no answer: use emit_with_ack");

  bool complete = true;  // false: answers were missing when the time ran out
  std::vector<T> responses;
  std::vector<args> malformed;       // answers that are no T
  std::vector<std::string> missing;  // nodes that are members and have not sent all answers
  std::vector<std::string> gone;     // nodes that died or left before they had
};

namespace detail {

/// The answer of a client as a T, if it is one. It is none if the program's codec throws.
template <class T>
std::optional<T> answer_in(const args& answer) try {
  if constexpr (is_values<T>::value) {
    return [&]<std::size_t... I>(std::index_sequence<I...>)->std::optional<T> {
      [[maybe_unused]] auto got =
          std::make_tuple(answer.template get<std::tuple_element_t<I, T>>(I)...);
      if (!(std::get<I>(got) && ...)) return std::nullopt;
      return T(std::move(*std::get<I>(got))...);
    }
    (std::make_index_sequence<std::tuple_size_v<T>>());
  } else {
    auto value = answer.template get<T>(0);
    if (!value) return std::nullopt;
    return std::move(*value);
  }
} catch (...) {
  return std::nullopt;
}

template <class T>
result<T> result_in(const result<args>& arrived) {
  // In place, because a T such as bool could be made from an error code.
  using boost::system::in_place_error;
  if (!arrived) return result<T>(in_place_error, arrived.error());
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    auto value = answer_in<T>(*arrived);
    if (!value) return result<T>(in_place_error, make_error_code(errc::bad_arguments));
    return result<T>(boost::system::in_place_value, std::move(*value));
  }
}

template <class T>
task<result<T>> as_typed(task<result<args>> answer) {
  const auto arrived = co_await answer;
  co_return result_in<T>(arrived);
}

template <class T>
task<typed_answers<T>> as_typed(task<broadcast_answers> answers) {
  auto arrived = co_await answers;
  typed_answers<T> all{
      arrived.complete, {}, {}, std::move(arrived.missing), std::move(arrived.gone)};
  for (auto& one : arrived.responses) {
    if (auto value = answer_in<T>(one)) {
      all.responses.push_back(std::move(*value));
    } else {
      all.malformed.push_back(std::move(one));
    }
  }
  co_return all;
}

}  // namespace detail
}  // namespace gossamer
