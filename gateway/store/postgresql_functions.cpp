#include "gateway/store/postgresql_functions.hpp"

#include "gateway/store/sql_connection.hpp"
#include "runtime/base/siphash.hpp"

#include <fmt/format.h>

namespace gossamer::storage {
namespace {

/// A list with one item for each type. In `form`, `{0}` counts from 1, and `{1}` is the type.
std::string column_list(std::string_view types, std::string_view form) {
  std::string text;
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (i != 0) text += ", ";
    text += fmt::format(fmt::runtime(form), i + 1, types[i] == 'i' ? "bigint" : "bytea");
  }
  return text;
}

std::string in_plpgsql(const routine& of, const routine_step& step) {
  std::string sql = replace_all(replace_all(step.sql, "?", "a"), "now_us()", "now_us");
  sql = step.kind == step_kind::change ? sql + ";"
        : of.writes ? fmt::format("{} INTO {}; IF FOUND THEN RETURN NEXT; END IF;", sql,
                                  column_list(of.results, "r{0}"))
                    : fmt::format("RETURN QUERY SELECT {} FROM ({}) AS step({});",
                                  column_list(of.results, "c{0}::{1}"), sql,
                                  column_list(of.results, "c{0}"));
  if (step.kind == step_kind::final_result) sql += " CONTINUE WHEN FOUND;";
  return step.condition == 0 ? sql
                             : fmt::format("IF a{} <> 0 THEN {} END IF;", step.condition, sql);
}

// All steps of a stable function see one snapshot. Each query has one right index, but a plan that
// is made while the tables are small would scan them.
postgresql_function function_for(const routine& what) {
  std::string steps;
  for (const routine_step& one : what.steps) steps += in_plpgsql(what, one) + "\n";
  const std::string parameters = column_list(what.arguments, "${0}");
  const std::string text =
      fmt::format(R"(({}) RETURNS TABLE ({}) LANGUAGE plpgsql {}
SET lock_timeout = '{}s' SET plan_cache_mode = force_generic_plan SET jit = off
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off AS $$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; {};
BEGIN FOR {} IN SELECT * FROM unnest({}) LOOP
{}END LOOP; END $$;
)",
                  column_list(what.arguments, "{1}[]"), column_list(what.results, "r{0} {1}"),
                  what.writes ? "VOLATILE" : "STABLE", lock_timeout.count(),
                  replace_all(column_list(what.arguments, "a{0} {1}"), ",", ";"),
                  column_list(what.arguments, "a{0}"), parameters, steps);
  const std::string name = fmt::format("{}_{:08x}", what.name, siphash({}, text) >> 32U);
  return {name, "CREATE OR REPLACE FUNCTION gossamer." + name + text,
          fmt::format("SELECT * FROM gossamer.{}({})", name, parameters)};
}

}  // namespace

const std::map<std::string_view, postgresql_function>& postgresql_functions() {
  static const auto all = [] {
    std::map<std::string_view, postgresql_function> made;
    for (const routine& one : all_routines()) made[one.name] = function_for(one);
    return made;
  }();
  return all;
}

}  // namespace gossamer::storage
