// Opens a store: a database that keeps histories, entities and revocations. Link the program with
// gossamer::store.
//
//     gossamer::options options;
//     options.store = gossamer::open_store("sqlite:chat.db");
//     gossamer::server io(options);
//
// docs/store.md has the guarantees.
#pragma once

#include <functional>
#include <memory>
#include <string>

namespace gossamer {

namespace detail {
class database;
}

/// Opens `sqlite:PATH`, or a `postgresql://` URL by libpq's rules, and creates the tables if they
/// are missing. It may block for some seconds. If the database is unreachable or locked, the server
/// starts all the same and keeps trying.
/// Errors: throws std::invalid_argument for a bad URL, a wrong password, a missing right, a file
/// that is no store, or the schema of a later release. The text never repeats the URL.
[[nodiscard]] std::shared_ptr<detail::database> open_store(const std::string& url);
/// Opens a store whose password may change. Each new connection to PostgreSQL calls `read_url`, on
/// any thread, but never on two at once. If a later call throws, the last URL stays and the log
/// warns.
[[nodiscard]] std::shared_ptr<detail::database> open_store(std::function<std::string()> read_url);

}  // namespace gossamer
