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

// Most of a step's time in PostgreSQL is its start. So if there are several writes, and none needs
// a check or a least number, one statement does for all of them what the last two steps of that
// routine do for each. A full join cannot be planned as a nested loop.
constexpr std::string_view plain_writes = R"(
IF cardinality($1) > 2 AND 0 = ALL($12) AND 0 = ALL($7) THEN RETURN QUERY
  WITH given AS (
    SELECT *, row_number() OVER same_room AS nth, count(*) OVER same_room AS total
    FROM unnest($1, $3, $4, $5, $6, $10, $11) AS one(place, name, key_hash, digest, call_id, event, extra)
    WINDOW same_room AS (PARTITION BY name ORDER BY place
      ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)),
  heads AS (
    INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal)
    SELECT $2[1], name, total, now_us + total - 1, total, total FROM given WHERE nth = 1 ORDER BY name
    ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + excluded.seq, previous_us = r.time_us,
      time_us = greatest(r.time_us + excluded.seq, excluded.time_us),
      number = r.number + excluded.seq, ordinal = r.ordinal + excluded.seq RETURNING *),
  made AS (
    SELECT place, id, seq - total + nth AS seq, time_us - total + nth AS time_us,
      CASE nth WHEN 1 THEN previous_us ELSE time_us - total + nth - 1 END AS previous_us,
      number - total + nth AS number, ordinal - total + nth AS ordinal,
      key_hash, digest, call_id, event, extra FROM given FULL JOIN heads USING (name)),
  added AS (
    INSERT INTO gossamer.entries SELECT id, seq, time_us, previous_us, number, ordinal, NULL, NULL,
      key_hash, digest, call_id, event, nullif(extra, '') FROM made)
  SELECT place, 0::bigint, time_us, seq, previous_us, number, digest, call_id, 0::bigint, 0::bigint
  FROM made;
  RETURN;
END IF;
)";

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
BEGIN {}FOR {} IN SELECT * FROM unnest({}) LOOP
{}END LOOP; END $$;
)",
                  column_list(what.arguments, "{1}[]"), column_list(what.results, "r{0} {1}"),
                  what.writes ? "VOLATILE" : "STABLE", lock_timeout.count(),
                  replace_all(column_list(what.arguments, "a{0} {1}"), ",", ";"),
                  what.name == "write" ? plain_writes : "", column_list(what.arguments, "a{0}"),
                  parameters, steps);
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
