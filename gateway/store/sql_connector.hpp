// Opens the connections to the database that a URL names.
//
// Runs on: several threads at once, which it blocks. Errors: throws `storage::error`.
#pragma once

#include "gateway/store/sql_connection.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::storage {

class sql_connector {
 public:
  virtual ~sql_connector() = default;
  /// Without `may_create`, a database that has no store is an error.
  [[nodiscard]] virtual std::unique_ptr<sql_connection> connect(bool may_create) = 0;
  /// Makes the checks of `connect` without changing the store, and returns the database's version.
  [[nodiscard]] virtual std::string examine() = 0;
  /// The next three functions implement their namesakes in `detail::database`.
  virtual void check_server() = 0;
  [[nodiscard]] virtual std::vector<std::string> warnings() const = 0;
  [[nodiscard]] virtual bool has_local_clock() const { return false; }

  /// `connect` sets it when it has added tables to the store of an earlier release.
  std::atomic<bool> has_migrated{false};
};

using url_reader = std::function<std::string()>;

/// Chooses the database by the URL, but does not connect yet.
/// Errors: throws std::invalid_argument for a URL of neither kind or with an ambiguous path, and
/// whatever `read_url` throws.
[[nodiscard]] std::unique_ptr<sql_connector> connector_for(url_reader read_url);
[[nodiscard]] std::unique_ptr<sql_connector> sqlite_connector_for(std::string path);
/// Each new connection calls `read_url` again. If that call throws, the last URL stays in use.
[[nodiscard]] std::unique_ptr<sql_connector> postgresql_connector_for(std::string url,
                                                                      url_reader read_url);

}  // namespace gossamer::storage
