// The routines of schema.hpp as functions of PostgreSQL, which take an array for each argument.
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
  std::string name;    // without the schema
  std::string create;  // the statement that creates it
  std::string call;    // the statement that calls it
};

/// A routine with `if_locked` has a function for each of these, and the others only for the first.
/// `skip_room` is slower, because each row of arguments is a subtransaction.
enum class on_lock : std::uint8_t { wait, wait_briefly, skip_room };

/// The key has the name of the routine.
using function_table = std::map<std::pair<std::string_view, on_lock>, postgresql_function>;
[[nodiscard]] const function_table& postgresql_functions();

}  // namespace gossamer::storage
