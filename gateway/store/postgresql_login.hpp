// Opens a connection with libpq, and tells the failures that waiting may cure from the others.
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

/// Every server of the URL that runs is read-only.
class no_primary : public error {
 public:
  explicit no_primary(const std::string& details) : error(fault::unreachable, details) {}
};

/// Reads a URL for the installed libpq.
[[nodiscard]] postgresql_url url_for_libpq(std::string_view text);
/// The connection does not block. With `needs_cause`, a refusal in another language than English
/// is repeated to learn its code.
[[nodiscard]] libpq_handle log_in(const postgresql_url& url, bool needs_cause);
/// Removes the first host from the URL of this connection. False if it has only one.
[[nodiscard]] bool drop_first_host(pg_conn* connection, postgresql_url& url);
/// Joins the lines of a message of libpq.
[[nodiscard]] std::string in_one_line(std::string message);

}  // namespace gossamer::storage
