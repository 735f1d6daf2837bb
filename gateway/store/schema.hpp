// The tables of a store, and the routines that use them, in SQL that SQLite and PostgreSQL share.
//
// A *routine* runs its steps once for each row of arguments, all in one transaction. With SQLite,
// this process runs the steps. PostgreSQL has each routine as a function, so a node that pauses
// holds no lock there.
//
// In the texts, `?1` is an argument, `now_us()` the time in microseconds since 1970, and
// `gossamer.` the prefix of a table. The tables are a stored format; docs/reference/store.md
// describes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::storage {

inline constexpr std::uint64_t schema_version = 1;

/// The statements that create the five tables which every store has, with a new random id.
[[nodiscard]] std::string create_tables();
/// The statements that create `deletions` and `rules`, which a store of release 0.5 lacks.
[[nodiscard]] std::string create_added_tables();
/// Errors: throws `storage::error` unless this release knows the version.
void check_version(std::uint64_t version);

enum class step_kind : std::uint8_t {
  change,
  result,
  final_result,  // If the step returns a row, the later steps are skipped for these arguments.
};

struct routine_step {
  step_kind kind;
  /// The number of the argument that must not be 0 for the step to run, or 0 if it always runs.
  std::size_t condition;
  std::string sql;
};

struct routine {
  std::string_view name;
  bool writes;  // If true, each step returns at most one row.
  /// One letter for each column: `i` is a 64-bit integer, and `b` is bytes.
  std::string_view arguments;
  std::string_view results;
  std::vector<routine_step> steps;
  /// If this query is given, the arguments 2 and 3 name a room or an entity, whose rows follow
  /// each other. For one that another program has locked, it runs in place of the steps.
  std::string_view if_locked{};
};

/// Each routine serves the function of `session` that has its name.
[[nodiscard]] const std::vector<routine>& all_routines();

}  // namespace gossamer::storage
