// Runs queries on one connection of libpq, each as a transaction of its own.
//
// Runs on: one thread at a time, which it blocks.
// Limits: a query that is silent for `query_timeout` is given up. The next login cancels it.
// Errors: throws `storage::error`, whose kind is `interrupted` unless the outcome is certain.
#pragma once

#include "gateway/store/postgresql_login.hpp"
#include "gateway/store/sql_connection.hpp"

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

struct pg_result;

namespace gossamer::storage {

/// Each query begins with this text, so that nodes recognise their queries in pg_stat_activity.
inline constexpr const char* query_mark = "/*gossamer*/";

class postgresql_link {
 public:
  /// The values of a row as texts, by the names of their columns. NULL is empty.
  using text_row = std::map<std::string, std::string>;

  explicit postgresql_link(libpq_handle connection);
  postgresql_link(const postgresql_link&) = delete;
  postgresql_link& operator=(const postgresql_link&) = delete;

  [[nodiscard]] pg_conn* handle() const { return connection_.get(); }
  /// False if the connection is known to be lost. It does not block.
  [[nodiscard]] bool is_open() const;
  /// Runs one statement that takes an array for each argument of the routine.
  std::vector<sql_row> call(const std::string& statement, const routine& definition,
                            std::span<const sql_row> arguments);
  /// Runs statements, and returns the first row of the last statement.
  text_row execute(const std::string& statements);

 private:
  using query_result = std::unique_ptr<pg_result, void (*)(pg_result*)>;

  [[noreturn]] void fail() const;
  [[noreturn]] void give_up();
  void await_result();
  query_result finish(int is_sent);

  libpq_handle connection_;
  bool lacks_standby_ = false;  // The running query's wait for a standby has been cancelled.
};

}  // namespace gossamer::storage
