// Keeps the type of a `caf::typed_actor` when it is named, found or asked.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/detail/implicit_conversions.hpp>
#include <caf/message.hpp>
#include <caf/type_nr.hpp>
#include <caf/typed_actor.hpp>

#include <set>
#include <string>
#include <type_traits>
#include <vector>

namespace gossamer::detail {

template <class Handle>
struct typed_handle;

template <class... Signatures>
struct typed_handle<caf::typed_actor<Signatures...>> {
  using handle = caf::typed_actor<Signatures...>;

  [[nodiscard]] static std::set<std::string> signatures(const caf::actor_system& system) {
    return system.message_types<handle>();
  }
  [[nodiscard]] static caf::actor untyped(const handle& actor) {
    return caf::actor_cast<caf::actor>(actor);
  }
  [[nodiscard]] static std::vector<handle> from(const std::vector<caf::actor>& actors) {
    std::vector<handle> handles;
    handles.reserve(actors.size());
    for (const caf::actor& actor : actors) handles.push_back(caf::actor_cast<handle>(actor));
    return handles;
  }
};

/// True if CAF may match the value at run time. It takes integers of one size and sign as one type,
/// and compares a plain `caf::atom_value` by its value.
template <class Wanted, class Given>
inline constexpr bool value_fits = std::is_same_v<Wanted, Given> ||
                                   (caf::type_nr<Wanted>::value != 0 &&
                                    caf::type_nr<Wanted>::value == caf::type_nr<Given>::value &&
                                    !(caf::is_atom_constant<Wanted>::value &&
                                      caf::is_atom_constant<Given>::value));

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
