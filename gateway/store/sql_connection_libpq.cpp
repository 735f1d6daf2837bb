// A store in PostgreSQL. No query depends on the state of its connection, so a pooler such as
// PgBouncer may run each transaction on another one.
#include "gateway/store/postgresql_functions.hpp"
#include "gateway/store/sql_connection.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <libpq-fe.h>
#include <poll.h>
#include <sys/socket.h>

namespace gossamer::storage {
namespace {

// Without these, the server would keep the connections of a node that is cut off for hours.
constexpr const char* notice_lost_client = R"(
    SELECT count(set_config(name, wanted, false)) FROM pg_settings JOIN (VALUES
      ('tcp_keepalives_idle', '5'), ('tcp_keepalives_interval', '2'), ('tcp_keepalives_count', '3'),
      ('tcp_user_timeout', '10000')) AS ours(name, wanted) USING (name))";

// The results are the number of tables, those with a missing right, and the functions.
constexpr const char* survey = R"(
    SELECT count(*), string_agg(relname, ', ') FILTER (WHERE NOT (
        has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND
        has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))),
      (SELECT string_agg(proname, ' ') FROM pg_proc JOIN pg_namespace AS n ON n.oid = pronamespace
        WHERE nspname = 'gossamer')
    FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace WHERE nspname = 'gossamer'
      AND relname IN ('meta', 'rooms', 'entries', 'entities', 'revocations'))";
constexpr std::uint64_t table_count = 5;

// The lock's key is the text `gossamer`. A role that is given its schema needs no right to create
// one.
constexpr const char* begin_migration = R"(
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SELECT pg_advisory_xact_lock(7453302847714452850);
    DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'gossamer')
      THEN CREATE SCHEMA gossamer; END IF; END $$;)";

std::string in_one_line(const char* message) {
  std::string text = replace_all(replace_all(message, "\n", " "), "\t", "");
  while (text.ends_with(' ')) text.pop_back();
  return text;
}

// libpq repeats a URL that it cannot read, and takes a part of such a password for the host.
void check_url(const std::string& url) {
  PQconninfoOption* const parsed = PQconninfoParse(url.c_str(), nullptr);
  const bool is_parsed = parsed != nullptr;
  PQconninfoFree(parsed);
  const std::size_t at = url.rfind('@');
  if (!is_parsed || (at != std::string::npos && url.find_first_of("/@", url.find("//") + 2) != at))
    throw error(fault::unusable,
                "its URL is malformed or has an unknown parameter; in a name or password, write @ "
                "as %40, / as %2F and % as %25");
}

// libpq has no code for a failed connection. A message in another language is only tried again.
fault fault_of_connecting(std::string_view message) {
  const auto has = [message](std::string_view part) {
    return message.find(part) != std::string_view::npos;
  };
  if (has("authentication failed") || has("no password") || has("pg_hba.conf") ||
      has("permission denied") || has("not permitted to log in"))
    return fault::denied;
  return has("does not exist") || has("no such database") || has("certificate") ||
                 has("invalid ") || has("does not support SSL")
             ? fault::unusable
             : fault::unreachable;
}

// Only an ERROR of the server itself proves that the transaction has been rolled back.
error error_in_result(const PGresult* failed) {
  const auto field = [failed](int code) {
    const char* const text = PQresultErrorField(failed, code);
    return std::string(text == nullptr ? "" : text);
  };
  const std::string state = field(PG_DIAG_SQLSTATE);
  // The other fields may quote the content of an entry.
  const std::string details =
      state.empty() ? in_one_line(PQresultErrorMessage(failed)) : field(PG_DIAG_MESSAGE_PRIMARY);
  if (field(PG_DIAG_SEVERITY_NONLOCALIZED) != "ERROR" || state.starts_with("08") ||
      state == "40003")
    return {fault::interrupted, details};
  if (state == "53100") return {fault::full, details};
  if (state == "42501") return {fault::denied, details};
  if (state == "55P03" || state == "57014" || state.starts_with("40"))
    return {fault::locked, details};
  if (state == "25006" || state.starts_with("53")) return {fault::unreachable, details};
  return {state.starts_with("42") || state == "3F000" ? fault::unusable : fault::rejected, details};
}

void put_big_endian(std::string& out, std::uint64_t value, unsigned size_bytes) {
  while (size_bytes-- != 0) out += static_cast<char>(value >> (8 * size_bytes));
}

/// One column in the binary format of an array.
std::string array_of_column(std::span<const sql_row> rows, std::size_t column, bool has_numbers) {
  constexpr std::size_t bytea_oid = 17;
  constexpr std::size_t bigint_oid = 20;
  std::string out;
  // The header has the dimensions, flags, the type, the length and the first index.
  for (const std::size_t one :
       std::array<std::size_t, 5>{1, 0, has_numbers ? bigint_oid : bytea_oid, rows.size(), 1})
    put_big_endian(out, one, 4);
  for (const sql_row& row : rows) {
    put_big_endian(out, has_numbers ? 8 : row[column].data.size(), 4);
    has_numbers ? put_big_endian(out, row[column].number, 8) : void(out += row[column].data.view());
  }
  return out;
}

std::vector<sql_row> rows_in_result(const PGresult* from, std::string_view types) {
  std::vector<sql_row> rows;
  for (int i = 0; i < PQntuples(from); ++i) {
    sql_row& row = rows.emplace_back();
    row.reserve(types.size());
    for (const char type : types) {
      const auto column = static_cast<int>(row.size());
      const std::string_view text(PQgetvalue(from, i, column),
                                  static_cast<std::size_t>(PQgetlength(from, i, column)));
      sql_value& value = row.emplace_back(type == 'b' ? bytes(text) : bytes());
      if (type == 'b') continue;
      for (const char c : text) value.number = value.number << 8U | static_cast<unsigned char>(c);
    }
  }
  return rows;
}

class postgresql_connection final : public sql_connection {
 public:
  postgresql_connection(const std::string& url, bool may_create) {
    check_url(url);
    // The URL overrides what stands before it.
    const std::array<const char*, 8> names{
        "connect_timeout", "target_session_attrs", "fallback_application_name",
        "keepalives_idle", "keepalives_interval",  "keepalives_count",
        "dbname"};
    const std::array<const char*, 8> values{"3", "read-write", "gossamer", "5",
                                            "2", "3",          url.c_str()};
    link_.reset(PQconnectdbParams(names.data(), values.data(), 1));
    if (PQstatus(link_.get()) != CONNECTION_OK || PQsetnonblocking(link_.get(), 1) != 0)
      fail(fault_of_connecting(PQerrorMessage(link_.get())));
    PQsetNoticeProcessor(
        link_.get(), [](void*, const char*) {}, nullptr);
    (void)query(notice_lost_client, "");
    prepare_schema(may_create);
  }

  // libpq notices that the server has closed the connection only when it reads.
  bool is_open() override {
    pollfd socket{PQsocket(link_.get()), POLLRDHUP, 0};
    return PQtransactionStatus(link_.get()) == PQTRANS_IDLE && ::poll(&socket, 1, 0) == 0;
  }

  std::vector<sql_row> run(const routine& what, std::span<const sql_row> arguments) override {
    std::vector<std::string> arrays;
    for (const char type : what.arguments)
      arrays.push_back(array_of_column(arguments, arrays.size(), type == 'i'));
    return query(postgresql_functions().at(what.name).call.c_str(), what.results, arrays);
  }

 private:
  using query_result = std::unique_ptr<PGresult, decltype(&PQclear)>;

  [[noreturn]] void fail(fault kind) const {
    throw error(kind, in_one_line(PQerrorMessage(link_.get())));
  }

  std::vector<sql_row> query(const char* sql, std::string_view types,
                             const std::vector<std::string>& parameters = {}) {
    std::vector<const char*> values;
    std::vector<int> sizes;
    for (const std::string& one : parameters) {
      values.push_back(one.data());
      sizes.push_back(static_cast<int>(one.size()));
    }
    const std::vector<int> binary(values.size(), 1);
    return rows_in_result(
        finish(PQsendQueryParams(link_.get(), sql, static_cast<int>(values.size()), nullptr,
                                 values.data(), sizes.data(), binary.data(), 1))
            .get(),
        types);
  }

  // The timeout is one of silence, so that a large result may take longer.
  void transfer() {
    const int unsent = PQflush(link_.get());
    if (unsent < 0) fail(fault::interrupted);
    if (PQisBusy(link_.get()) == 0) return;
    pollfd socket{PQsocket(link_.get()), POLLIN, 0};
    if (unsent != 0) socket.events = POLLIN | POLLOUT;
    if (::poll(&socket, 1, milliseconds(query_timeout).count()) == 0) {
      // The kernel must not deliver this query after a partition, when its caller has given up.
      const linger discard{1, 0};
      (void)::setsockopt(socket.fd, SOL_SOCKET, SO_LINGER, &discard, sizeof discard);
      throw error(fault::interrupted,
                  fmt::format("a query has had no result for {} s", query_timeout.count()));
    }
    if (PQconsumeInput(link_.get()) == 0) fail(fault::interrupted);
  }

  // Rows arrive before the commit, so only the end of all results shows success.
  query_result finish(int is_sent) {
    if (is_sent == 0) fail(fault::interrupted);
    query_result last(nullptr, PQclear);
    const auto has_failed = [&last] {
      return last != nullptr && PQresultStatus(last.get()) == PGRES_FATAL_ERROR;
    };
    for (;;) {
      while (PQisBusy(link_.get()) != 0) transfer();
      query_result next(PQgetResult(link_.get()), PQclear);
      if (next == nullptr) break;
      if (!has_failed()) last = std::move(next);
      if (PQstatus(link_.get()) != CONNECTION_OK) fail(fault::interrupted);
    }
    if (has_failed()) throw error_in_result(last.get());
    if (PQtransactionStatus(link_.get()) != PQTRANS_IDLE) fail(fault::interrupted);
    return last;
  }

  void prepare_schema(bool may_create) {
    const sql_row found = query(survey, "ibb").at(0);
    const bool is_new = found[0].number == 0 && may_create;
    if (!found[1].data.empty())
      throw error(fault::denied,
                  fmt::format("permission denied: the role needs SELECT, INSERT, UPDATE and DELETE "
                              "on these tables of the schema gossamer: {}",
                              found[1].data.view()));
    if (!is_new)
      check_version(query("SELECT max(version)::bigint FROM gossamer.meta", "i").at(0)[0].number);
    if (!is_new && found[0].number != table_count)
      throw error(fault::unusable, "the schema gossamer lacks some of its tables");
    std::string missing = is_new ? create_tables() : "";
    for (const auto& [name, one] : postgresql_functions()) {
      if (found[2].data.view().find(one.name) == std::string_view::npos) missing += one.create;
    }
    if (!missing.empty())
      (void)finish(PQsendQuery(link_.get(), (begin_migration + missing).c_str()));
  }

  std::unique_ptr<PGconn, decltype(&PQfinish)> link_{nullptr, PQfinish};
};

}  // namespace

std::unique_ptr<sql_connection> connect_postgresql(const std::string& url, bool may_create) {
  return std::make_unique<postgresql_connection>(url, may_create);
}

}  // namespace gossamer::storage
