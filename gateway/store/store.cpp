#include "gossamer/store.hpp"

#include "gateway/store/sql_session.hpp"

#include <filesystem>

namespace gossamer {
namespace {

class sql_database final : public detail::database {
 public:
  using connector = decltype(&storage::connect_sqlite);
  sql_database(connector its_connector, std::string target)
      : connector_(its_connector), target_(std::move(target)) {}

  std::unique_ptr<storage::session> connect() override try {
    auto made = storage::make_session(connector_(target_, id == 0));
    const std::uint64_t found = made->identify().id;
    if (std::uint64_t known = 0; !id.compare_exchange_strong(known, found) && known != found)
      throw storage::error(
          storage::fault::unusable,
          "the database now has another store; restore the earlier one, or restart all nodes");
    return made;
  } catch (storage::error& failed) {
    // The caller's own query has not been sent.
    if (failed.kind == storage::fault::interrupted) failed.kind = storage::fault::unreachable;
    throw;
  }

 private:
  const connector connector_;
  const std::string target_;
};

std::shared_ptr<detail::database> database_at(const std::string& url) {
  constexpr std::string_view sqlite = "sqlite:";
  if (url.find_first_of(std::string_view("\0\r\n", 3)) == std::string::npos) {
    if (url.starts_with("postgresql://") || url.starts_with("postgres://"))
      return std::make_shared<sql_database>(storage::connect_postgresql, url);
    if (url.starts_with(sqlite) && url != sqlite && !url.ends_with(":memory:"))
      return std::make_shared<sql_database>(storage::connect_sqlite,
                                            std::filesystem::absolute(url.substr(sqlite.size())));
  }
  throw std::invalid_argument(
      "store: must be one line, with sqlite:PATH of a file or a postgresql:// URL");
}

}  // namespace

std::shared_ptr<detail::database> open_store(const std::string& url) {
  auto made = database_at(url);
  try {
    (void)made->connect();
  } catch (const storage::error& failed) {
    if (!is_transient(failed.kind) && failed.kind != storage::fault::full)
      throw std::invalid_argument(failed.what());
  }
  return made;
}

}  // namespace gossamer
