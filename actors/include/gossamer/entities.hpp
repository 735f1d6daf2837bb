// Entities: one actor for each key in the whole cluster, whose state moves when nodes come and go.
//
//     struct counter { int value = 0; };
//     BOOST_DESCRIBE_STRUCT(counter, (), (value))
//     inline constexpr gossamer::event<int(int)> add{"add"};
//
//     auto counters = io.entities<counter>("counter");
//     counters.on(add, [](counter& state, int amount) { return state.value += amount; });
//     const gossamer::result<int> sum = co_await counters.call("ada", add, 2);
//
// docs/entities.md says what a crash and a partition can do.
//
// An entity's state survives a crash either in a store or in copies (replicas on other nodes).
#pragma once

#include "gossamer/detail/entity_erasure.hpp"
#include "gossamer/entity_options.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/task.hpp"

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace gossamer {

class server;

/// The source of a starting entity's state. `restored` means a copy, or the state from before a
/// coroutine handler that timed out. An entity with a store never starts as `created`.
enum class entity_start : std::uint8_t { created, loaded, moved, restored };
BOOST_DESCRIBE_ENUM(entity_start, created, loaded, moved, restored)

/// The reason why an entity stops on this node. `idle` includes `entity::stop`. After `replaced`,
/// the entity continues with another state.
enum class entity_stop : std::uint8_t { idle, erased, moved, replaced, server_stopped };
BOOST_DESCRIBE_ENUM(entity_stop, idle, erased, moved, replaced, server_stopped)

/// A handler's access to its own entity. The object is valid until the handler ends, and the
/// changes made through it take effect then.
class entity {
  using any_duration = std::chrono::duration<double, std::milli>;

 public:
  entity(const entity&) = delete;
  entity& operator=(const entity&) = delete;
  [[nodiscard]] const std::string& key() const { return key_; }
  /// Stops the entity as if it were idle, once no call waits for it.
  void stop() { wants_stop_ = true; }
  /// Deletes the state and the timers, also from the store or the copies, before the call is
  /// answered. The next call starts a new entity.
  void erase() { wants_erase_ = true; }

  /// Sets or replaces the timer with this name, which calls the event's handler once.
  /// Errors: throws std::invalid_argument for more than 100 years, for more than 1,024 timers, for
  /// an event without a handler, and if the type has a store without `save_with_timers`.
  template <class Answer, class... Arguments, class... Ts>
  void after(std::string_view name, any_duration delay,
             const typed_event<Answer, Arguments...>& contract, const Ts&... values) {
    detail::check_values<Ts...>(contract);
    const socketio::lossless_scope lossless;
    set_timer(name, delay, /*repeats=*/false, contract.name, make_args(values...));
  }
  template <std::invocable Function>
  void after(std::string_view, any_duration, Function) {
    static_assert(std::is_void_v<Function>,
                  "gossamer: a timer moves between nodes, so it takes a typed event and its "
                  "values, not a function");
  }
  /// Works like `after`, but the timer repeats, with a period of at least 1 ms. A late timer fires
  /// once for all periods that it has missed.
  template <class Answer, class... Arguments, class... Ts>
  void every(std::string_view name, any_duration period,
             const typed_event<Answer, Arguments...>& contract, const Ts&... values) {
    detail::check_values<Ts...>(contract);
    const socketio::lossless_scope lossless;
    set_timer(name, period, /*repeats=*/true, contract.name, make_args(values...));
  }
  /// Cancels the timer with this name. Returns false if there is no such timer.
  bool cancel(std::string_view name);
  /// Returns the time until the timer with this name fires, or nothing if there is no such timer.
  [[nodiscard]] std::optional<std::chrono::milliseconds> time_left(std::string_view name) const;

 protected:
  explicit entity(const std::string& key) : key_(key) {}
  ~entity() = default;

  const std::string& key_;
  bool wants_stop_ = false;
  bool wants_erase_ = false;

 private:
  void set_timer(std::string_view name, any_duration delay, bool repeats, std::string_view event,
                 const args& values);
};

/// A handle to all entities of one type. It is a cheap value for any thread, and may outlive the
/// server.
template <class State>
class entity_type {
 public:
  explicit entity_type(std::shared_ptr<detail::entity_driver> driver)
      : driver_(std::move(driver)) {}

  /// Sets the handler of an event: `(State&, arguments...)` or `(State&, entity&, arguments...)`,
  /// which returns the event's answer. With `const State&` it only reads, and nothing is saved. It
  /// must not block, but may be a coroutine that returns `task<Answer>`. Call this before `listen`.
  /// A node of a cluster hosts entities from the type's first handler on, and only calls them until
  /// then. Runs on: the entity's lane, one call after the other. Different entities run in
  /// parallel.
  template <class Answer, class... Arguments, class Handler>
  const entity_type& on(const typed_event<Answer, Arguments...>& contract, Handler handler) const {
    if constexpr (!detail::entity_function<Handler, State, Arguments...>) {
      static_assert(
          detail::entity_function<Handler, State, Arguments...>,
          "gossamer: an entity's handler takes its state by reference, optionally "
          "gossamer::entity&, and then all of the event's arguments: no auto, no mutable");
    } else if constexpr (!detail::returns<Handler, Answer>) {
      static_assert(detail::returns<Handler, Answer>,
                    "gossamer: an entity's handler returns the answer of its event, or nothing if "
                    "that has none; a coroutine returns a gossamer::task of that");
    } else {
      detail::add_handler(
          *driver_, contract.name,
          detail::make_entity_handler<State, Answer, Arguments...>(std::move(handler)));
    }
    return *this;
  }

  template <class Handler>
  void on(std::string_view, Handler) const {
    static_assert(std::is_void_v<Handler>,
                  "gossamer: an entity's handler needs a typed event, such as "
                  "gossamer::event<int(int)> add{\"add\"}");
  }

  /// Sets what runs first whenever an entity starts on a node: a handler whose argument is an
  /// `entity_start`. If it throws, the waiting calls fail with `entity_unavailable`.
  template <class Handler>
  const entity_type& on_start(Handler handler) const {
    static_assert(detail::entity_function<Handler, State, entity_start>,
                  "gossamer: on_start takes (State&, gossamer::entity&, gossamer::entity_start)");
    return on(event<entity_start>{detail::entity_start_event}, std::move(handler));
  }
  /// Sets the handler that runs last whenever a started entity stops on a node, except in a crash.
  /// Runs on: the entity's lane.
  template <class Handler>
  const entity_type& on_stop(Handler handler) const {
    static_assert(
        requires(const State& state, const entity& self) {
          { handler(state, self, entity_stop::idle) } -> std::same_as<void>;
        },
        "gossamer: on_stop takes (const State&, const gossamer::entity&, gossamer::entity_stop), "
        "and is no coroutine");
    return on(event<entity_stop>{detail::entity_stop_event},
              [handler = std::move(handler)](const State& state, const entity& self,
                                             entity_stop reason) { handler(state, self, reason); });
  }

  /// Calls the entity with this key, wherever it is, and starts it if necessary. The call is sent
  /// when it is awaited. The coroutine continues on its lane, or on the first lane if it had none.
  /// The calls of one lane or thread to one key run in the order in which they were sent.
  /// Errors, if the call was not applied: `entity_unavailable`, `lane_full` (a limit),
  /// `not_supported` (no handler), `bad_arguments`, `server_stopped`, `call_cycle`. If it ran:
  /// `request_failed` (the handler threw, or answered another type). If nobody knows:
  /// `outcome_unknown`.
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] task<result<Answer>> call(std::string_view key,
                                          const typed_event<Answer, Arguments...>& contract,
                                          const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    const socketio::lossless_scope lossless;
    return answer_of<Answer>(detail::call_entity(driver_, std::string(key),
                                                 std::string(contract.name), make_args(values...)));
  }

  /// Deletes the entity with this key, by a call whose handler runs `entity::erase`.
  [[nodiscard]] task<result<void>> erase(std::string_view key) const {
    return call(key, event<>{detail::entity_erase_event});
  }

  /// Returns the number of this type's entities on this node.
  [[nodiscard]] std::size_t count() const { return detail::entity_count(*driver_); }

 private:
  friend class server;
  [[nodiscard]] static detail::entity_definition define(std::string name,
                                                        entity_options<State> options) {
    return detail::define_entity(std::move(name), std::move(options));
  }
  template <class Answer>
  static task<result<Answer>> answer_of(task<result<args>> pending_answer) {
    using boost::system::in_place_error;
    const result<args> response = co_await pending_answer;
    if (!response) co_return result<Answer>(in_place_error, response.error());
    if constexpr (std::is_void_v<Answer>) {
      co_return result<void>();
    } else {
      auto value =
          detail::losslessly([&] { return detail::entity_answer<Answer>::read(*response); });
      if (!value) co_return result<Answer>(in_place_error, make_error_code(errc::request_failed));
      co_return result<Answer>(boost::system::in_place_value, std::move(*value));
    }
  }

  std::shared_ptr<detail::entity_driver> driver_;
};

}  // namespace gossamer
