// Translates the URLs of providers and of other drivers into the parameters of libpq.
//
// Pure. Errors: throws `storage::error`, whose text names the wrong part but no value.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::storage {

struct postgresql_url {
  /// A URL with only the user, the password, the hosts and the database.
  std::string base;
  /// The decoded parameters, which override `base`.
  std::map<std::string, std::string> parameters{};
};

/// True for the schemes `postgresql` and `postgres`, also after `jdbc:` or before `+DRIVER`.
[[nodiscard]] bool is_postgresql_url(std::string_view text);
/// `known_names` are the parameters of the installed libpq.
[[nodiscard]] postgresql_url read_postgresql_url(std::string_view text,
                                                 std::span<const std::string> known_names);

}  // namespace gossamer::storage
