// Entities: one actor for each key in the whole cluster, whose state moves when nodes come and go.
//
//     struct counter { int value = 0; };
//     BOOST_DESCRIBE_STRUCT(counter, (), (value))
//     inline constexpr gossamer::event<int(int)> add{"add"};
//
//     auto counters = io.entities<counter>("counter");
//     counters.on(add, [](counter& state, int more) { return state.value += more; });
//     const gossamer::result<int> sum = co_await counters.call("ada", add, 2);
//
// docs/entities.md says what a crash and a partition can do.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/task.hpp"

#include <boost/describe/class.hpp>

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

template <class State>
struct entity_options {
  /// Returns the stored state, or nothing for a new entity. In the same transaction it must raise
  /// the key's fence in the store to `fence`, also for a new key. If it throws, the calls fail.
  /// Runs on: the threads of `server::blocking`, never at once with another hook of this entity.
  std::function<std::optional<State>(const std::string& key, std::uint64_t fence)> load{};
  /// Stores the state and returns true, or returns false if the store has a higher fence. It may
  /// throw. Give both hooks or none. Runs on: as `load`.
  std::function<bool(const std::string& key, const State& state, std::uint64_t fence)> save{};
  /// True: a call that changes the state is answered after `save`. False: `save` runs only when the
  /// entity stops, so a crash loses answered calls.
  bool saves_before_answer = true;
  /// An entity without calls for so long stops. 0: never. By default 2 minutes with the hooks, and
  /// never without them, because its state would be lost.
  std::optional<std::chrono::milliseconds> idle_after{};
  /// Of a call, including its wait for a shard that moves.
  std::chrono::milliseconds timeout{10'000};
  /// The open calls of one node, and the bytes of their keys and arguments.
  std::size_t calls_max = 10'000;
  std::size_t call_bytes_max = std::size_t{64} << 20U;
  /// A node with so many entities starts no more. It still takes those of a leaving node.
  std::size_t entities_max = 1'000'000;
};

/// The entity whose handler runs. Valid until the handler returns.
class entity {
 public:
  entity(const entity&) = delete;
  entity& operator=(const entity&) = delete;
  [[nodiscard]] const std::string& key() const { return key_; }
  /// Stops the entity as if it were idle, once no call waits for it.
  void stop() { wants_stop_ = true; }

 protected:
  explicit entity(std::string key) : key_(std::move(key)) {}
  ~entity() = default;

  const std::string key_;
  bool wants_stop_ = false;
};

namespace detail {

class entity_host;

/// An entity type without its State.
struct entity_definition {
  struct erased {};
  std::string name;
  entity_options<erased> limits;
  std::shared_ptr<void> (*make)();
  std::string (*write)(const void* state, std::vector<bytes>& attachments);
  converted<std::shared_ptr<void>> (*read)(std::string_view json, std::span<const bytes>);
  std::function<std::shared_ptr<void>(const std::string& key, std::uint64_t fence)> load{};
  std::function<bool(const std::string& key, const void* state, std::uint64_t fence)> save{};
};

struct entity_handler {
  bool changes_state = false;
  /// Empty if the arguments have other types.
  std::function<std::optional<args>(void* state, entity& self, const args& given)> run;
};

void add_handler(entity_host& to, std::string_view event, entity_handler handler);
[[nodiscard]] task<result<args>> call_entity(std::shared_ptr<entity_host> in, std::string key,
                                             std::string event, args values);
[[nodiscard]] std::size_t entity_count(const entity_host& of);

template <class State>
[[nodiscard]] entity_definition define_entity(std::string name, entity_options<State> how) {
  static_assert(socketio::described_struct<State>,
                "gossamer: the state of an entity is a struct: describe it with "
                "BOOST_DESCRIBE_STRUCT");
  entity_definition made{
      std::move(name),
      {{},
       {},
       how.saves_before_answer,
       how.idle_after,
       how.timeout,
       how.calls_max,
       how.call_bytes_max,
       how.entities_max},
      []() -> std::shared_ptr<void> { return std::make_shared<State>(); },
      [](const void* state, std::vector<bytes>& attachments) {
        return to_json(*static_cast<const State*>(state), &attachments);
      },
      [](std::string_view json, std::span<const bytes> more) -> converted<std::shared_ptr<void>> {
        auto state = from_json<State>(json, more);
        if (!state) return state.error();
        return std::shared_ptr<void>(std::make_shared<State>(std::move(*state)));
      }};
  if (how.load) {
    made.load = [load = std::move(how.load)](const std::string& key, std::uint64_t fence) {
      auto stored = load(key, fence);
      return stored ? std::make_shared<State>(std::move(*stored)) : std::make_shared<State>();
    };
  }
  if (how.save) {
    made.save = [save = std::move(how.save)](const std::string& key, const void* state,
                                             std::uint64_t fence) {
      return save(key, *static_cast<const State*>(state), fence);
    };
  }
  return made;
}

/// Calls a handler with the arguments in `given`. Empty if they have other types.
template <class Answer, class... Arguments, class Call, std::size_t... I>
std::optional<args> apply_call(const Call& call, const args& given, std::index_sequence<I...>) {
  [[maybe_unused]] std::tuple<converted<Arguments>...> read{given.get<Arguments>(I)...};
  if (!(std::get<I>(read).has_value() && ...)) return std::nullopt;
  if constexpr (std::is_void_v<Answer>) {
    call(std::move(*std::get<I>(read))...);
    return args();
  } else {
    const Answer answer = call(std::move(*std::get<I>(read))...);
    return make_args(answer);
  }
}

}  // namespace detail

/// All entities of one name. A cheap value, which may outlive the server. Any thread.
template <class State>
class entity_type {
 public:
  explicit entity_type(std::shared_ptr<detail::entity_host> host) : host_(std::move(host)) {}

  /// Sets the handler of an event: `(State&, arguments...)` or `(State&, entity&, arguments...)`,
  /// which returns the event's answer. With `const State&` it only reads, and nothing is saved. It
  /// must not block and is no coroutine. Call this before `listen`.
  /// Runs on: the entity's lane, one call after the other. Different entities run in parallel.
  template <class Answer, class... Arguments, class Handler>
  const entity_type& on(const typed_event<Answer, Arguments...>& contract, Handler handler) const {
    using returned = typename detail::signature<Handler>::result;
    constexpr bool takes_self = std::is_invocable_v<const Handler&, State&, entity&, Arguments...>;
    static_assert(takes_self || std::is_invocable_v<const Handler&, State&, Arguments...>,
                  "gossamer: an entity's handler takes its State&, optionally gossamer::entity&, "
                  "and then the event's arguments; it is not mutable");
    static_assert(!detail::is_task<returned>::value,
                  "gossamer: an entity's handler is no coroutine");
    constexpr bool only_reads =
        std::is_invocable_v<const Handler&, const State&, Arguments...> ||
        std::is_invocable_v<const Handler&, const State&, entity&, Arguments...>;
    auto run = [handler = std::move(handler)](void* state, entity& self, const args& given) {
      const auto call = [&](Arguments&&... values) -> decltype(auto) {
        if constexpr (takes_self) {
          return handler(*static_cast<State*>(state), self, std::move(values)...);
        } else {
          return handler(*static_cast<State*>(state), std::move(values)...);
        }
      };
      return detail::apply_call<Answer, Arguments...>(call, given,
                                                      std::index_sequence_for<Arguments...>());
    };
    detail::add_handler(*host_, contract.name, {!only_reads, std::move(run)});
    return *this;
  }

  /// Calls the entity with this key, wherever it is, and starts it if necessary. The call is sent
  /// when it is awaited, and the coroutine continues on its lane, or else on the first one. The
  /// calls of one lane or thread to one key run in that order.
  /// Errors, if the call was not applied: `entity_unavailable`, `lane_full` (a limit),
  /// `not_supported` (no handler), `bad_arguments`, `server_stopped`. If it ran: `request_failed`
  /// (the handler threw, or answered another type). If nobody knows: `outcome_unknown`.
  template <class Answer, class... Arguments, class... Ts>
  [[nodiscard]] detail::task_for<result<Answer>, Ts...> call(
      std::string_view key, const typed_event<Answer, Arguments...>& contract,
      Ts&&... values) const {
    detail::check_values<std::remove_cvref_t<Ts>...>(contract);
    return answer_of<Answer>(detail::call_entity(host_, std::string(key),
                                                 std::string(contract.name), make_args(values...)));
  }

  /// The entities on this node.
  [[nodiscard]] std::size_t count() const { return detail::entity_count(*host_); }

 private:
  friend class server;
  [[nodiscard]] static detail::entity_definition define(std::string name,
                                                        entity_options<State> how) {
    return detail::define_entity(std::move(name), std::move(how));
  }
  template <class Answer>
  static task<result<Answer>> answer_of(task<result<args>> sent) {
    using boost::system::in_place_error;
    const result<args> got = co_await sent;
    if (!got) co_return result<Answer>(in_place_error, got.error());
    if constexpr (std::is_void_v<Answer>) {
      co_return result<void>();
    } else {
      auto value = got->template get<Answer>(0);
      if (!value) co_return result<Answer>(in_place_error, make_error_code(errc::request_failed));
      co_return result<Answer>(boost::system::in_place_value, std::move(*value));
    }
  }

  std::shared_ptr<detail::entity_host> host_;
};

}  // namespace gossamer
