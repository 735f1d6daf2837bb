// Sends queries through libpq without its blocking calls, so that they can time out, and classifies
// each error by whether the transaction may have committed.
#include "gateway/store/postgresql_link.hpp"

#include <array>
#include <fmt/format.h>
#include <libpq-fe.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <utility>

namespace gossamer::storage {
namespace {

// Only an ERROR of the server itself proves that the transaction has been rolled back.
error error_in_result(const PGresult* response) {
  const auto field = [response](int code) {
    const char* const text = PQresultErrorField(response, code);
    return std::string(text == nullptr ? "" : text);
  };
  const std::string state = field(PG_DIAG_SQLSTATE);
  // Only the primary message is used, because the error's other fields may quote an entry.
  const std::string details =
      state.empty() ? in_one_line(PQresultErrorMessage(response)) : field(PG_DIAG_MESSAGE_PRIMARY);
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

void put_big_endian(std::string& output, std::uint64_t value, unsigned size_bytes) {
  while (size_bytes-- != 0) output += static_cast<char>(value >> (8 * size_bytes));
}

/// Encodes one column of the rows in PostgreSQL's binary format of an array.
std::string array_of_column(std::span<const sql_row> rows, std::size_t column, bool has_numbers) {
  constexpr std::size_t bytea_oid = 17;
  constexpr std::size_t bigint_oid = 20;
  std::string output;
  // The header has the dimensions, flags, the type, the length and the first index.
  for (const std::size_t word :
       std::array<std::size_t, 5>{1, 0, has_numbers ? bigint_oid : bytea_oid, rows.size(), 1})
    put_big_endian(output, word, 4);
  for (const sql_row& row : rows) {
    put_big_endian(output, has_numbers ? 8 : row[column].data.size(), 4);
    if (has_numbers) {
      put_big_endian(output, row[column].number, 8);
    } else {
      output += row[column].data.view();
    }
  }
  return output;
}

std::vector<sql_row> rows_in_result(const PGresult* answer, std::string_view types) {
  std::vector<sql_row> rows;
  for (int i = 0; i < PQntuples(answer); ++i) {
    sql_row& row = rows.emplace_back();
    row.reserve(types.size());
    for (const char type : types) {
      const auto column = static_cast<int>(row.size());
      const std::string_view text(PQgetvalue(answer, i, column),
                                  static_cast<std::size_t>(PQgetlength(answer, i, column)));
      sql_value& value = row.emplace_back(type == 'b' ? bytes(text) : bytes());
      if (type == 'b') continue;
      for (const char byte : text)
        value.number = value.number << 8U | static_cast<unsigned char>(byte);
    }
  }
  return rows;
}

// libpq may read only a part of a large TLS record, and `poll` does not see the rest.
bool has_decrypted_bytes(PGconn* connection) {
  const auto* const tls = static_cast<const SSL*>(PQsslStruct(connection, "OpenSSL"));
  return tls != nullptr && SSL_pending(tls) > 0;
}

}  // namespace

// The receiver notices a cancelled wait for a standby. It recognises the warning by the server's
// function that has raised it, whose name is the same in all languages.
postgresql_link::postgresql_link(libpq_handle connection) : connection_(std::move(connection)) {
  PQsetNoticeReceiver(
      handle(),
      [](void* self, const PGresult* notice) {
        const char* const source = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
        if (source != nullptr && std::string_view(source) == "SyncRepWaitForLSN")
          static_cast<postgresql_link*>(self)->lacks_standby_ = true;
      },
      this);
}

// libpq notices that the server has closed the connection only when it reads.
bool postgresql_link::is_open() const {
  pollfd socket{PQsocket(handle()), POLLRDHUP, 0};
  return PQtransactionStatus(handle()) == PQTRANS_IDLE && ::poll(&socket, 1, 0) == 0;
}

std::vector<sql_row> postgresql_link::call(const std::string& statement, const routine& definition,
                                           std::span<const sql_row> arguments) {
  std::vector<std::string> arrays;
  for (const char type : definition.arguments)
    arrays.push_back(array_of_column(arguments, arrays.size(), type == 'i'));
  std::vector<const char*> values;
  std::vector<int> sizes;
  for (const std::string& array : arrays) {
    values.push_back(array.data());
    sizes.push_back(static_cast<int>(array.size()));
  }
  const std::vector<int> binary(values.size(), 1);
  const query_result answer = finish(
      PQsendQueryParams(handle(), (query_mark + statement).c_str(), static_cast<int>(values.size()),
                        nullptr, values.data(), sizes.data(), binary.data(), 1));
  return rows_in_result(answer.get(), definition.results);
}

postgresql_link::text_row postgresql_link::execute(const std::string& statements) {
  const query_result answer = finish(PQsendQuery(handle(), (query_mark + statements).c_str()));
  text_row row;
  for (int i = 0; i < PQnfields(answer.get()); ++i)
    row[PQfname(answer.get(), i)] =
        PQntuples(answer.get()) == 0 ? "" : PQgetvalue(answer.get(), 0, i);
  return row;
}

void postgresql_link::fail() const {
  throw error(fault::interrupted, in_one_line(PQerrorMessage(handle())));
}

void postgresql_link::give_up() {
  // The kernel must not deliver this query after a partition, when its caller has given up.
  const linger discard{1, 0};
  (void)::setsockopt(PQsocket(handle()), SOL_SOCKET, SO_LINGER, &discard, sizeof discard);
  throw error(fault::interrupted,
              fmt::format("a query has had no result for {} s", query_timeout.count()));
}

// The timeout counts from the last traffic, so that a large result may take longer. Like TLS,
// GSSAPI encryption hides received bytes from `poll`, but it cannot be asked for them. So each poll
// is short.
void postgresql_link::await_result() {
  constexpr int poll_ms = 100;
  for (time_point heard_at = clock::now();;) {
    const int unsent = PQflush(handle());
    if (unsent < 0) fail();
    if (PQisBusy(handle()) == 0) return;
    pollfd socket{PQsocket(handle()), POLLIN, 0};
    if (unsent != 0) socket.events = POLLIN | POLLOUT;
    if (has_decrypted_bytes(handle()) || ::poll(&socket, 1, poll_ms) > 0) heard_at = clock::now();
    if (PQconsumeInput(handle()) == 0) fail();
    if (PQisBusy(handle()) != 0 && clock::now() >= heard_at + query_timeout) give_up();
  }
}

// Rows arrive before the commit, so only the end of all results shows success.
postgresql_link::query_result postgresql_link::finish(int is_sent) {
  if (is_sent == 0) fail();
  query_result last(nullptr, PQclear);
  const auto has_failed = [&last] {
    return last != nullptr && PQresultStatus(last.get()) == PGRES_FATAL_ERROR;
  };
  for (;;) {
    await_result();
    query_result next(PQgetResult(handle()), PQclear);
    if (next == nullptr) break;
    if (!has_failed()) last = std::move(next);
    if (PQstatus(handle()) != CONNECTION_OK) fail();
  }
  if (std::exchange(lacks_standby_, false))
    throw error(
        fault::interrupted,
        "the wait for synchronous replication was cancelled, so a failover may lose the commit");
  if (has_failed()) throw error_in_result(last.get());
  if (PQtransactionStatus(handle()) != PQTRANS_IDLE) fail();
  return last;
}

}  // namespace gossamer::storage
