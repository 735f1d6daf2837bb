#include "gateway/store/postgresql_setup.hpp"

#include "gateway/store/postgresql_functions.hpp"

#include <cstdlib>
#include <fmt/format.h>
#include <libpq-fe.h>

namespace gossamer::storage {
namespace {

// These queries read only the catalogue, so no lock on our tables holds them up.
constexpr std::string_view our_tables = R"(
    (SELECT c.* FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
      WHERE nspname = 'gossamer' AND relname IN
        ('meta', 'rooms', 'entries', 'entities', 'revocations', 'deletions', 'rules')) AS c)";
constexpr std::string_view is_payload =
    "attname IN ('event', 'extra', 'state', 'attachments', 'timers')";

// Without the settings for TCP, the server would keep the connections of a node that is cut off for
// hours. Behind a pooler they would stay for other programs; a pooler announces a pid of its own.
constexpr std::string_view greeting = R"(
    SELECT current_setting('server_version') AS version,
      extract(epoch FROM pg_postmaster_start_time()) AS start_time,
      current_setting('transaction_read_only') AS read_only, current_setting('fsync') AS fsync,
      current_setting('synchronous_commit') AS synchronous_commit,
      current_setting('synchronous_standby_names') AS standbys,
      (SELECT string_agg(relname, ', ') FROM {0} WHERE relpersistence = 'u') AS unlogged,
      EXISTS (SELECT FROM {0} JOIN pg_attribute ON attrelid = c.oid
          WHERE {1} AND attstattarget IS DISTINCT FROM 0)
        OR EXISTS (SELECT FROM pg_stats WHERE schemaname = 'gossamer' AND {1}
          AND tablename IN ('entries', 'entities')) AS samples,
      CASE WHEN pg_backend_pid() = {2} THEN (SELECT count(set_config(name, wanted, false))
        FROM (VALUES ('tcp_keepalives_idle', '5'), ('tcp_keepalives_interval', '2'),
          ('tcp_keepalives_count', '3'), ('tcp_user_timeout', '10000')) AS ours(name, wanted)) END)";

constexpr std::string_view survey = R"(
    SELECT count(*) FILTER (WHERE relname NOT IN ('deletions', 'rules')) AS first_tables,
      count(*) AS all_tables,
      string_agg(relname, ', ') FILTER (WHERE NOT (
        has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND
        has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))) AS denied,
      (SELECT string_agg(proname || '=' || has_function_privilege(p.oid, 'EXECUTE'), ' ')
        FROM pg_proc AS p JOIN pg_namespace AS n ON n.oid = pronamespace
        WHERE nspname = 'gossamer') AS functions,
      coalesce((SELECT has_schema_privilege(oid, 'CREATE') FROM pg_namespace
        WHERE nspname = 'gossamer'), has_database_privilege(current_database(), 'CREATE')) AS creates
    FROM {})";

// The lock's key is the text `gossamer`. A role that is given its schema needs no right to create
// one.
constexpr const char* begin_migration = R"(
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SELECT pg_advisory_xact_lock(7453302847714452850);
    DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'gossamer')
      THEN CREATE SCHEMA gossamer; END IF; END $$;)";

// A role that could use or back up the store can still do so after the migration.
constexpr const char* copy_grants = R"(
    DO $$ DECLARE given record; BEGIN
      FOR given IN SELECT acl.* FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner))) AS acl
          WHERE oid = 'gossamer.entries'::regclass LOOP
        EXECUTE format('GRANT %s ON gossamer.deletions, gossamer.rules TO %s', given.privilege_type,
          CASE given.grantee WHEN 0 THEN 'PUBLIC' ELSE given.grantee::regrole::text END);
      END LOOP; END $$;)";

std::string alter_payloads(std::string_view change) {
  return fmt::format(
      "ALTER TABLE gossamer.entries ALTER event {0}, ALTER extra {0}; ALTER TABLE "
      "gossamer.entities ALTER state {0}, ALTER attachments {0}, ALTER timers {0};",
      change);
}

std::string waiting_at_most(milliseconds timeout) {
  return fmt::format("SET LOCAL lock_timeout = {};", timeout.count());
}

std::vector<std::string> warnings_in(const postgresql_link::text_row& row) {
  std::vector<std::string> warnings;
  if (row.at("fsync") == "off")
    warnings.emplace_back(
        "the server has fsync = off, so a crash of its host can lose answered writes; turn it on");
  const std::string& mode = row.at("synchronous_commit");
  if (mode == "off" || (mode == "local" && !row.at("standbys").empty()))
    warnings.push_back(
        fmt::format("the role has synchronous_commit = {}, so a {} can lose answered writes; run "
                    "ALTER ROLE ... SET synchronous_commit = on",
                    mode, mode == "off" ? "crash" : "failover"));
  if (!row.at("unlogged").empty())
    warnings.push_back(fmt::format(
        "a crash or a failover empties the unlogged tables {}; run ALTER TABLE ... SET LOGGED",
        row.at("unlogged")));
  if (row.at("samples") == "t")
    warnings.push_back(fmt::format(
        "erased text can stay readable in pg_stats. If this remains after a node's start, run the "
        "following as the tables' owner, which locks them while it rebuilds one index: {} {}",
        alter_payloads("SET STATISTICS 0"), alter_payloads("TYPE bytea")));
  return warnings;
}

}  // namespace

server_facts greet_server(postgresql_link& link) {
  constexpr int oldest_version = 12;
  if (const int version = PQserverVersion(link.handle()) / 10'000; version < oldest_version)
    throw error(fault::unusable,
                fmt::format("the server is PostgreSQL {}, and the oldest version that works is {}",
                            version, oldest_version));
  const auto row =
      link.execute(fmt::format(greeting, our_tables, is_payload, PQbackendPID(link.handle())));
  if (row.at("read_only") == "on") throw no_primary("the server is read-only");
  return {row.at("version"), row.at("start_time"), warnings_in(row), row.at("samples") == "t"};
}

timeline timeline_of(postgresql_link& link) try {
  const auto row = link.execute(R"(SELECT system_identifier,
      substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) AS number FROM pg_control_system())");
  return {row.at("system_identifier"), row.at("number")};
} catch (const error& failed) {
  if (is_transient(failed.kind)) throw;
  return {};
}

std::string plan_migration(postgresql_link& link, bool may_create) {
  const auto found = link.execute(fmt::format(survey, our_tables));
  const bool is_new = found.at("first_tables") == "0" && may_create;
  if (!found.at("denied").empty())
    throw error(fault::denied,
                "permission denied: the role needs SELECT, INSERT, UPDATE and DELETE on these "
                "tables of the schema gossamer: " +
                    found.at("denied"));
  if (!is_new) {
    const auto meta =
        link.execute(waiting_at_most(lock_timeout) + "SELECT max(version) FROM gossamer.meta");
    check_version(std::strtoull(meta.at("max").c_str(), nullptr, 10));
    if (found.at("first_tables") != "5")
      throw error(fault::unusable, "the schema gossamer lacks some of its tables");
  }
  std::string missing = is_new ? create_tables() + alter_payloads("SET STATISTICS 0") : "";
  if (found.at("all_tables") != "7") missing += create_added_tables() + (is_new ? "" : copy_grants);
  const std::string& functions = found.at("functions");
  for (const auto& [key, function] : postgresql_functions()) {
    if (functions.find(function.name + "=f") != std::string::npos)
      throw error(
          fault::denied,
          "permission denied: the role needs EXECUTE on the functions of the schema gossamer");
    if (functions.find(function.name) == std::string::npos) missing += function.create;
  }
  if (missing.empty()) return missing;
  if (found.at("creates") != "t")
    throw error(fault::denied,
                "permission denied: at a release's first start, the role needs CREATE on the "
                "schema gossamer, or on the database if that schema is missing");
  return waiting_at_most(lock_timeout) + begin_migration + missing;
}

// Only a change of its type lets an owner drop the statistics of a column. That locks the table and
// rebuilds an index, so a large table is left to the operator.
void hide_payloads(postgresql_link& link) try {
  link.execute(waiting_at_most(lock_timeout) + alter_payloads("SET STATISTICS 0"));
  link.execute(fmt::format(R"({} SET LOCAL statement_timeout = 1000;
      DO $$ BEGIN IF pg_relation_size('gossamer.entries') < 64e6 THEN {} END IF; END $$)",
                           waiting_at_most(milliseconds(250)), alter_payloads("TYPE bytea")));
} catch (const error& failed) {
  // The warning of `greet_server` remains.
  if (failed.kind == fault::interrupted) throw;
}

}  // namespace gossamer::storage
