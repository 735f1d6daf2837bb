// The interface of a connection to SQLite or PostgreSQL, which runs the routines of schema.hpp.
//
// Runs on: one thread at a time, which it blocks. Errors: throws `storage::error`.
#pragma once

#include "gateway/store/schema.hpp"
#include "runtime/store/database.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::storage {

/// An integer or bytes; the routine's column types say which. NULL is read as 0, or as no bytes.
struct sql_value {
  // NOLINTBEGIN(google-explicit-constructor): rows are written as lists of their values
  sql_value(std::uint64_t value) : number(value) {}
  sql_value(bytes value) : data(std::move(value)) {}
  // NOLINTEND(google-explicit-constructor)
  std::uint64_t number = 0;  // The database has the same bits as a signed integer.
  bytes data;
};
using sql_row = std::vector<sql_value>;

class sql_connection {
 public:
  virtual ~sql_connection() = default;
  [[nodiscard]] virtual bool is_open() = 0;
  /// Runs a routine, and returns the rows of all steps. With `expects_locks`, it skips locked rooms
  /// and entities without first waiting for them.
  virtual std::vector<sql_row> run(const routine& definition, std::span<const sql_row> arguments,
                                   bool expects_locks) = 0;
};

/// Replaces each `pattern` in the text. It adapts the shared SQL to a database's dialect.
[[nodiscard]] inline std::string replace_all(std::string text, std::string_view pattern,
                                             std::string_view replacement) {
  for (auto offset = text.find(pattern); offset != std::string::npos;
       offset = text.find(pattern, offset + replacement.size()))
    text.replace(offset, pattern.size(), replacement);
  return text;
}

}  // namespace gossamer::storage
