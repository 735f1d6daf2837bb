#include "gossamer/store.hpp"

#include "gateway/store/sql_connector.hpp"
#include "gateway/store/sql_session.hpp"

namespace gossamer {
namespace {

class sql_database final : public detail::database {
 public:
  explicit sql_database(std::unique_ptr<storage::sql_connector> connector)
      : connector_(std::move(connector)) {}

  std::unique_ptr<storage::session> connect() override try {
    auto made = storage::make_session(connector_->connect(id == 0));
    const std::uint64_t found = made->identify().id;
    if (std::uint64_t known = 0; !id.compare_exchange_strong(known, found) && known != found)
      throw storage::error(
          storage::fault::unusable,
          "the database now has another store; restore the earlier one, or restart all nodes");
    return made;
  } catch (const storage::error& failed) {
    throw as_login_error(failed);
  }

  void check_server() override try {
    connector_->check_server();
  } catch (const storage::error& failed) {
    throw as_login_error(failed);
  }

  [[nodiscard]] std::vector<std::string> warnings() const override {
    return connector_->warnings();
  }

 private:
  // The caller's own query has not been sent, so its outcome is not in doubt.
  static storage::error as_login_error(storage::error failed) {
    if (failed.kind == storage::fault::interrupted) failed.kind = storage::fault::unreachable;
    return failed;
  }

  const std::unique_ptr<storage::sql_connector> connector_;
};

}  // namespace

std::shared_ptr<detail::database> open_store(std::function<std::string()> read_url) {
  auto database = std::make_shared<sql_database>(storage::connector_for(std::move(read_url)));
  try {
    (void)database->connect();
  } catch (const storage::error& failed) {
    if (!is_transient(failed.kind) && failed.kind != storage::fault::full)
      throw std::invalid_argument(failed.what());
  }
  return database;
}

std::shared_ptr<detail::database> open_store(const std::string& url) {
  return open_store([url] { return url; });
}

}  // namespace gossamer
