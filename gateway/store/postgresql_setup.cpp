// The queries with which a new connection checks PostgreSQL's settings and the role's rights, and
// creates the missing parts of the schema.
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

// Without the settings for TCP, the server would keep the connections of a cut-off node for hours.
// Behind a pooler they are not set, because they would stay in force for other programs. A pooler
// is recognised by announcing another pid than the backend's.
constexpr std::string_view greeting = R"(
    SELECT current_setting('server_version') AS version,
      concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
        current_setting('synchronous_commit')) AS identity, EXISTS (SELECT {3}) AS has_abandoned,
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
      string_agg(relname, ', ') FILTER (WHERE row_security_active(c.oid)) AS filtered,
      string_agg(relname, ', ') FILTER (WHERE NOT (
        has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND
        has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))) AS denied,
      (SELECT string_agg(proname || '=' || has_function_privilege(p.oid, 'EXECUTE'), ' ')
        FROM pg_proc AS p JOIN pg_namespace AS n ON n.oid = pronamespace
        WHERE nspname = 'gossamer') AS functions,
      coalesce((SELECT has_schema_privilege(oid, 'CREATE') FROM pg_namespace
        WHERE nspname = 'gossamer'), has_database_privilege(current_database(), 'CREATE')) AS creates
    FROM {})";

// The lock's key is the text `gossamer`. The schema is created only if it is missing, so a role
// that is given its schema needs no right to create schemas.
constexpr const char* begin_migration = R"(
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SELECT pg_advisory_xact_lock(7453302847714452850);
    DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'gossamer')
      THEN CREATE SCHEMA gossamer; END IF; END $$;)";

// Copies the grants of `entries` to the added tables, so that a role that could use or back up the
// store can still do so after the migration.
constexpr const char* copy_grants = R"(
    DO $$ DECLARE given record; BEGIN
      FOR given IN SELECT acl.* FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner))) AS acl
          WHERE oid = 'gossamer.entries'::regclass LOOP
        EXECUTE format('GRANT %s ON gossamer.deletions, gossamer.rules TO %s', given.privilege_type,
          CASE given.grantee WHEN 0 THEN 'PUBLIC' ELSE given.grantee::regrole::text END);
      END LOOP; END $$;)";

// Returns the FROM clause that selects the queries which their nodes have given up. A backend that
// waits does not notice that its node has gone. A request of PQcancel would be lost with the node
// or the network, and an unfinished request crashes PgBouncer 1.18. A role may call
// pg_stat_get_activity even if it may not read the view pg_stat_activity.
std::string abandoned_queries() {
  constexpr milliseconds age = query_timeout - milliseconds(200);
  return fmt::format(R"(FROM pg_stat_get_activity(NULL) WHERE state = 'active' AND query LIKE '{}%'
      AND pg_get_userbyid(usesysid) = session_user AND pid <> pg_backend_pid()
      AND query_start < now() - interval '{} ms' AND wait_event_type IS DISTINCT FROM 'Client')",
                     query_mark, age.count());
}

/// Runs a query. Returns nothing if the server refuses it, as managed servers do for some
/// functions.
std::optional<postgresql_link::text_row> try_query(postgresql_link& link,
                                                   const std::string& query) try {
  return link.execute(query);
} catch (const error& exception) {
  if (is_transient(exception.kind)) throw;
  return std::nullopt;
}

/// Runs maintenance without which a connection is still usable. Returns false if the statements
/// fail, even because of a lock.
bool try_maintenance(postgresql_link& link, const std::string& statements) try {
  link.execute(statements);
  return true;
} catch (const error& exception) {
  if (exception.kind == fault::interrupted) throw;
  return false;
}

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
                    "ALTER ROLE ... SET synchronous_commit = on, and let a pooler reconnect",
                    mode, mode == "off" ? "crash" : "failover"));
  if (!row.at("unlogged").empty())
    warnings.push_back(fmt::format(
        "a crash or a failover empties the unlogged tables {}; run ALTER TABLE ... SET LOGGED",
        row.at("unlogged")));
  if (row.at("samples") == "t")
    warnings.push_back(
        fmt::format("erased text can stay readable in pg_stats. If this remains after a node's "
                    "start, drop your views on the payloads, and run the following as the tables' "
                    "owner, which locks them while it rebuilds one index: {} {}",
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
  const auto row = link.execute(fmt::format(greeting, our_tables, is_payload,
                                            PQbackendPID(link.handle()), abandoned_queries()));
  if (row.at("has_abandoned") == "t")
    try_query(link, "SELECT pg_cancel_backend(pid) " + abandoned_queries());
  return {row.at("version"), row.at("identity"), row.at("read_only") == "on", warnings_in(row),
          row.at("samples") == "t"};
}

bool has_foreign_locks(postgresql_link& link) {
  const auto row = try_query(link, fmt::format(R"(SELECT EXISTS (
      SELECT FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
      WHERE relation IN ('gossamer.rooms'::regclass, 'gossamer.entries'::regclass,
          'gossamer.entities'::regclass)
        AND mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock')
        AND coalesce(query, '') NOT LIKE '{}%'))",
                                               query_mark));
  return !row || row->at("exists") == "t";
}

timeline timeline_of(postgresql_link& link) {
  const auto row = try_query(link, R"(SELECT system_identifier,
      substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) AS number FROM pg_control_system())");
  return row ? timeline{row->at("system_identifier"), row->at("number")} : timeline();
}

std::string plan_migration(postgresql_link& link, bool may_create) {
  const auto inventory = link.execute(fmt::format(survey, our_tables));
  const bool is_new = inventory.at("first_tables") == "0" && may_create;
  if (!inventory.at("denied").empty())
    throw error(fault::denied,
                "permission denied: the role needs SELECT, INSERT, UPDATE and DELETE on these "
                "tables of the schema gossamer: " +
                    inventory.at("denied"));
  if (!inventory.at("filtered").empty())
    throw error(fault::denied,
                "row-level security may hide rows from this role; turn it off, or use the owner of "
                "these tables: " +
                    inventory.at("filtered"));
  if (!is_new) {
    const auto meta =
        link.execute(waiting_at_most(lock_timeout) + "SELECT max(version) FROM gossamer.meta");
    check_version(std::strtoull(meta.at("max").c_str(), nullptr, 10));
    if (inventory.at("first_tables") != "5")
      throw error(fault::unusable, "the schema gossamer lacks some of its tables");
  }
  std::string missing = is_new ? create_tables() + alter_payloads("SET STATISTICS 0") : "";
  if (inventory.at("all_tables") != "7")
    missing += create_added_tables() + (is_new ? "" : copy_grants);
  const std::string& functions = inventory.at("functions");
  for (const auto& [key, function] : postgresql_functions()) {
    if (functions.contains(function.name + "=f"))
      throw error(
          fault::denied,
          "permission denied: the role needs EXECUTE on the functions of the schema gossamer");
    if (!functions.contains(function.name)) missing += function.create;
  }
  if (missing.empty()) return {};
  if (inventory.at("creates") != "t")
    throw error(fault::denied,
                "permission denied: at a release's first start, the role needs CREATE on the "
                "schema gossamer, or on the database if that schema is missing");
  return waiting_at_most(lock_timeout) + begin_migration + missing;
}

void repair_sequence(postgresql_link& link) {
  try_maintenance(link, waiting_at_most(milliseconds(50)) + R"(
      SELECT setval(ids, greatest(nextval(ids), last_id))
      FROM pg_get_serial_sequence('gossamer.rooms', 'id') AS ids,
        (SELECT max(id) FROM gossamer.rooms) AS used(last_id)
      WHERE CASE WHEN has_sequence_privilege(ids, 'SELECT') AND has_sequence_privilege(ids, 'UPDATE')
        THEN coalesce(pg_sequence_last_value(ids), 0) < last_id END)");
}

// Only a change of its type lets an owner drop the statistics of a column. That locks the table and
// rebuilds an index, so a large table is left to the operator, whom `greet_server` warns.
void hide_payloads(postgresql_link& link) {
  if (!try_maintenance(link, waiting_at_most(lock_timeout) + alter_payloads("SET STATISTICS 0")))
    return;
  try_maintenance(link,
                  fmt::format(R"({} SET LOCAL statement_timeout = 1000;
      DO $$ BEGIN IF pg_relation_size('gossamer.entries') < 64e6 THEN {} END IF; END $$)",
                              waiting_at_most(milliseconds(250)), alter_payloads("TYPE bytea")));
}

}  // namespace gossamer::storage
