// Turns an application's function into an event handler, which converts the arguments, answers the
// ack and catches exceptions.
//
// Parameters, in this order:
//   gossamer::socket        the socket (optional, first)
//   T...                    the event's arguments converted; std::optional<T> may be missing
//   gossamer::args          all remaining arguments, unconverted (optional)
//   gossamer::ack           for handlers that answer by themselves (optional, last); or
//   typed_ack<T>
// Return types: void; T, result<T> or outcome<T>, which answer the ack; a task of one of these.
//
// The events of a socket start in the order of their arrival. While a task waits, the next events
// run. `in_order(handler)` prevents that: of all in_order handlers of a socket, one runs at a time,
// and a task runs to its end.
//
// Limits: 1024 events may wait for in_order handlers; a client that sends more is disconnected.
// An event counts against its client's budget while its task waits or its ack is kept; see
// docs/reference/fairness.md.
#pragma once

#include "gossamer/ack.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/detail/shared_work.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/socket.hpp"
#include "gossamer/task.hpp"

#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

namespace gossamer::detail {

template <class T>
struct is_result : std::false_type {};
template <class T, class E>
struct is_result<boost::system::result<T, E>> : std::true_type {};

template <class T>
inline constexpr bool is_ack = std::is_same_v<T, ack>;
template <class Answer>
inline constexpr bool is_ack<typed_ack<Answer>> = true;

/// Produces a handler's parameters from an event, one after the other.
class parameter_source {
 public:
  explicit parameter_source(const invocation& call) : call_(call) {}

  template <class T>
  std::optional<T> take() {
    if constexpr (std::is_same_v<T, socket>) {
      return socket(call_.sender);
    } else if constexpr (is_ack<T>) {
      if (call_.wants_ack) reply_ = ack(call_.sender, *call_.wants_ack);
      return T(reply_);
    } else if constexpr (std::is_same_v<T, args>) {
      return call_.arguments.from(index_).keep();
    } else {
      return convert<T>();
    }
  }
  [[nodiscard]] const std::optional<failure>& problem() const { return problem_; }
  /// Returns the ack that the handler has taken, or else an empty one.
  [[nodiscard]] const ack& reply() const { return reply_; }

 private:
  template <class T>
  std::optional<T> convert() {
    std::optional<T> value(std::in_place);
    if (!read(&*value, socketio::reader_of<T>)) value.reset();
    return value;
  }
  /// Converts the next argument into `output`. Returns false if this or an earlier conversion
  /// failed.
  bool read(void* output, const socketio::value_reader& type);

  const invocation& call_;
  std::size_t index_ = 0;
  std::optional<failure> problem_;
  ack reply_;
};

/// Marks a handler that was passed to `in_order`.
template <class F>
struct ordered_handler {
  F handler;
};

/// Gives a handler's value to the client's ack.
struct responder {
  socket_ref to;
  std::optional<socketio::ack_id> id;
  std::string event;

  void operator()() const {}
  template <class T>
  void operator()(const T& value) const {
    if constexpr (is_values<T>::value) {
      if (!id) return;
      std::apply(
          [&](const auto&... parts) { (void)answer(to, *id, args_builder(parts...).view()); },
          static_cast<const typename T::tuple&>(value));
    } else if constexpr (is_result<T>::value) {
      if (!value) return answer_failure(to, id, event, failure(value.error()));
      if constexpr (!std::is_void_v<typename T::value_type>) (*this)(*value);
    } else if (id) {
      (void)answer(to, *id, args_builder(value).view());
    }
  }
  void threw(const std::exception_ptr& exception) const {
    answer_exception(to, id, event, exception);
  }
};

/// One converted argument of a call. `arguments_of` combines these, because a std::tuple would take
/// most of the compile time of a handler.
template <std::size_t, class P>
struct argument {
  std::optional<P> value;
};
template <class Indices, class... Ps>
struct arguments_of;
template <std::size_t... I, class... Ps>
struct arguments_of<std::index_sequence<I...>, Ps...> : argument<I, Ps>... {
  template <class F>
  decltype(auto) pass_to(F& handler) {
    return handler(std::move(*argument<I, Ps>::value)...);
  }
};

// -- typed events ---------------------------------------------------------------------------------

/// True if a handler with these parameters can take these arguments. A handler may leave out the
/// last arguments.
template <class Parameters, class Arguments>
struct takes : std::false_type {};
template <class... As>
struct takes<types<>, types<As...>> : std::true_type {};
template <class... Ps, class... As>
struct takes<types<socket, Ps...>, types<As...>> : takes<types<Ps...>, types<As...>> {};
template <class... As>
struct takes<types<ack>, types<As...>> : std::true_type {};
template <class Answer, class... As>
struct takes<types<typed_ack<Answer>>, types<As...>> : std::true_type {};
template <class... Ps, class... As>
struct takes<types<args, Ps...>, types<As...>> : takes<types<Ps...>, types<>> {};
template <class... Ps, class... As>
struct takes<types<args, Ps...>, types<args, As...>> : takes<types<Ps...>, types<>> {};
template <class P, class... Ps, class... As>
struct takes<types<P, Ps...>, types<P, As...>> : takes<types<Ps...>, types<As...>> {};
template <class P, class... Ps, class... As>
struct takes<types<std::optional<P>, Ps...>, types<P, As...>> : takes<types<Ps...>, types<As...>> {
};

template <class... Ps>
constexpr bool takes_ack(types<Ps...>) {
  return (is_ack<Ps> || ...);
}

/// Finds the type of a handler's answer: the T in T, task<T>, result<T> and task<result<T>>.
template <class T>
struct answered {
  using type = T;
};
template <class T>
struct answered<task<T>> : answered<T> {};
template <class T, class E>
struct answered<boost::system::result<T, E>> : answered<T> {};

template <class F>
struct plain_handler {
  using type = F;
};
template <class F>
struct plain_handler<ordered_handler<F>> {
  using type = F;
};

/// Compiles only if the handler suits the event.
template <class Handler, class Answer, class... Arguments>
constexpr void check_handler(const typed_event<Answer, Arguments...>&) {
  using handler_signature = signature<typename plain_handler<Handler>::type>;
  using parameters = typename handler_signature::parameters;
  using answer_type = typename answered<typename handler_signature::result>::type;
  static_assert(takes<parameters, types<Arguments...>>::value,
                "gossamer: this handler takes other types than its event has");
  constexpr bool has_ack = takes_ack(parameters());
  static_assert(!has_ack || std::is_void_v<answer_type>,
                "gossamer: a handler that takes an ack answers with it, and returns nothing");
  constexpr bool ack_suits = []<class... Ps>(types<Ps...>) {
    return ((std::is_same_v<Ps, ack> || std::is_same_v<Ps, typed_ack<Answer>>) || ...);
  }(parameters());
  static_assert(has_ack ? ack_suits : same_in_json<answer_type, Answer>::value,
                "gossamer: this handler answers with another type than its event has");
}

/// Hides the type of a handler's function. Only the two virtual members are compiled for each
/// handler; the rest of the library works with this base class.
class event_code {
 public:
  event_code() = default;
  event_code(const event_code&) = delete;
  event_code& operator=(const event_code&) = delete;
  virtual ~event_code() = default;
  /// Calls the function for an event, and then `on_done`, which may be empty. For a coroutine,
  /// `on_done` is called at its end, and its arguments and `self` stay alive until then. The
  /// exception of a plain function reaches the caller, and `on_done` is then not called.
  virtual void run(const std::shared_ptr<event_code>& self, const invocation& call,
                   std::function<void()> on_done) = 0;
};
/// Wraps `code` in the form that namespaces store. Whoever calls the result must answer and log its
/// exceptions.
[[nodiscard]] event_handler handler_of(std::unique_ptr<event_code> code);
/// Works like `handler_of`, for a handler that was passed to `in_order`.
[[nodiscard]] event_handler ordered_handler_of(std::unique_ptr<event_code> code);

/// Keeps alive what a coroutine handler refers to: its arguments, and its function object or the
/// object whose method it is.
template <class Values>
struct handler_storage {
  std::shared_ptr<const void> owner;
  Values values;
  shared_work work{};
};

/// `task_answer` and `task_failure` answer the client when a coroutine handler has ended. They are
/// structs instead of lambdas, so that they are compiled once for each type of answer, and not for
/// each handler.
struct task_answer {
  responder respond;
  std::function<void()> after;
  template <class... T>
  void operator()(const T&... value) const {
    respond(value...);
    if (after) after();
  }
};
struct task_failure {
  responder respond;
  std::function<void()> after;
  void operator()(const std::exception_ptr& exception) const {
    respond.threw(exception);
    if (after) after();
  }
};

template <class P>
constexpr void check_parameter() {
  constexpr bool is_value = !std::is_same_v<P, socket> && !is_ack<P> && !std::is_same_v<P, args>;
  if constexpr (is_value) {
    static_assert(!std::is_base_of_v<socketio::only_written, json_codec<P>>,
                  "gossamer: a value cannot be read into a view (std::string_view, const char*, "
                  "args_view): take std::string or gossamer::args");
    static_cast<void>(&socketio::reader_of<P>);
  }
}

/// Checks a handler's signature at compile time. `make_handler` calls it directly, so that the
/// compiler's messages name the line in the application.
template <class F, class... Ps>
constexpr void check_function(types<Ps...>) {
  static_assert(std::is_invocable_v<F&, Ps...>,
                "gossamer: a handler takes its parameters by value or as const references");
  using result_type = std::invoke_result_t<F&, Ps...>;
  static_assert(is_task<result_type>::value || !coroutine_result<result_type, Ps...>,
                "gossamer: a coroutine that gossamer calls returns a gossamer::task");
  (check_parameter<Ps>(), ...);
  using value = typename answered<result_type>::type;
  if constexpr (!std::is_void_v<value> && !is_values<value>::value) {
    static_cast<void>(&socketio::writer_of<value>);
  }
}

/// Converts an event's arguments to the parameters Ps, calls `handler`, and answers the client.
/// This implements `event_code::run`.
template <class F, class... Ps>
void call_handler(F& handler, const std::shared_ptr<const void>& owner, const invocation& call,
                  types<Ps...>, const std::function<void()>& on_done) {
  using result_type = std::invoke_result_t<F&, Ps...>;
  using values_type = arguments_of<std::index_sequence_for<Ps...>, Ps...>;
  parameter_source source(call);
  if constexpr (is_task<result_type>::value) {
    using storage_type = handler_storage<values_type>;
    const auto keep_alive =
        std::make_shared<storage_type>(storage_type{owner, values_type{{source.take<Ps>()}...}});
    if (!source.problem()) {
      const responder respond{call.sender, call.wants_ack, std::string(call.event)};
      start(keep_alive, keep_alive->values.pass_to(handler), task_answer{respond, on_done},
            task_failure{respond, on_done});
      // The coroutine waits, perhaps for another library, which does not charge the client.
      if (keep_alive.use_count() > 1) keep_alive->work = current_work();
      return charge_if_kept(source.reply());
    }
  } else {
    values_type values{{source.take<Ps>()}...};
    if (!source.problem()) {
      if constexpr (std::is_void_v<result_type>) {
        values.pass_to(handler);
        if constexpr ((is_ack<Ps> || ...)) charge_if_kept(source.reply());
      } else {
        const responder respond{call.sender, call.wants_ack, std::string(call.event)};
        respond(values.pass_to(handler));
      }
      if (on_done) on_done();
      return;
    }
  }
  answer_failure(call.sender, call.wants_ack, call.event, *source.problem());
  if (on_done) on_done();
}

template <class F>
struct function_code final : event_code {
  explicit function_code(F handler) : function(std::move(handler)) {}
  void run(const std::shared_ptr<event_code>& self, const invocation& call,
           std::function<void()> on_done) override {
    call_handler(function, self, call, typename signature<F>::parameters(), on_done);
  }
  F function;
};

/// Calls a method of the T that is attached to the event's socket. If the socket has no T, because
/// the constructor threw, the event is answered with a failure.
template <class T, class Method>
struct method_code final : event_code {
  explicit method_code(Method handler) : method(handler) {}
  void run(const std::shared_ptr<event_code>&, const invocation& call,
           std::function<void()> on_done) override {
    const auto object = std::static_pointer_cast<T>(typed_data_of(call.sender, type_key<T>()));
    if (object == nullptr) {
      answer_failure(call.sender, call.wants_ack, call.event, {"internal_error", "internal error"});
      if (on_done) on_done();
      return;
    }
    auto bound_method = [target = object.get(),
                         member_function = method](auto&&... values) -> decltype(auto) {
      return (target->*member_function)(std::forward<decltype(values)>(values)...);
    };
    call_handler(bound_method, object, call, typename signature<Method>::parameters(), on_done);
  }
  Method method;
};

template <class F>
[[nodiscard]] event_handler make_handler(F handler) {
  check_function<F>(typename signature<F>::parameters());
  return handler_of(std::unique_ptr<event_code>(new function_code<F>(std::move(handler))));
}
template <class F>
[[nodiscard]] event_handler make_handler(ordered_handler<F> ordered) {
  check_function<F>(typename signature<F>::parameters());
  return ordered_handler_of(
      std::unique_ptr<event_code>(new function_code<F>(std::move(ordered.handler))));
}
template <class T, class Method>
[[nodiscard]] event_handler make_method_handler(Method method) {
  return handler_of(std::unique_ptr<event_code>(new method_code<T, Method>(method)));
}
template <class T, class Method>
[[nodiscard]] event_handler make_method_handler(ordered_handler<Method> ordered) {
  return ordered_handler_of(
      std::unique_ptr<event_code>(new method_code<T, Method>(ordered.handler)));
}

}  // namespace gossamer::detail

namespace gossamer {

/// Makes a handler, or a method for `attach`, handle a socket's events one after the other:
/// `nsp.on("order", gossamer::in_order([](...) -> task<...> { ... }))`.
template <class Handler>
[[nodiscard]] detail::ordered_handler<Handler> in_order(Handler handler) {
  return {std::move(handler)};
}

template <class Handler>
handler_id socket::on(std::string_view name, Handler handler) const {
  return detail::on(ref_, std::string(name), detail::make_handler(std::move(handler)),
                    /*once=*/false);
}
template <class Handler>
handler_id socket::once(std::string_view name, Handler handler) const {
  return detail::on(ref_, std::string(name), detail::make_handler(std::move(handler)),
                    /*once=*/true);
}
template <class Answer, class... Arguments, class Handler>
handler_id socket::on(const typed_event<Answer, Arguments...>& contract, Handler handler) const {
  detail::check_handler<Handler>(contract);
  return on(contract.name, std::move(handler));
}
template <class Answer, class... Arguments, class Handler>
handler_id socket::once(const typed_event<Answer, Arguments...>& contract, Handler handler) const {
  detail::check_handler<Handler>(contract);
  return once(contract.name, std::move(handler));
}

}  // namespace gossamer
