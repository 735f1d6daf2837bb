// Implements `storage::session` for SQLite and PostgreSQL: converts requests to the arguments of
// the routines in schema.hpp, and their rows to results.
#pragma once

#include "gateway/store/sql_connection.hpp"

#include <memory>

namespace gossamer::storage {

[[nodiscard]] std::unique_ptr<session> make_session(std::unique_ptr<sql_connection> link);

}  // namespace gossamer::storage
