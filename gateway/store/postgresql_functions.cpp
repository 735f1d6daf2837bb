// Generates PL/pgSQL from the *routines* of schema.hpp, each of which is a list of SQL steps that
// run in one transaction.
#include "gateway/store/postgresql_functions.hpp"

#include "gateway/store/sql_connection.hpp"
#include "runtime/base/siphash.hpp"

#include <fmt/format.h>

namespace gossamer::storage {
namespace {

/// Returns a comma-separated list with one copy of `form` for each letter of `types`. In `form`,
/// `{0}` counts from 1, and `{1}` is the SQL type.
std::string column_list(std::string_view types, std::string_view form) {
  std::string text;
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (i != 0) text += ", ";
    text += fmt::format(fmt::runtime(form), i + 1, types[i] == 'i' ? "bigint" : "bytea");
  }
  return text;
}

std::string in_plpgsql(const routine& definition, const routine_step& step) {
  std::string sql = replace_all(replace_all(step.sql, "?", "a"), "now_us()", "now_us");
  sql = step.kind == step_kind::change ? sql + ";"
        : definition.writes ? fmt::format("{} INTO {}; IF FOUND THEN RETURN NEXT; END IF;", sql,
                                          column_list(definition.results, "r{0}"))
                            : fmt::format("RETURN QUERY SELECT {} FROM ({}) AS step({});",
                                          column_list(definition.results, "c{0}::{1}"), sql,
                                          column_list(definition.results, "c{0}"));
  if (step.kind == step_kind::final_result) sql += " CONTINUE WHEN FOUND;";
  return step.condition == 0 ? sql
                             : fmt::format("IF a{} <> 0 THEN {} END IF;", step.condition, sql);
}

// The fast path of the routine `write`. Most of a step's time in PostgreSQL is its start. So if
// there are several writes, and none needs a check or a least number, one statement updates all
// their rooms and inserts all their entries. It uses a full join, which cannot be planned as a
// nested loop.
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

// A server that has become read-only may no longer get the commits of other nodes. A commit whose
// wait for the standby is cancelled says so only by a warning, which must therefore be sent.
constexpr std::string_view preamble = R"(
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
)";

/// How long a commit for several rooms waits for the lock of one room.
constexpr milliseconds room_lock_timeout{250};

// Wraps the steps so that they skip a locked room. But if the room has just had an entry, the lock
// is probably that of another node's commit, and worth the wait. Without that wait, a node could
// lose a busy room to other nodes time and again.
std::string skipping_locked_rooms(const routine& definition, const std::string& steps) {
  return fmt::format(
      R"(IF a3 IS DISTINCT FROM locked_room THEN BEGIN
PERFORM set_config('lock_timeout', '1', true);
PERFORM set_config('lock_timeout', '{}', true) FROM gossamer.rooms WHERE nsp = a2 AND name = a3
  AND abs(extract(epoch FROM clock_timestamp()) * 1000000 - time_us) < 1000000;
{}CONTINUE;
EXCEPTION WHEN lock_not_available THEN locked_room := a3; END; END IF;
{}
)",
      room_lock_timeout.count(), steps,
      in_plpgsql(definition, {step_kind::result, 0, std::string(definition.if_locked)}));
}

// A routine that only reads is STABLE, so that all its steps see one snapshot. Table scans are off:
// each query has one right index, but a plan that is made while the tables are small would scan
// them.
postgresql_function function_for(const routine& definition, on_lock mode) {
  std::string steps;
  for (const routine_step& step : definition.steps) steps += in_plpgsql(definition, step) + "\n";
  if (mode == on_lock::skip_room) steps = skipping_locked_rooms(definition, steps);
  const milliseconds timeout = mode == on_lock::wait ? lock_timeout : room_lock_timeout;
  const std::string parameters = column_list(definition.arguments, "${0}");
  const std::string text = fmt::format(
      R"(({}) RETURNS TABLE ({}) LANGUAGE plpgsql {}
SET lock_timeout = {} SET plan_cache_mode = force_generic_plan SET jit = off SET row_security = off
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off AS $$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; {};
BEGIN {}{}FOR {} IN SELECT * FROM unnest({}) LOOP
{}END LOOP; END $$;
)",
      column_list(definition.arguments, "{1}[]"), column_list(definition.results, "r{0} {1}"),
      definition.writes ? "VOLATILE" : "STABLE", timeout.count(),
      replace_all(column_list(definition.arguments, "a{0} {1}"), ",", ";"), preamble,
      definition.name == "write" && mode != on_lock::skip_room ? plain_writes : "",
      column_list(definition.arguments, "a{0}"), parameters, steps);
  const std::string name = fmt::format("{}_{:08x}", definition.name, siphash({}, text) >> 32U);
  return {name, "CREATE OR REPLACE FUNCTION gossamer." + name + text,
          fmt::format("SELECT * FROM gossamer.{}({})", name, parameters)};
}

}  // namespace

const function_table& postgresql_functions() {
  static const auto functions = [] {
    function_table table;
    for (const routine& definition : all_routines()) {
      for (const on_lock mode : {on_lock::wait, on_lock::wait_briefly, on_lock::skip_room}) {
        if (mode == on_lock::wait || !definition.if_locked.empty())
          table[{definition.name, mode}] = function_for(definition, mode);
      }
    }
    return table;
  }();
  return functions;
}

}  // namespace gossamer::storage
