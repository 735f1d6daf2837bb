// Erases the C++ types from the states, hooks and handlers of entities.hpp, so that code without
// templates can run every type of entity.
//
// An entity's hooks are the application's functions that load and save its state.
#pragma once

#include "gossamer/detail/data_types.hpp"
#include "gossamer/entity_options.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/task.hpp"
#include "gossamer/unknown_members.hpp"

#include <memory>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace gossamer {

class entity;

namespace detail {

class entity_driver;
class entity_store;

// The built-in events of every entity type.
inline constexpr std::string_view entity_start_event = "gossamer:start";
inline constexpr std::string_view entity_stop_event = "gossamer:stop";
inline constexpr std::string_view entity_erase_event = "gossamer:erase";

/// A state, with the members that only another version of the program knows.
template <class State>
struct held_state {
  State value = State();
  socketio::unknown_members unknown{};
};

/// An entity type whose `held_state` is hidden behind `void*`.
struct entity_definition {
  struct erased {};
  std::string name;
  entity_options<erased> limits;
  std::shared_ptr<void> (*make)();
  std::string (*write)(const void* state, std::vector<bytes>& attachments);
  converted<std::shared_ptr<void>> (*read)(std::string_view json, std::span<const bytes>);
  std::function<std::shared_ptr<void>(const std::string& key, std::uint64_t fence,
                                      std::string& timers)>
      load{};
  std::function<bool(const std::string& key, const void* state, std::uint64_t fence,
                     const stored_timers&)>
      save{};
  bool stores_timers = false;
  bool mixes_hooks = false;  // True if the options give hooks both with and without timers.
  /// The server's own store, which takes the place of `load` and `save`.
  std::shared_ptr<entity_store> store{};

  [[nodiscard]] bool has_store() const { return save || store; }
};

struct entity_handler {
  bool changes_state = false;
  /// Runs a plain handler. Returns its answer, or nothing if the arguments have the wrong types.
  std::function<std::optional<args>(void* state, entity& self, const args& arguments)> run;
  /// Takes the place of `run` if the handler is a coroutine.
  std::function<task<std::optional<args>>(void* state, entity& self, const args& arguments)>
      start{};
};

void add_handler(entity_driver& type, std::string_view event, entity_handler handler);
[[nodiscard]] task<result<args>> call_entity(std::shared_ptr<entity_driver> type, std::string key,
                                             std::string event, args arguments);
[[nodiscard]] std::size_t entity_count(const entity_driver& type);

/// Moves the hooks for loading and saving from `options` to `definition`, and erases their types.
template <class State>
void erase_store(entity_options<State>& options, entity_definition& definition) {
  definition.stores_timers = options.load_with_timers || options.save_with_timers;
  definition.mixes_hooks = definition.stores_timers && (options.load || options.save);
  if (options.load || options.load_with_timers) {
    definition.load = [plain_hook = std::move(options.load),
                       timers_hook = std::move(options.load_with_timers)](
                          const std::string& key, std::uint64_t fence, std::string& timers) {
      auto stored_state = plain_hook ? plain_hook(key, fence) : timers_hook(key, fence, timers);
      return stored_state ? std::make_shared<held_state<State>>(std::move(*stored_state))
                          : std::make_shared<held_state<State>>();
    };
  }
  if (options.save || options.save_with_timers) {
    definition.save = [plain_hook = std::move(options.save),
                       timers_hook = std::move(options.save_with_timers)](
                          const std::string& key, const void* state, std::uint64_t fence,
                          const stored_timers& timers) {
      const auto& typed_state = static_cast<const held_state<State>*>(state)->value;
      return plain_hook ? plain_hook(key, typed_state, fence)
                        : timers_hook(key, typed_state, fence, timers);
    };
  }
}

template <class State>
[[nodiscard]] entity_definition define_entity(std::string name, entity_options<State> options) {
  static_assert(socketio::described_struct<State>,
                "gossamer: the state of an entity is a struct: describe it with "
                "BOOST_DESCRIBE_STRUCT");
  static_assert(!needs_message<State>(),
                "gossamer: a state outlives actors, so it cannot hold their handles or groups");
  entity_definition definition{
      std::move(name),
      {{},
       {},
       options.saves_before_answer,
       options.idle_after,
       options.timeout,
       options.calls_max,
       options.call_bytes_max,
       options.entities_max,
       options.copies,
       options.move_timeout,
       {},
       {},
       std::move(options.due_keys),
       std::move(options.erase),
       options.needs_quorum,
       options.uses_store,
       options.serves_in_tie},
      []() -> std::shared_ptr<void> { return std::make_shared<held_state<State>>(); },
      [](const void* state, std::vector<bytes>& attachments) {
        const auto& held = *static_cast<const held_state<State>*>(state);
        return held.unknown.write(held.value, attachments);
      },
      [](std::string_view json,
         std::span<const bytes> attachments) -> converted<std::shared_ptr<void>> {
        auto held = std::make_shared<held_state<State>>();
        const auto outcome = held->unknown.read(json, attachments, held->value);
        if (!outcome) return outcome.error();
        return std::shared_ptr<void>(std::move(held));
      }};
  erase_store(options, definition);
  return definition;
}

/// Writes and reads a handler's answer for its way between nodes. A plain answer is one value. An
/// `outcome` is `true` and its value, or `false` and the failure's code and message.
template <class Answer>
struct entity_answer {
  static args write(const Answer& answer) { return make_args(answer); }
  static std::optional<Answer> read(const args& arguments, std::size_t index = 0) {
    auto value = arguments.get<Answer>(index);
    return value ? std::optional<Answer>(std::in_place, std::move(*value)) : std::nullopt;
  }
};
template <class... Ts>
struct entity_answer<values<Ts...>> {
  static args write(const std::tuple<Ts...>& answer) { return make_args(answer); }
  static std::optional<values<Ts...>> read(const args& arguments, std::size_t index = 0) {
    auto parts = entity_answer<std::tuple<Ts...>>::read(arguments, index);
    if (!parts) return std::nullopt;
    return std::make_from_tuple<values<Ts...>>(std::move(*parts));
  }
};
template <class T>
struct entity_answer<outcome<T>> {
  /// The first value says whether the outcome is a success.
  static args write(const outcome<T>& answer) {
    if (!answer) return make_args(false, answer.error().code, answer.error().message);
    if constexpr (std::is_void_v<T>) {
      return make_args(true);
    } else {
      return make_args(true, entity_answer<T>::write(*answer));
    }
  }
  static std::optional<outcome<T>> read(const args& arguments) {
    const auto has_value = arguments.get<bool>(0);
    if (has_value && *has_value) {
      if constexpr (std::is_void_v<T>) {
        return outcome<T>();
      } else {
        auto value = entity_answer<T>::read(arguments, 1);
        if (!value) return std::nullopt;
        return outcome<T>(boost::system::in_place_value, std::move(*value));
      }
    }
    const auto code = arguments.get<std::string>(1);
    const auto message = arguments.get<std::string>(2);
    if (!code || !message) return std::nullopt;
    return outcome<T>(boost::system::in_place_error, *code, *message);
  }
};

/// Calls `convert` in a `lossless_scope`, so that values such as NaN survive their JSON form.
template <class Convert>
auto losslessly(const Convert& convert) {
  const socketio::lossless_scope lossless;
  return convert();
}

/// Converts `arguments` and calls a handler with them. Returns the answer, or nothing if the
/// arguments have the wrong types.
template <class Answer, class... Arguments, class Call, std::size_t... I>
std::optional<args> apply_call(const Call& call, const args& arguments, std::index_sequence<I...>) {
  [[maybe_unused]] auto parameters = losslessly(
      [&] { return std::tuple<converted<Arguments>...>{arguments.get<Arguments>(I)...}; });
  if (!(std::get<I>(parameters).has_value() && ...)) return std::nullopt;
  if constexpr (std::is_void_v<Answer>) {
    call(std::move(*std::get<I>(parameters))...);
    return args();
  } else {
    const Answer answer = call(std::move(*std::get<I>(parameters))...);
    return losslessly([&] { return entity_answer<Answer>::write(answer); });
  }
}

/// Works like `apply_call`, for a handler that is a coroutine. The converted values live until the
/// coroutine ends, and the caller must keep `arguments` alive until then.
template <class Answer, class... Arguments, class Call, std::size_t... I>
task<std::optional<args>> await_call(Call call, const args& arguments, std::index_sequence<I...>) {
  [[maybe_unused]] auto parameters = losslessly(
      [&] { return std::tuple<converted<Arguments>...>{arguments.get<Arguments>(I)...}; });
  if (!(std::get<I>(parameters).has_value() && ...)) co_return std::nullopt;
  auto work = call(std::move(*std::get<I>(parameters))...);
  if constexpr (std::is_void_v<Answer>) {
    co_await work;
    co_return args();
  } else {
    const Answer answer = co_await work;
    co_return losslessly([&] { return entity_answer<Answer>::write(answer); });
  }
}

template <class R, class C, class First, class... Rest>
First first_parameter(R (C::*)(First, Rest...) const);
template <class R, class First, class... Rest>
First first_parameter(R (*)(First, Rest...));
template <class F>
auto first_parameter(const F&) -> decltype(first_parameter(&F::operator()));

template <class Handler, class State, class... Arguments>
concept entity_function = requires(const Handler& handler) {
  requires std::is_lvalue_reference_v<decltype(first_parameter(handler))>;
  requires std::is_invocable_v<const Handler&, State&, Arguments...> ||
               std::is_invocable_v<const Handler&, State&, entity&, Arguments...>;
};

template <class Handler>
concept awaiting_handler = is_task<typename signature<Handler>::result>::value;

template <class Handler, class Answer>
concept returns = std::is_convertible_v<typename signature<Handler>::result, Answer> ||
                  (awaiting_handler<Handler> &&
                   std::is_convertible_v<typename signature<Handler>::result::value_type, Answer>);

template <class State, class Answer, class... Arguments, class Handler>
[[nodiscard]] entity_handler make_entity_handler(Handler handler) {
  constexpr bool only_reads =
      std::is_const_v<std::remove_reference_t<decltype(first_parameter(handler))>>;
  auto erased_handler = [handler = std::move(handler)](void* state, entity& self,
                                                       const args& arguments) {
    const auto call = [&handler, held = static_cast<held_state<State>*>(state),
                       instance = &self](Arguments&&... parameters) -> decltype(auto) {
      if constexpr (std::is_invocable_v<const Handler&, State&, entity&, Arguments...>) {
        return handler(held->value, *instance, std::move(parameters)...);
      } else {
        (void)instance;
        return handler(held->value, std::move(parameters)...);
      }
    };
    if constexpr (awaiting_handler<Handler>) {
      return await_call<Answer, Arguments...>(call, arguments,
                                              std::index_sequence_for<Arguments...>());
    } else {
      return apply_call<Answer, Arguments...>(call, arguments,
                                              std::index_sequence_for<Arguments...>());
    }
  };
  if constexpr (awaiting_handler<Handler>) {
    return {!only_reads, nullptr, std::move(erased_handler)};
  } else {
    return {!only_reads, std::move(erased_handler)};
  }
}

}  // namespace detail
}  // namespace gossamer
