// Keeps the type of a `caf::typed_actor` when it is named, found, supervised or asked.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/detail/implicit_conversions.hpp>
#include <caf/message.hpp>
#include <caf/type_nr.hpp>
#include <caf/typed_actor.hpp>

#include <concepts>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// Returns CAF's texts for the signatures of a typed handle. It is null for `caf::actor`.
using signature_source = std::set<std::string> (*)(const caf::actor_system&);

template <class Handle>
struct typed_handle {
  static constexpr signature_source signatures = []() -> signature_source {
    if constexpr (std::is_same_v<Handle, caf::actor>) {
      return nullptr;
    } else {
      return [](const caf::actor_system& system) { return system.message_types<Handle>(); };
    }
  }();
  [[nodiscard]] static caf::actor untyped(const Handle& actor) {
    return caf::actor_cast<caf::actor>(actor);
  }
  [[nodiscard]] static Handle from(const caf::actor& actor) {
    return caf::actor_cast<Handle>(actor);
  }
  [[nodiscard]] static std::vector<Handle> from(const std::vector<caf::actor>& actors) {
    std::vector<Handle> handles;
    handles.reserve(actors.size());
    for (const caf::actor& actor : actors) handles.push_back(from(actor));
    return handles;
  }
};

template <class Handle>
inline constexpr bool is_actor_handle = std::is_same_v<Handle, caf::actor>;
template <class... Signatures>
inline constexpr bool is_actor_handle<caf::typed_actor<Signatures...>> = true;

/// A function that spawns an actor, and may take the fence of a singleton.
template <class Factory>
struct actor_factory {
  static auto call(Factory& factory, [[maybe_unused]] std::uint64_t fence) {
    if constexpr (std::invocable<Factory&, std::uint64_t>) {
      return factory(fence);
    } else if constexpr (std::invocable<Factory&>) {
      return factory();
    }
  }
  using result = decltype(call(std::declval<Factory&>(), 0));
  static_assert(is_actor_handle<result>,
                "gossamer: a factory spawns an actor and returns its handle, as in [&] { return "
                "io.system().spawn(pricer); }");
  using handle = std::conditional_t<is_actor_handle<result>, result, caf::actor>;

  [[nodiscard]] static std::function<caf::actor(std::uint64_t)> erased(Factory factory) {
    return [factory = std::move(factory)](std::uint64_t fence) mutable {
      if constexpr (is_actor_handle<result>)
        return typed_handle<handle>::untyped(call(factory, fence));
      return caf::actor();
    };
  }
};

/// True if CAF may match the value at run time. It takes integers of one size and sign as one type,
/// and compares a plain `caf::atom_value` by its value.
template <class Wanted, class Given>
inline constexpr bool value_fits =
    std::is_same_v<Wanted, Given> ||
    (caf::type_nr<Wanted>::value != 0 &&
     caf::type_nr<Wanted>::value == caf::type_nr<Given>::value &&
     !(caf::is_atom_constant<Wanted>::value && caf::is_atom_constant<Given>::value));

template <class... Given, class... Wanted, class Output>
constexpr bool fits(std::type_identity<caf::typed_mpi<caf::detail::type_list<Wanted...>, Output>>) {
  if constexpr (sizeof...(Wanted) == sizeof...(Given)) return (value_fits<Wanted, Given> && ...);
  return false;
}

/// False if the actor is typed, and certainly has no handler for these values. CAF itself answers
/// the messages that begin with `sys_atom`.
template <class Handle, class... Values>
inline constexpr bool takes_message = true;
template <class... Signatures, class First, class... Rest>
inline constexpr bool takes_message<caf::typed_actor<Signatures...>, First, Rest...> =
    std::is_same_v<First, caf::message> || std::is_same_v<First, caf::sys_atom> ||
    (fits<First, Rest...>(std::type_identity<Signatures>()) || ...);

}  // namespace gossamer::detail
