// The routines of schema.hpp as functions of PostgreSQL, which take an array for each argument.
//
// A function's name ends with a hash of its text, so the nodes of two releases can share a schema.
#pragma once

#include "gateway/store/schema.hpp"

#include <map>
#include <string>
#include <string_view>

namespace gossamer::storage {

struct postgresql_function {
  std::string name;    // without the schema
  std::string create;  // the statement that creates it
  std::string call;    // the statement that calls it
};

/// By the names of their routines.
[[nodiscard]] const std::map<std::string_view, postgresql_function>& postgresql_functions();

}  // namespace gossamer::storage
