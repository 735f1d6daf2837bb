// Implements `storage::session`, the queries on one database connection, for SQLite and PostgreSQL.
// It converts requests to the arguments of the SQL routines in schema.hpp, and their rows to
// results.
#pragma once

#include "gateway/store/sql_connection.hpp"

#include <memory>

namespace gossamer::storage {

[[nodiscard]] std::unique_ptr<session> make_session(std::unique_ptr<sql_connection> link);

}  // namespace gossamer::storage
