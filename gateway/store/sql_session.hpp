// Implements `storage::session` by the routines of schema.hpp, for either database.
#pragma once

#include "gateway/store/sql_connection.hpp"

#include <memory>

namespace gossamer::storage {

[[nodiscard]] std::unique_ptr<session> make_session(std::unique_ptr<sql_connection> link);

}  // namespace gossamer::storage
