// Implements `open_store`. A permanent error fails the start, but a database that is only down or
// full does not. All connections must find the same store id.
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
    auto session = storage::make_session(connector_->connect(id == 0));
    const std::uint64_t store_id = session->identify().id;
    if (std::uint64_t known_id = 0;
        !id.compare_exchange_strong(known_id, store_id) && known_id != store_id)
      throw storage::error(
          storage::fault::unusable,
          "the database now has another store; restore the earlier one, or restart all nodes");
    return session;
  } catch (const storage::error& exception) {
    throw as_login_error(exception);
  }

  void check_server() override try {
    connector_->check_server();
  } catch (const storage::error& exception) {
    throw as_login_error(exception);
  }

  [[nodiscard]] std::vector<std::string> warnings() const override {
    std::vector<std::string> texts = connector_->warnings();
    // deploy/cluster/agent.sh looks for these words.
    if (connector_->has_migrated)
      texts.emplace_back("this node has migrated the store of an earlier release");
    return texts;
  }

  [[nodiscard]] bool has_local_clock() const override { return connector_->has_local_clock(); }

 private:
  // An interrupted login counts as `unreachable`: the caller's own query has not been sent, so its
  // outcome is not in doubt.
  static storage::error as_login_error(storage::error exception) {
    if (exception.kind == storage::fault::interrupted) exception.kind = storage::fault::unreachable;
    return exception;
  }

  const std::unique_ptr<storage::sql_connector> connector_;
};

}  // namespace

std::shared_ptr<detail::database> open_store(std::function<std::string()> read_url) {
  auto database = std::make_shared<sql_database>(storage::connector_for(std::move(read_url)));
  try {
    (void)database->connect();
  } catch (const storage::error& exception) {
    if (!is_transient(exception.kind) && exception.kind != storage::fault::full)
      throw std::invalid_argument(exception.what());
  }
  return database;
}

std::shared_ptr<detail::database> open_store(const std::string& url) {
  return open_store([url] { return url; });
}

}  // namespace gossamer
