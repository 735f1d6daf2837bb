// Turns a coroutine into a message handler of an actor. Applications use `exclusive` and
// `interleaved` of <gossamer/actors.hpp>.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/task.hpp"

#include <caf/delegated.hpp>
#include <caf/fwd.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace gossamer::detail {

/// Runs `work` inside the actor, and answers the actor's current message with its result.
void run_in_actor(caf::scheduled_actor& self, task<caf::message> work, bool is_exclusive);
[[nodiscard]] caf::message failure_message(const error_code& cause);

/// Converts the result of a coroutine to an answer, whose value has the type `type`.
template <class T>
struct coroutine_reply {
  using type = T;
  static caf::message from(auto&&... value) {
    return caf::make_message(std::forward<decltype(value)>(value)...);
  }
};
template <class T>
struct coroutine_reply<result<T>> {
  using type = T;
  static caf::message from(result<T> value) {
    if (!value) return failure_message(value.error());
    if constexpr (!std::is_void_v<T>) return caf::make_message(std::move(*value));
    return {};
  }
};

template <class Handler, class Function = decltype(std::function(std::declval<Handler>()))>
struct actor_coroutine {
  static_assert(false, "gossamer: this handler must be a coroutine that returns a gossamer::task");
};
template <class Handler, class T, class... Parameters>
struct actor_coroutine<Handler, std::function<task<T>(Parameters...)>> {
  caf::scheduled_actor* self;
  std::shared_ptr<Handler> handler;
  bool is_exclusive;

  caf::delegated<typename coroutine_reply<T>::type> operator()(
      std::decay_t<Parameters>... values) const {
    run_in_actor(*self, run(handler, std::move(values)...), is_exclusive);
    return {};
  }
  // This frame keeps the handler's captures and arguments, which the message and the actor's
  // behavior do not keep for long enough.
  // NOLINTNEXTLINE(performance-unnecessary-value-param)
  static task<caf::message> run(std::shared_ptr<Handler> call, std::decay_t<Parameters>... values) {
    task<T> work = (*call)(std::forward<Parameters>(values)...);
    if constexpr (std::is_void_v<T>) {
      co_await work;
      co_return caf::message();
    } else {
      co_return coroutine_reply<T>::from(co_await work);
    }
  }
};

}  // namespace gossamer::detail
