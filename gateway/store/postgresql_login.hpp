// Opens a connection with libpq, and distinguishes failures that may pass from permanent failures.
//
// Runs on: any thread, which it blocks for up to 3 s for each address of the URL.
// Errors: throws `storage::error`.
#pragma once

#include "gateway/store/postgresql_url.hpp"
#include "runtime/store/database.hpp"

#include <memory>
#include <string_view>

struct pg_conn;

namespace gossamer::storage {

using libpq_handle = std::unique_ptr<pg_conn, void (*)(pg_conn*)>;

/// Reads a URL for the installed libpq.
[[nodiscard]] postgresql_url url_for_libpq(std::string_view text);
/// Opens a non-blocking connection, whose server may be read-only. With `needs_cause`, a login that
/// is refused in a language other than English is repeated to learn the error's code.
[[nodiscard]] libpq_handle log_in(const postgresql_url& url, bool needs_cause);
/// Leaves in the URL only the addresses after that of this connection. Returns false if no address
/// is left.
[[nodiscard]] bool skip_address(pg_conn* connection, postgresql_url& url);
/// Joins the lines of a message of libpq.
[[nodiscard]] std::string in_one_line(std::string message);

}  // namespace gossamer::storage
