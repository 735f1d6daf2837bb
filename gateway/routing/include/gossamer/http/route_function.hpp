// A function of a router: a handler, a middleware or an error handler.
//
// It has one of these forms, and may be a coroutine that returns a gossamer::task:
//
//     (request, response)          answers with `response`, or returns text, a struct, a list or an
//                                  error; other results are ignored
//     (request, response, next)    answers, or passes the request on
//     (typed parameters...)        any of routed_request, responder, route_next, handshake, error,
//                                  and the types of arguments.hpp, in any order
//
// What a function with typed parameters returns is the answer:
//
//     text                         text/plain
//     http::response               as it is
//     the responder                what was set, without a body
//     std::optional<T>             the T, or 404
//     reply<T>, outcome<T>         the T, or the error; an outcome's failure is a 400
//     admission                    passes on and attaches the value, or fails with 401
//     any other T                  JSON
//     nothing                      if it takes neither `response` nor `next`: 204 for a route's
//                                  last function, and any other passes the request on
//
// The arguments and captures of a coroutine live until it has ended.
#pragma once

#include "gossamer/event.hpp"
#include "gossamer/http/arguments.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/responder.hpp"
#include "gossamer/plain_function.hpp"

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {
class next;
}

namespace gossamer::http {

/// Returns a function that logs the exceptions of a coroutine on the calling lane.
/// Runs on: a lane.
[[nodiscard]] std::function<void(const std::exception_ptr&)> route_failure();

namespace routing {

// `threw`, `returned_nothing` and `returned` continue a request after the function that got
// `incoming` has ended in that way. Runs on: any thread.
void threw(const routed_request& incoming, const std::exception_ptr& exception) noexcept;
void returned_nothing(const routed_request& incoming);
/// Makes a responder whose copies also keep `owner` alive. `owner` must hold `incoming`.
[[nodiscard]] responder responder_of(const routed_request& incoming,
                                     const std::shared_ptr<void>& owner);
void returned(const routed_request& incoming, const admission& decision);
/// Sends the answer that `co_await next` has brought, if there is one.
void coroutine_ended(const routed_request& incoming);

template <class T>
inline constexpr bool is_result = false;
template <class T, class E>
inline constexpr bool is_result<boost::system::result<T, E>> = true;

template <class T>
inline constexpr bool is_reply = false;
template <class T>
inline constexpr bool is_reply<reply<T>> = true;
template <class T>
inline constexpr bool is_wrapper =
    (is_result<T> && !is_reply<T>) || socketio::is_optional<T>::value || detail::is_task<T>::value;
template <class T>
inline constexpr bool is_wrapper<std::vector<T>> = true;

template <class T>
void answer_with(const routed_request& incoming, responder& answer, T value) {
  if constexpr (std::is_convertible_v<T, admission>) {
    returned(incoming, std::move(value));
  } else if constexpr (std::is_same_v<T, response>) {
    answer.respond(std::move(value));
  } else if constexpr (std::is_same_v<T, responder>) {
    value.end();
  } else if constexpr (std::is_same_v<T, error>) {
    route_next{incoming}(std::move(value));
  } else if constexpr (is_result<T>) {
    if (!value) return route_next{incoming}(error(value.error()));
    if constexpr (std::is_void_v<typename T::value_type>) {
      returned_nothing(incoming);
    } else {
      answer_with(incoming, answer, std::move(*value));
    }
  } else if constexpr (socketio::is_optional<T>::value) {
    if (!value) return route_next{incoming}(error(404));
    answer_with(incoming, answer, std::move(*value));
  } else if constexpr (std::is_convertible_v<T, std::string_view> && !std::is_null_pointer_v<T>) {
    answer.send(value);
  } else {
    answer.json(to_json(value));
  }
}

/// The reference type with which an argument is passed. The request, responder, `next` and error
/// are lvalues, so that `auto&` takes them.
template <class P>
using passed = std::conditional_t<
    std::is_same_v<P, responder> || std::is_same_v<P, route_next>, P&,
    std::conditional_t<std::is_same_v<P, routed_request> || std::is_same_v<P, error>, const P&,
                       P&&>>;

template <class... Ps>
void refuse_socket_next() {
  static_assert(!(std::is_same_v<Ps, next> || ...),
                "gossamer: gossamer::next is for sockets: a route takes http::route_next");
}

template <class F, class... Ps>
  requires(std::is_same_v<Ps, next> || ...)
void call_typed(const std::shared_ptr<F>&, const routed_request&, responder&,
                detail::types<Ps...>) {
  refuse_socket_next<Ps...>();
}

template <class F, class... Ps>
void call_typed(const std::shared_ptr<F>& handler, const routed_request& incoming,
                responder& answer, detail::types<Ps...>) {
  static_assert((std::size_t{body_type<Ps>} + ... + 0) <= 1,
                "gossamer: a request has one body, but this handler takes several");
  static_assert(std::is_invocable_v<F&, passed<Ps>...>,
                "gossamer: a handler takes its parameters by value or as const references");
  using result = std::invoke_result_t<F&, passed<Ps>...>;
  const auto call = [&](Ps&... values) { return (*handler)(static_cast<passed<Ps>>(values)...); };
  constexpr bool takes_handle =
      ((std::is_same_v<Ps, responder> || std::is_same_v<Ps, route_next>) || ...);
  std::tuple<Ps...> values{source<Ps>::take(incoming, answer)...};
  if constexpr (detail::is_task<result>::value) {
    const auto kept_alive = std::make_shared<std::pair<std::shared_ptr<F>, std::tuple<Ps...>>>(
        handler, std::move(values));
    auto done = [incoming, answer](auto&&... value) mutable {
      (answer_with(incoming, answer, std::forward<decltype(value)>(value)), ...);
      if constexpr (sizeof...(value) == 0 && !takes_handle) returned_nothing(incoming);
      coroutine_ended(incoming);
    };
    detail::start(kept_alive, std::apply(call, kept_alive->second), std::move(done),
                  [incoming](const std::exception_ptr& exception) { threw(incoming, exception); });
  } else if constexpr (std::is_void_v<result>) {
    std::apply(call, values);
    if constexpr (!takes_handle) returned_nothing(incoming);
  } else {
    static_assert(!coroutine_result<result, Ps...>,
                  "gossamer: a coroutine that gossamer calls returns a gossamer::task");
    answer_with(incoming, answer, std::apply(call, values));
  }
}

/// True for the result types that count as the answer of a function `(request, response)`. Such a
/// function may return anything and answer later. So only a type counts that can hardly mean
/// anything else, and only if the function does not answer itself: see `fallback_answer`.
template <class T>
constexpr bool is_plainly_an_answer() {
  if constexpr (socketio::described_struct<T> || std::is_convertible_v<T, std::string_view> ||
                std::is_same_v<T, response> || std::is_same_v<T, error> ||
                std::is_same_v<T, boost::json::object> || std::is_same_v<T, boost::json::value>) {
    return !std::is_null_pointer_v<T>;
  } else if constexpr (is_wrapper<T>) {
    return is_plainly_an_answer<typename T::value_type>();
  } else {
    return is_reply<T>;
  }
}

template <class F>
concept answers_itself = std::is_invocable_v<F&, const routed_request&, responder&>;
template <class F>
concept has_typed_parameters =
    detail::one_function<F> || std::is_function_v<std::remove_pointer_t<F>>;

/// Holds the result of a function that may have kept its responder. The result is sent if the last
/// copy of that responder is destroyed without an answer. If the function has kept no copy, that
/// happens at once.
template <class T>
struct fallback_answer {
  explicit fallback_answer(routed_request incoming) : asked(std::move(incoming)) {}
  fallback_answer(const fallback_answer&) = delete;
  fallback_answer& operator=(const fallback_answer&) = delete;
  ~fallback_answer() {
    if (!value) return;
    try {
      responder answer = responder_of(asked, nullptr);
      answer_with(asked, answer, std::move(*value));
      coroutine_ended(asked);
    } catch (...) {
      threw(asked, std::current_exception());
    }
  }

  const routed_request asked;
  std::optional<T> value;
};

template <class F>
void call_plain(const std::shared_ptr<F>& handler, const routed_request& incoming,
                responder& answer) {
  using result = std::decay_t<std::invoke_result_t<F&, const routed_request&, responder&>>;
  if constexpr (is_plainly_an_answer<result>() && !detail::is_task<result>::value) {
    const auto fallback = std::make_shared<fallback_answer<result>>(incoming);
    responder own_responder = responder_of(incoming, fallback);
    fallback->value.emplace((*handler)(incoming, own_responder));
  } else if constexpr (is_plainly_an_answer<result>()) {
    const auto fallback = std::make_shared<fallback_answer<typename result::value_type>>(incoming);
    const auto kept_alive = std::make_shared<std::pair<std::shared_ptr<F>, responder>>(
        handler, responder_of(incoming, fallback));
    detail::start(
        kept_alive, (*handler)(fallback->asked, kept_alive->second),
        [fallback](auto value) { fallback->value.emplace(std::move(value)); },
        [incoming](const std::exception_ptr& exception) { threw(incoming, exception); });
  } else if constexpr (coroutine_result<result, const routed_request&, responder&>) {
    const auto kept_alive =
        std::make_shared<std::tuple<std::shared_ptr<F>, routed_request, responder>>(
            handler, incoming, answer);
    const std::function<void(const std::exception_ptr&)> on_error =
        [incoming](const std::exception_ptr& exception) { threw(incoming, exception); };
    run_detached((*handler)(std::get<1>(*kept_alive), std::get<2>(*kept_alive)), kept_alive,
                 on_error);
  } else {
    (*handler)(incoming, answer);
  }
}

/// The types that the `auto` parameters of a middleware or an error handler stand for.
using middleware_parameters = detail::types<routed_request, responder, route_next>;
using error_handler_parameters = detail::types<error, routed_request, responder>;
using long_error_handler_parameters = detail::types<error, routed_request, responder, route_next>;

template <class F>
concept routable = answers_itself<F> || has_typed_parameters<F> ||
                   std::is_invocable_v<F&, const routed_request&, responder&, route_next&>;

/// Says what to write instead of an F that is not `routable`.
template <class F>
void explain_mistake() {
  if constexpr (std::is_base_of_v<route_table, F>) {
    static_assert(std::is_void_v<F>,
                  "gossamer: a router is no route's function: mount it with use(path, router)");
  } else if constexpr (std::is_invocable_v<F&, const routed_request&, responder&, next&>) {
    refuse_socket_next<next, F>();
  } else if constexpr (std::is_invocable_v<F&, const error&, const routed_request&, responder&,
                                           route_next&>) {
    static_assert(
        std::is_void_v<F>,
        "gossamer: a function of (error, request, response, next) goes to on_error(function)");
  } else {
    static_assert(std::is_void_v<F>,
                  "gossamer: only (request, response) and (request, response, next) may be auto: "
                  "beside a typed parameter, write http::routed_request or http::responder&");
  }
}

}  // namespace routing

class route_function {
 public:
  template <class F, class Untyped = routing::middleware_parameters>
    requires(!std::is_same_v<F, route_function> &&
             (routing::answers_itself<F> || routing::has_typed_parameters<F> ||
              !std::is_same_v<Untyped, routing::middleware_parameters> || routing::routable<F>))
  route_function(F handler, Untyped = {})  // NOLINT(google-explicit-constructor): from a lambda
      : call_([shared_handler = std::make_shared<F>(std::move(handler))](
                  const routed_request& incoming, responder& answer) {
          if constexpr (routing::answers_itself<F>) {
            routing::call_plain(shared_handler, incoming, answer);
          } else if constexpr (routing::has_typed_parameters<F>) {
            routing::call_typed(shared_handler, incoming, answer,
                                typename detail::signature<F>::parameters());
          } else {
            routing::call_typed(shared_handler, incoming, answer, Untyped());
          }
        }) {}

  /// Turns a router, or a lambda with the wrong parameters, into a helpful compile error. A lambda
  /// is recognised by being empty or not assignable.
  template <class F>
    requires(!std::is_same_v<F, route_function> &&
             (std::is_base_of_v<route_table, F> || std::is_empty_v<F> ||
              !std::is_move_assignable_v<F>) &&
             !routing::routable<F>)
  route_function(F) {  // NOLINT: from a lambda
    routing::explain_mistake<F>();
  }

  void operator()(const routed_request& incoming, responder& answer) const {
    call_(incoming, answer);
  }

 private:
  std::function<void(const routed_request&, responder&)> call_;
};

}  // namespace gossamer::http
