// Turns the routines of schema.hpp into functions of PostgreSQL, so that a whole transaction is one
// statement. The functions take an array for each argument.
//
// A function's name ends with a hash of its text, so the nodes of two releases can share a schema.
#pragma once

#include "gateway/store/schema.hpp"

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer::storage {

struct postgresql_function {
  std::string name;    // The function's name without the schema.
  std::string create;  // The statement that creates the function.
  std::string call;    // The statement that calls the function.
};

/// What a function does when it meets a lock. A routine with `if_locked` has a function for each
/// mode, and any other routine only for `wait`.
/// `skip_room` is slower, because each row of arguments is a subtransaction.
enum class on_lock : std::uint8_t { wait, wait_briefly, skip_room };

/// The functions by the name of their routine and by their mode.
using function_table = std::map<std::pair<std::string_view, on_lock>, postgresql_function>;
[[nodiscard]] const function_table& postgresql_functions();

}  // namespace gossamer::storage
