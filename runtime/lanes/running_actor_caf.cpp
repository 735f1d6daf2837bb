// Turns an actor and a message into a few words that are cheap to store, and these into text.
#include "runtime/lanes/running_actor_caf.hpp"

#include <boost/core/demangle.hpp>
#include <caf/atom.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/type_erased_tuple.hpp>
#include <caf/type_nr.hpp>

#include <fmt/format.h>

namespace gossamer {

using std::memory_order_relaxed;

message_type message_type::of(const caf::type_erased_tuple& content) noexcept {
  if (content.size() == 0) return {};
  const auto [number, type] = content.type(0);
  if (number != caf::type_nr<caf::atom_value>::value) return {number == 0 ? type : nullptr, number};
  return {nullptr, number, *static_cast<const std::uint64_t*>(content.get(0))};
}

std::string message_type::text() const {
  if (own_type != nullptr) return boost::core::demangle(own_type->name());
  if (builtin_number == 0) return {};
  if (atom != 0) return fmt::format("the atom '{}'", to_string(static_cast<caf::atom_value>(atom)));
  if (builtin_number == caf::type_nr<std::string>::value) return "std::string";
  if (builtin_number == caf::type_nr<int>::value) return "int";
  const std::string_view name = caf::numbered_type_names[builtin_number - 1];
  return std::string(name.substr(name.starts_with('@') ? 1 : 0));
}

std::string message_type::phrase() const {
  const std::string type = text();
  return type.empty() ? type : ", in a message that begins with " + type;
}

// The name of a stateful actor is part of its state, which its first job constructs.
void running_actor::set(const caf::scheduled_actor& actor) noexcept {
  const char* const name =
      actor.getf(caf::abstract_actor::is_initialized_flag) ? actor.name() : nullptr;
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): this is the name of an actor that has none
  const bool has_own_name = name != nullptr && name != actor.caf::scheduled_actor::name();
  if (has_own_name) own_name_.set(handler_name(name));
  class_.store(has_own_name ? nullptr : &typeid(actor), memory_order_relaxed);
  id_.store(actor.id(), memory_order_relaxed);
}

void running_actor::set(const message_type& type) noexcept {
  own_type_.store(type.own_type, memory_order_relaxed);
  builtin_number_.store(type.builtin_number, memory_order_relaxed);
  atom_.store(type.atom, memory_order_relaxed);
}

std::string running_actor::name() const {
  const std::type_info* const type = class_.load(memory_order_relaxed);
  if (type == nullptr) return std::string(own_name_.read().name.text());
  return boost::core::demangle(type->name());
}

message_type running_actor::message() const noexcept {
  return {own_type_.load(memory_order_relaxed), builtin_number_.load(memory_order_relaxed),
          atom_.load(memory_order_relaxed)};
}

}  // namespace gossamer
