#include "gateway/store/sql_connector.hpp"

#include "gateway/store/postgresql_url.hpp"

#include <filesystem>

namespace gossamer::storage {

std::unique_ptr<sql_connector> connector_for(url_reader read_url) {
  constexpr std::string_view sqlite = "sqlite:";
  const std::string url = read_url();
  if (is_postgresql_url(url)) return postgresql_connector_for(url, std::move(read_url));
  if (url.find_first_of(std::string_view("\0\r\n", 3)) != std::string::npos ||
      !url.starts_with(sqlite) || url == sqlite || url.ends_with(":memory:"))
    throw std::invalid_argument(
        "store: must be one line, with sqlite:PATH of a file or a postgresql:// URL");
  const auto path = std::filesystem::absolute(url.substr(sqlite.size()));
  if (std::error_code ignored;
      url.find('=', url.find('?')) != std::string::npos && !exists(path, ignored))
    throw std::invalid_argument(
        "store: sqlite:PATH takes no parameters; remove the part from ? on");
  return sqlite_connector_for(path);
}

}  // namespace gossamer::storage
